package loss

import (
	"bufio"
	"encoding/json"
	"io"

	"github.com/quorate/quorate/cib"
)

// Send writes an input for [Serve]: a line of JSON, then the document.
func (in Input) Send(w io.Writer) error {
	if err := json.NewEncoder(w).Encode(in); err != nil {
		return err
	}
	_, err := in.Root.WriteTo(w)
	return err
}

// Serve reads one input and writes its analysis as JSON. A daemon has this done by a process
// of its own, so that neither the time nor the memory is taken from its real-time work.
func Serve(r io.Reader, w io.Writer) error {
	var in Input
	input := bufio.NewReader(r)
	head, err := input.ReadBytes('\n')
	if err != nil {
		return err
	}
	if err := json.Unmarshal(head, &in); err != nil {
		return err
	}
	document, err := io.ReadAll(input)
	if err != nil {
		return err
	}
	if in.Root, err = cib.Parse(document, "standard input"); err != nil {
		return err
	}
	in.Now = in.Now.Local() // date rules are in local time
	analysis, err := Analyze(in)
	if err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(analysis)
}
