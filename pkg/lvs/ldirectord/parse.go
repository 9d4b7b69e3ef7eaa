package ldirectord

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// value is a value with its line.
type value struct {
	text string
	line int
}

// section is what stands at column 0, or below one virtual service.
type section struct {
	line   int
	v6     bool
	name   value
	values map[string]value
	// reals are lines of real servers, with those of real6.
	reals []value
	// execute may stand several times.
	execute []string
}

// parser collects sections and remarks.
type parser struct {
	// reals counts the real servers of all services, with ranges written out.
	reals   int
	file    string
	lookup  Lookup
	remarks []diag.Diagnostic
}

func (p *parser) say(line int, s diag.Severity, remedy, format string, args ...any) {
	p.remarks = append(p.remarks, diag.New(p.file, line, s, remedy, fmt.Sprintf(format, args...)))
}

// Parse reads the text of a file. Where a remark is an error ([diag.Refusal]) the
// Config is nil. Names of hosts are looked up by lookup.
func Parse(file, text string, lookup Lookup) (*Config, []diag.Diagnostic) {
	lines, refusal := diag.ReadLines(file, text, settings)
	if refusal != nil {
		return nil, refusal
	}
	p := &parser{file: file, lookup: lookup}
	head := &section{values: map[string]value{}}
	var virtuals []*section
	at := head
	n := 0
	for _, line := range lines {
		if n++; len(p.remarks) > bounded.Remarks {
			p.say(n, diag.Error, "check that it is the right file", "more than %d errors and warnings; the rest is not read", bounded.Remarks)
			return nil, p.remarks
		}
		if len(virtuals) > maxVirtuals {
			p.say(at.line, diag.Error, "divide them among several files", "there are more than %d virtual services", maxVirtuals)
			return nil, p.remarks
		}
		indent := len(line) - len(strings.TrimLeft(line, " \t"))
		deep := indent >= 4 || strings.HasPrefix(line, "\t")
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		k, v, ok := strings.Cut(line, "=")
		k = strings.ToLower(strings.TrimSpace(k))
		if !ok {
			p.say(n, diag.Error, "write: key = value", "%q has no value", line)
			continue
		}
		v = unquote(k, strings.TrimSpace(v))
		if k == "virtual" || k == "virtual6" {
			at = &section{line: n, v6: k == "virtual6", name: value{v, n}, values: map[string]value{}}
			virtuals = append(virtuals, at)
			continue
		}
		if indent == 0 && at != head {
			if keys[k].place&global == 0 && k != "fallback" && k != "fallback6" {
				p.say(n, diag.Error, "indent it by a tab or four blanks", "%s belongs to a virtual service, but stands at the beginning of the line", k)
				continue
			}
			p.put(head, k, v, n)
			continue
		}
		if at != head && !deep {
			p.say(n, diag.Warning, "indent it by a tab or four blanks, as other programs want it", "%s is indented by %d blanks", k, indent)
		}
		p.put(at, k, v, n)
	}
	return p.build(head, virtuals)
}

// settings returns what must be UTF-8 in a line: its key. A request or the expected answer is in the server's encoding.
func settings(line string) string {
	key, _, _ := strings.Cut(diag.BeforeComment(line), "=")
	return key
}

// put adds a key to a section.
func (p *parser) put(s *section, k, v string, line int) {
	inside := s.name.text != ""
	switch k {
	case "real", "real6":
		if !inside {
			p.say(line, diag.Error, "put it below a line with virtual, indented", "%s belongs to no virtual service", k)
			return
		}
		s.reals = append(s.reals, value{v, line})
		return
	case "fallback", "fallback6":
		s.values[k] = value{v, line}
		return
	case "execute":
		s.execute = append(s.execute, v)
	}
	d, known := keys[k]
	switch {
	case !known:
		p.say(line, diag.Error, "see ldirectord(8) for the keys", "there is no key %q", k)
		return
	case inside && d.place&virtual == 0:
		p.say(line, diag.Error, "put it at the beginning of a line, before the first virtual", "%s holds for the whole file, not for a virtual service", k)
		return
	case !inside && d.place&global == 0:
		p.say(line, diag.Error, "put it below a line with virtual, indented", "%s belongs to a virtual service", k)
		return
	}
	if d.valid != nil {
		if err := d.valid(v); err != nil {
			p.say(line, diag.Error, "", "%s = %s: %v", k, v, err)
			return
		}
	}
	if old, twice := s.values[k]; twice && k != "execute" {
		p.say(line, diag.Warning, "remove one", "%s stands in line %d already; this one counts", k, old.line)
	}
	s.values[k] = value{v, line}
}

// unquote takes the quotes off a value, and a remark after it. Lines of servers have
// quotes of their own.
func unquote(k, v string) string {
	if strings.HasPrefix(k, "real") {
		return v
	}
	if len(v) > 1 && v[0] == '"' {
		if end := strings.LastIndexByte(v, '"'); end > 0 {
			if rest := strings.TrimSpace(v[end+1:]); rest == "" || rest[0] == '#' {
				return v[1:end]
			}
		}
	}
	for _, mark := range []string{" #", "\t#"} {
		if i := strings.Index(v, mark); i >= 0 {
			v = strings.TrimSpace(v[:i])
		}
	}
	return v
}
