package lvsimport

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// statement is a line of keepalived.conf with its block. The importer takes the statements
// and arguments that it understands, and [statement.notes] lists all others, so nothing can
// be dropped silently. A nil statement is one that the file does not have.
type statement struct {
	file     string
	line     int
	keyword  string
	args     []string
	children []*statement
	// written is the first argument with its quotes and escapes.
	written string

	taken bool
	// argsRead is how many arguments were looked at.
	argsRead int
	// refusal says why the statement and its block are left out.
	refusal string
	remarks []Note
}

// all takes the children with one of the keywords, or every child if none is given.
func (s *statement) all(keywords ...string) (out []*statement) {
	if s == nil {
		return nil
	}
	for _, c := range s.children {
		if len(keywords) == 0 || slices.Contains(keywords, c.keyword) {
			c.taken, out = true, append(out, c)
		}
	}
	return out
}

// one takes the last child with one of the keywords.
func (s *statement) one(keywords ...string) (last *statement) {
	for _, c := range s.all(keywords...) {
		last.refuse("line %d overrides it", c.line)
		last = c
	}
	return last
}

// entries takes the lines inside the blocks with one of the keywords.
func (s *statement) entries(keywords ...string) (out []*statement) {
	for _, block := range s.all(keywords...) {
		out = append(out, block.all()...)
	}
	return out
}

// named takes the child "keyword name".
func (s *statement) named(keyword, name string) *statement {
	for _, c := range s.children {
		if c.keyword == keyword && c.arg(0) == name {
			c.taken = true
			return c
		}
	}
	return nil
}

func (s *statement) arg(i int) string {
	if s == nil || i >= len(s.args) {
		return ""
	}
	s.argsRead = max(s.argsRead, i+1)
	return s.args[i]
}

// rest takes all arguments.
func (s *statement) rest() []string {
	if s == nil {
		return nil
	}
	s.argsRead = len(s.args)
	return s.args
}

func (s *statement) value(keywords ...string) string { return s.one(keywords...).arg(0) }

// on reads a flag, whose argument is optional.
func (s *statement) on() bool {
	return s != nil && !slices.Contains([]string{"off", "false", "no"}, s.arg(0))
}

func (s *statement) number(def, least, most int) int {
	n, err := strconv.Atoi(s.arg(0))
	if err != nil || n < least || n > most {
		s.refuse("%q is not a number from %d to %d; %d is used", s.arg(0), least, most, def)
		return def
	}
	return n
}

func (s *statement) seconds(def time.Duration) time.Duration {
	d, err := time.ParseDuration(s.arg(0) + "s")
	if err != nil || d < 100*time.Millisecond {
		s.refuse("%q is not a number of seconds from 0.1; %s is used", s.arg(0), def)
		return def
	}
	return d
}

// pause reads a number of seconds that may be 0.
func (s *statement) pause() time.Duration {
	d, err := time.ParseDuration(s.arg(0) + "s")
	if err != nil || d < 0 {
		s.refuse("%q is not a number of seconds", s.arg(0))
		return 0
	}
	return d
}

func (s *statement) refuse(format string, a ...any) {
	if s != nil {
		s.refusal = fmt.Sprintf(format, a...)
	}
}

func (s *statement) remark(fate Fate, format string, a ...any) {
	if s == nil {
		return
	}
	if n := (Note{s.file, s.line, fate, s.keyword, fmt.Sprintf(format, a...)}); !slices.Contains(s.remarks, n) {
		s.remarks = append(s.remarks, n)
	}
}

// notes lists what was not taken as it is. A statement that was not taken appears without
// its arguments, which may be a password.
func (s *statement) notes() []Note {
	if !s.taken || s.refusal != "" {
		n := Note{s.file, s.line, Dropped, s.keyword, s.refusal}
		if s.refusal == "" {
			n.Fate, n.Reason = explain(s.keyword)
		}
		return append([]Note{n}, s.contents(n.Fate, s)...)
	}
	if s.argsRead < len(s.args) {
		s.remark(Dropped, "%q is left out", strings.Join(s.args[s.argsRead:], " "))
	}
	out := s.remarks
	for _, c := range s.children {
		out = append(out, c.notes()...)
	}
	return out
}

// contents lists the lines inside a block that is left out.
func (s *statement) contents(fate Fate, block *statement) (out []Note) {
	for _, c := range s.children {
		out = append(out, Note{c.file, c.line, fate, c.keyword, cmp.Or(c.refusal, "part of "+block.keyword)})
		out = append(out, c.contents(fate, block)...)
	}
	return out
}
