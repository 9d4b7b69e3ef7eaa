package haresources

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// maxSize bounds the file.
const maxSize = 1 << 20

// maxWords leaves room for a node, a resource and a name for each of the 10,000 resources
// that a cluster can have.
const maxWords = 30_000

// logical is one line after joining those that end in a backslash.
type logical struct {
	text string
	// line is that of the first part.
	line int
	// open tells that the file ended behind a backslash.
	open bool
}

// logicalLines splits text. A backslash counts before a remark, never in one.
// Without strip, a remark that is a word of its own stays on the last part.
func logicalLines(r io.Reader, file string, strip bool) ([]logical, error) {
	raw, err := io.ReadAll(io.LimitReader(r, maxSize+1))
	if err != nil {
		return nil, fmt.Errorf("cannot read %s: %w", file, err)
	}
	if len(raw) > maxSize {
		return nil, fmt.Errorf("%s has more than %d bytes: this is no haresources", file, maxSize)
	}
	settings := withDirectives
	if strip {
		settings = diag.BeforeComment
	}
	parts, refusal := diag.ReadLines(file, string(raw), settings)
	if refusal != nil {
		return nil, diag.Refusal(refusal)
	}
	var out []logical
	var cur *logical
	var joined strings.Builder
	words := 0
	for i, part := range parts {
		code, _, _ := strings.Cut(part, "#")
		remark := part[len(code):]
		if strip || code != "" && code == strings.TrimRight(code, " \t") {
			remark = ""
		}
		part = strings.TrimSpace(code)
		if cur == nil {
			out = append(out, logical{line: i + 1})
			cur = &out[len(out)-1]
		}
		more := strings.HasSuffix(part, "\\")
		part = strings.TrimSpace(strings.TrimSuffix(part, "\\"))
		if words += len(strings.Fields(part)); words > maxWords {
			return nil, fmt.Errorf("%s:%d: the file has more than %d nodes and resources; check that it is the right one", file, i+1, maxWords)
		}
		if part != "" {
			joined.WriteString(" " + part)
		}
		cur.text, cur.open = strings.TrimSpace(joined.String()), more
		if !more {
			cur.text = strings.TrimSpace(cur.text + " " + remark)
			cur = nil
			joined.Reset()
		}
	}
	return out, nil
}

// Parse reads a file strictly; file is its name for messages. All errors are
// found in one pass; groups without an error are returned in any case. The
// error is a [diag.Errors] value, or what the reader said.
func Parse(r io.Reader, file string) ([]Group, []diag.Diagnostic, error) {
	lines, err := logicalLines(r, file, true)
	if err != nil {
		refusal, _ := errors.AsType[diag.Errors](err)
		return nil, refusal, err
	}
	var groups []Group
	var ds []diag.Diagnostic
	keys, seen := make(map[string]int), make(map[string]int)
	for _, l := range lines {
		fail := func(s diag.Severity, remedy, format string, a ...any) {
			ds = append(ds, diag.New(file, l.line, s, remedy, fmt.Sprintf(format, a...)))
		}
		if len(ds) > bounded.Remarks {
			fail(diag.Error, "check that it is the right file", "More than %d errors and warnings; the rest is not read", bounded.Remarks)
			break
		}
		words := strings.Fields(l.text)
		if l.open && len(words) > 0 {
			fail(diag.Warning, "remove the backslash", "The file ends behind a backslash")
		}
		if len(words) == 0 {
			continue
		}
		if !validNode(words[0]) {
			fail(diag.Error, "a line is a node and its resources", "Bad nodename in %s [%s]", file, words[0])
			continue
		}
		if len(words) == 1 {
			fail(diag.Error, "a line is a node and its resources; one broken in two must be joined, or end in a backslash",
				"Node [%s] has no resources on this line", words[0])
			continue
		}
		g := Group{Node: strings.ToLower(words[0]), Line: l.line}
		bad := false
		for _, w := range words[1:] {
			res := newResource(w)
			if err := res.check(); err != nil {
				fail(diag.Error, "a resource is an address or a script with arguments behind ::", "Invalid resource [%s]: %v", w, err)
				bad = true
			}
			if _, extra := res.OCFParams(); res.isAddress() && len(extra) > 0 {
				fail(diag.Warning, "write ADDRESS/BITS/INTERFACE", "%s takes one argument: [%s] is ignored", res.Script, strings.Join(extra, "::"))
			}
			g.Resources = append(g.Resources, res)
		}
		if bad {
			continue
		}
		if first, ok := keys[g.Key()]; ok {
			fail(diag.Error, "the first resource of a line names its group and must be unique",
				"Resource [%s] is the first of line %d already", g.Key(), first)
			continue
		}
		keys[g.Key()] = l.line
		for _, res := range g.Resources {
			command := strings.Join(res.Command(), "::")
			if other := seen[command]; other != 0 && other != l.line && !slices.Contains(holdNothing, res.Script) {
				fail(diag.Warning, "if it is a service, disk or address, join the lines",
					"Resource [%s] is on line %d too, so it can run on two nodes, and one line's stop ends it for both", res.Text, other)
			}
			seen[command] = l.line
		}
		groups = append(groups, g)
	}
	return groups, ds, diag.Refusal(ds)
}

// holdNothing are the scripts that only notify or wait, so that several lines may have them.
var holdNothing = []string{"AudibleAlarm", "Delay", "MailTo", "SendArp", "WinPopup"}

func (r Resource) isAddress() bool {
	return r.Script == "IPaddr" || r.Script == "IPaddr2" || r.Script == "IPv6addr"
}

func (r Resource) check() error {
	if !validScript(r.Script) {
		return fmt.Errorf("[%s] is not the name of a script", r.Script)
	}
	if !r.isAddress() {
		return nil
	}
	if len(r.Args) == 0 {
		return fmt.Errorf("it has no address")
	}
	parts := strings.Split(r.Args[0], "/")
	if r.Script == "IPv6addr" || isIPv6(parts[0]) {
		return checkIPv6(parts)
	}
	spec, err := ParseIPSpec(r.Args[0])
	if err == nil && len(parts) > 1 && spec.Bits < 1 {
		return noPrefix(parts[1])
	}
	return err
}

func noPrefix(part string) error {
	return fmt.Errorf("[%s] is not a prefix length; the form is ADDRESS/BITS/INTERFACE", part)
}

// checkIPv6 checks the parts of ADDRESS[/BITS[/IFACE]].
func checkIPv6(parts []string) error {
	switch {
	case !isIPv6(parts[0]):
		return fmt.Errorf("[%s] is not an IPv6 address", parts[0])
	case len(parts) > 3:
		return fmt.Errorf("[%s] is one part too many", parts[3])
	case len(parts) > 1:
		if n, err := strconv.Atoi(parts[1]); err != nil || n < 1 || n > 128 {
			return noPrefix(parts[1])
		}
	}
	return nil
}

func validNode(s string) bool {
	for i, r := range s {
		switch {
		case r >= 'a' && r <= 'z', r >= 'A' && r <= 'Z', r >= '0' && r <= '9', r == '_':
		case i > 0 && (r == '.' || r == '-'):
		default:
			return false
		}
	}
	return s != "" && len(s) < 100
}

// validScript accepts a plain file name: scripts are looked for in the
// directories of scripts only.
func validScript(s string) bool {
	if s == "" || s[0] == '.' || s[0] == '-' || len(s) > 255 {
		return false
	}
	return strings.Trim(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-+@") == ""
}
