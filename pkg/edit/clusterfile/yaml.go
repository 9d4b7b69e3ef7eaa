package clusterfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"go.yaml.in/yaml/v4"

	"github.com/quorate/quorate/pkg/config/diag"
)

const (
	// maxValues and maxDepth bound what aliases can expand to.
	maxValues = 1 << 20
	maxDepth  = 100
	// flowWidth is the most characters that a collection on one line may hold.
	flowWidth = 100
	// maxReread bounds the bytes that are read again to find where a syntax error begins.
	maxReread = 4 << 20
)

// versionDirective matches up to "%YAML 1.2", which the library refuses. The versions differ in how
// they convert values, and here every value is text.
var versionDirective = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\A(\x{feff}?(?:\s|(?:#|%TAG)[^\r\n]*[\r\n])*%YAML[ \t]+)1\.2\b`)
})

// readYAML returns nil if the text is not one YAML document.
func readYAML(source []byte, p *problems) *value {
	// YAML allows no other encoding in comments either.
	if _, refusal := diag.ReadLines("", string(source), strings.Clone); refusal != nil {
		p.add(refusal[0].Line, refusal[0].Remedy, "%s", refusal[0].Text)
		return nil
	}
	source = versionDirective().ReplaceAll(source, []byte("${1}1.1"))
	var doc, second yaml.Node
	dec := yaml.NewDecoder(bytes.NewReader(source))
	err := dec.Decode(&doc)
	if err == nil {
		if err = dec.Decode(&second); errors.Is(err, io.EOF) || err == nil && isEmpty(second.Content[0]) {
			err = nil
		} else if err == nil {
			p.add(second.Line, "remove the line ---, or split the file", "a second document begins here")
			return nil
		}
	}
	switch {
	case errors.Is(err, io.EOF) || err == nil && isEmpty(doc.Content[0]):
		p.add(0, "quorate export writes a file to start from", "the file is empty")
		return nil
	case err != nil:
		syntaxError(source, err, p)
		return nil
	}
	r := reader{p: p}
	top := r.read(doc.Content[0], 0)
	if r.exceeded {
		p.list = nil
		p.add(0, "use fewer aliases, and none inside its own anchor", "the file is too large or too deeply nested")
		return nil
	}
	return top
}

// syntaxError reports what the library could not read, at the line where the faulty construct begins.
func syntaxError(source []byte, err error, p *problems) {
	message, line := err.Error(), 0 // 0 stands for the whole file
	if e, ok := errors.AsType[*yaml.LoadError](err); ok {
		if e.Stage == yaml.ComposerStage { // the name of an alias may be a password
			message, line = "no anchor has the name that follows the *", e.Mark.Line
		} else {
			message, line = e.Message, faultBegins(source, e.Mark.Line)
		}
	}
	remedy := "look at this line and the next ones: indent with spaces, put a space after a key's colon, and quote a value that begins with [, {, *, &, % or @ or contains \": \""
	for i, text := range slices.Backward(strings.Split(string(source), "\n")) {
		switch indent := text[:len(text)-len(strings.TrimLeft(text, " \t"))]; {
		case strings.HasPrefix(text, "```"):
			line, remedy = i+1, "remove the lines with ```"
		case strings.Contains(indent, "\t") && strings.TrimSpace(text) != "":
			line, remedy = i+1, "indent with spaces, not tabs"
		case strings.Contains(text, ":\u00a0"):
			line, remedy = i+1, "a no-break space follows the colon; type a plain one"
		}
	}
	p.add(line, remedy, "this is not YAML: %s", message)
}

// faultBegins returns the last line, up to the one where the library gave up, before which the text is
// YAML. An open bracket or quote is noticed only many lines later.
func faultBegins(source []byte, noticed int) int {
	lines := slices.Collect(bytes.Lines(source))
	for line, read := min(noticed, len(lines)), 0; line > 0 && read < maxReread; line-- {
		head := bytes.Join(lines[:line-1], nil)
		if yaml.Unmarshal(head, new(yaml.Node)) == nil {
			return line
		}
		read += len(head)
	}
	return noticed
}

func isEmpty(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.ShortTag() == "!!null" }

type reader struct {
	p        *problems
	count    int
	exceeded bool
}

func (r *reader) read(n *yaml.Node, depth int) *value {
	v := &value{line: n.Line}
	if r.count++; r.count > maxValues || depth > maxDepth {
		r.exceeded = true
	}
	if r.exceeded {
		return v
	}
	if n.Style&yaml.TaggedStyle != 0 && !slices.Contains([]string{"!!str", "!!int", "!!float", "!!bool", "!!null", "!!timestamp", "!!seq", "!!map"}, n.Tag) {
		r.p.add(n.Line, "quote a value that begins with !", "a tag means nothing here") // it may be a password
	}
	switch n.Kind {
	case yaml.AliasNode:
		return r.read(n.Alias, depth+1)
	case yaml.ScalarNode:
		if !isEmpty(n) {
			v.kind, v.text, v.quoted = kindText, n.Value, n.Style != 0 && n.ShortTag() == "!!str"
			r.checkText(n)
		}
	case yaml.SequenceNode:
		v.kind = kindList
		for _, item := range n.Content {
			v.items = append(v.items, r.read(item, depth+1))
		}
	default:
		v.kind, v.fields = kindMap, r.fields(n, depth)
	}
	return v
}

// checkText refuses what XML cannot hold, and in unquoted text what an editor has put in place of
// spaces and quotes.
func (r *reader) checkText(n *yaml.Node) {
	for i, c := range n.Value {
		switch {
		case c < ' ' && !strings.ContainsRune("\t\n\r", c), c == 0xfffe, c == 0xffff:
			r.p.add(n.Line, "remove it", "there is a control character, %U", c)
		case n.Style == 0 && c > unicode.MaxASCII && (unicode.IsSpace(c) || unicode.Is(unicode.Cf, c) || i == 0 && strings.ContainsRune("“”‘’„", c)):
			r.p.add(n.Line, "type a plain space or quote; if it is meant, put the value in quotes", "there is a typographic space or quote, %U", c)
		}
	}
}

func (r *reader) fields(n *yaml.Node, depth int) (own []field) {
	var merged []field
	lines := map[string]int{}
	for pair := range slices.Chunk(n.Content, 2) {
		key, v := r.read(pair[0], depth+1), r.read(pair[1], depth+1)
		switch first, twice := lines[key.text]; {
		case key.kind != kindText:
			r.p.add(pair[0].Line, "write NAME: VALUE; quote a value that begins with {{", "this key is not a name")
		case twice:
			r.p.add(pair[0].Line, "keep one, or join them", "%s is given twice, first in line %d", key.text, first)
		case pair[0].ShortTag() == "!!merge":
			for _, from := range append(v.items, v) {
				if from.kind != kindMap && (from != v || v.kind != kindList) {
					r.p.add(pair[0].Line, "write <<: *ANCHOR", "only keys with values can be merged")
				}
				merged = append(merged, from.fields...)
			}
		default:
			own = append(own, field{key.text, pair[0].Line, v})
		}
		lines[key.text] = pair[0].Line
	}
	for _, f := range merged {
		if _, set := lines[f.name]; !set {
			own, lines[f.name] = append(own, f), f.line
		}
	}
	return own
}

// width is about how long a value is on one line.
func (v *value) width() int {
	n := len(v.text) + 2
	for _, item := range v.items {
		n += item.width()
	}
	for _, f := range v.fields {
		n += len(f.name) + 2 + f.width()
	}
	return n
}

// scalar quotes what other readers of YAML would change, such as no, 010 and 1:30.
func scalar(s string) *yaml.Node {
	n := &yaml.Node{Kind: yaml.ScalarNode, Value: s}
	number, err := strconv.Atoi(s)
	switch {
	case err == nil && strconv.Itoa(number) == s, s == "true", s == "false":
	case respelled(s) != s, yamlOther().MatchString(s), strings.ContainsFunc(s, func(c rune) bool { return c < ' ' || c > '~' }):
		n.Style = yaml.DoubleQuotedStyle
	default:
		n.Tag = "!!str"
	}
	return n
}

func (v *value) node() *yaml.Node {
	n := &yaml.Node{Kind: yaml.MappingNode}
	switch v.kind {
	case kindEmpty:
		return &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!null"}
	case kindText:
		return scalar(v.text)
	case kindList:
		n.Kind = yaml.SequenceNode
	}
	for _, item := range v.items {
		n.Content = append(n.Content, item.node())
	}
	for _, f := range v.fields {
		n.Content = append(n.Content, scalar(f.name), f.node())
	}
	if v.flow && v.width() <= flowWidth && !slices.ContainsFunc(n.Content, func(c *yaml.Node) bool { return strings.ContainsAny(c.Value, ":,") }) {
		n.Style = yaml.FlowStyle
	}
	return n
}

func (v *value) yaml() ([]byte, error) {
	out, err := yaml.Dump(v.node(), yaml.WithV3Defaults(), yaml.WithIndent(2), yaml.WithLineWidth(-1))
	if err != nil {
		return nil, fmt.Errorf("the configuration cannot be written as YAML: %w", err)
	}
	return out, nil
}
