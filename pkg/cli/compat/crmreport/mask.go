package crmreport

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/mask"
)

// Masker hides the values of secret variables.
type Masker struct{ names mask.Masker }

// NewMasker makes a masker of the names that are secret everywhere, and of further patterns.
func NewMasker(patterns []string) (*Masker, error) {
	names, err := mask.New(patterns)
	if err != nil {
		return nil, fmt.Errorf("-p %w", err)
	}
	return &Masker{names}, nil
}

// Text masks a line of a log or of a configuration file.
func (m *Masker) Text(line string) string { return m.names.Text(line) }

// XML masks a document: the values of nvpairs and parameters with a secret name,
// and attributes that have one themselves.
func (m *Masker) XML(e *cib.Element) *cib.Element { return mask.XML(m.names, e) }

var jsonString = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"(?:\\.|[^"\\])*"`) })

// jsonText masks inside the strings of a JSON document, so that it stays valid.
func (m *Masker) jsonText(document []byte) []byte {
	return jsonString().ReplaceAllFunc(document, func(literal []byte) []byte {
		var s string
		_ = json.Unmarshal(literal, &s) // one that cannot be read becomes empty
		literal, _ = json.Marshal(m.Text(s))
		return literal
	})
}

// HaCf masks ha.cf: the parameters of fencing devices, which are in no order that
// tells which is the password, and what looks like a secret elsewhere.
func (m *Masker) HaCf(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		f := strings.Fields(line)
		switch {
		case len(f) > 3 && f[0] == "stonith_host":
			line = strings.Join(f[:3], " ") + " " + mask.Hidden + "\n"
		case len(f) > 0 && f[0] == "stonith" && len(f) > 2:
			line = strings.Join(f[:2], " ") + " " + mask.Hidden + "\n"
		case len(f) > 2 && f[0] == "env" && m.names.Secret(f[1]):
			line = strings.Join(f[:2], " ") + " " + mask.Hidden + "\n"
		default:
			line = m.Text(line)
		}
		b.WriteString(line)
	}
	return b.String()
}
