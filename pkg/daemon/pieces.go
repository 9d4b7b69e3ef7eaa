package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// An answer that is too long for one message is the output of a program, and is
// fetched piece by piece. Who asks for a piece has taken the one before: so the
// reader sets the pace, the program waits in its pipe, no daemon holds more than one
// piece, and other messages pass between two.
const (
	// pieceSize is small enough for a line that turns out to be slow.
	pieceSize = 16 << 10
	// pieceWait is how long a program may take for a piece before an empty one tells
	// that it is at work.
	pieceWait = 5 * time.Second
	// pieceIdle is how long a program waits for the next question.
	pieceIdle = time.Minute
	// maxOutputs is how many such programs run at a time.
	maxOutputs = 4
)

// pieceQuestion asks for the next piece of an output.
type pieceQuestion struct {
	// Output is a name that who asks has made up for it.
	Output string `json:"output"`
	// Part begins it, End ends it early.
	Part *client.Part `json:"part,omitempty"`
	End  bool         `json:"end,omitempty"`
}

func (q pieceQuestion) text() string {
	b, err := json.Marshal(q)
	if err != nil { // strings and numbers always can be
		panic(err)
	}
	return string(b)
}

// output is a program whose output a node fetches.
type output struct {
	asks   chan func(*client.Response)
	cancel context.CancelFunc
}

// piece answers with the next piece of an output. Owner goroutine only.
func (d *Daemon) piece(from, text string, reply func(*client.Response)) {
	refuse := func(code int, format string, a ...any) {
		reply(&client.Response{Code: code, Error: fmt.Sprintf(format, a...)})
	}
	var q pieceQuestion
	if err := json.Unmarshal([]byte(text), &q); err != nil || len(text) > maxPart {
		refuse(exitcode.Usage, "%s does not understand the question for a part of a report", d.opts.Self)
		return
	}
	key := from + "/" + q.Output
	o := d.outputs[key]
	switch {
	case q.End:
		if o != nil {
			o.cancel()
		}
		reply(&client.Response{})
		return
	case d.slow(from):
		if o != nil {
			o.cancel()
		}
		refuse(exitcode.Unavailable, "%s reaches %s by a serial line only, which a report would fill for hours", d.opts.Self, from)
		return
	case o == nil && q.Part == nil:
		refuse(exitcode.Timeout, "%s has broken off its part of the report: its daemon was restarted, or not asked for the rest for %v", d.opts.Self, pieceIdle)
		return
	case o == nil && len(d.outputs) >= maxOutputs:
		refuse(exitcode.TempFail, "%s gathers for %d reports already: try again later", d.opts.Self, maxOutputs)
		return
	case o == nil:
		d.log.Info(fmt.Sprintf("gathering this node's part of a report for %s, from %s on", from, time.Unix(q.Part.From, 0).Format(time.DateTime)))
		ctx, cancel := context.WithCancel(context.Background())
		o = &output{asks: make(chan func(*client.Response), 1), cancel: cancel}
		d.outputs[key] = o
		go func() {
			defer d.call(func() { delete(d.outputs, key) })
			defer cancel()
			o.serve(d.gather(ctx, q.Part), d.opts.Self, ctx.Done(), d.done)
		}()
	}
	select {
	case o.asks <- reply:
	default:
		refuse(exitcode.TempFail, "%s was asked for a piece of the report before it had sent the last", d.opts.Self)
	}
}

// serve runs the program and answers questions with what it writes.
func (o *output) serve(cmd *exec.Cmd, self string, cancelled, gone <-chan struct{}) {
	r, w, err := os.Pipe()
	if err == nil {
		defer r.Close()
		cmd.Stdout = w
		err = realtime.Start(cmd)
		w.Close()
	}
	if err != nil {
		(<-o.asks)(&client.Response{Code: exitcode.Error, Error: fmt.Sprintf("%s cannot gather its part of the report: %v", self, err)})
		return
	}
	stop := func() {
		o.cancel()
		_ = cmd.Wait() // that it was killed
	}
	idle := time.NewTimer(pieceIdle)
	defer idle.Stop()
	buf := make([]byte, pieceSize)
	for {
		var reply func(*client.Response)
		select {
		case reply = <-o.asks:
		case <-cancelled:
			stop()
			return
		case <-gone:
			stop()
			return
		case <-idle.C:
			stop()
			return
		}
		_ = r.SetReadDeadline(time.Now().Add(pieceWait)) // a pipe has deadlines
		n, err := io.ReadFull(r, buf)
		data := slices.Clone(buf[:n])
		if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			idle.Reset(pieceIdle)
			reply(&client.Response{Data: data, More: true})
			continue
		}
		if err := cmd.Wait(); err != nil {
			reply(&client.Response{Code: exitcode.Error, Error: fmt.Sprintf("%s has not finished its part of the report (%v); its log may tell why", self, err)})
			return
		}
		reply(&client.Response{Data: data})
		return
	}
}
