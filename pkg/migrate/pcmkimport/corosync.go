package pcmkimport

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
)

// section is a block of corosync.conf, or the whole file.
type section struct {
	name     string
	line     int
	values   map[string]setting
	children []*section
}

// setting is the value of a "key: value" line; the zero value stands for none.
type setting struct {
	text string
	line int
}

// parseCorosync reads the syntax of corosync.conf(5). Errors never quote a line,
// which may hold the key.
func parseCorosync(text, file string) (*section, error) {
	lines, refusal := diag.ReadLines(file, text, diag.BeforeComment)
	if refusal != nil {
		return nil, diag.Refusal(refusal)
	}
	open := []*section{{values: map[string]setting{}}}
	for i, line := range lines {
		at := open[len(open)-1]
		line = strings.TrimSpace(line)
		key, value, isSetting := strings.Cut(line, ":")
		name, opens := strings.CutSuffix(line, "{")
		switch {
		case line == "" || line[0] == '#':
		case opens:
			s := &section{name: strings.TrimRight(name, " \t:"), line: i + 1, values: map[string]setting{}}
			at.children, open = append(at.children, s), append(open, s)
		case line == "}" && len(open) > 1:
			open = open[:len(open)-1]
		case line == "}":
			return nil, fmt.Errorf("%s:%d: this brace closes no section: remove it", file, i+1)
		case isSetting && !strings.Contains(key, "{"):
			at.values[strings.TrimSpace(key)] = setting{strings.TrimSpace(value), i + 1}
		default:
			return nil, fmt.Errorf(`%s:%d: cannot read this line: write "NAME {", "KEY: VALUE" and "}" each on a line of its own`, file, i+1)
		}
	}
	if last := open[len(open)-1]; len(open) > 1 {
		return nil, fmt.Errorf("%s:%d: the section %q is not closed: add its brace", file, last.line, last.name)
	}
	return open[0], nil
}

// all returns the sections at a path of names. A section may be written twice.
func (s *section) all(path ...string) (out []*section) {
	if len(path) == 0 {
		return []*section{s}
	}
	for _, c := range s.children {
		if c.name == path[0] {
			out = append(out, c.all(path[1:]...)...)
		}
	}
	return out
}

// get returns the last setting at a dotted path such as totem.token.
func (s *section) get(path string) (out setting) {
	names := strings.Split(path, ".")
	for _, c := range s.all(names[:len(names)-1]...) {
		if v, ok := c.values[names[len(names)-1]]; ok {
			out = v
		}
	}
	return out
}
