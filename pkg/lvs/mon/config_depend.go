package mon

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// Depend is a condition on other services: GROUP:SERVICE with !, && and ||, which Perl
// also calls not, and, or, and parentheses. Services side by side are all meant.
type Depend struct {
	Text string
	// Refs are the services it names.
	Refs []Ref
	root node
}

// Ref names a service.
type Ref struct{ Group, Service string }

// node is a reference, or an operator with its operands.
type node struct {
	op   string // "", "!", "&&", "||"
	ref  Ref
	args []node
}

var tokens = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`\s*(&&|\|\||[!()]|[\w.-]+:[\w.-]+|and\b|or\b|not\b|\S+)`)
})

// parser reads one expression.
type dependParser struct {
	words []string
	self  string
	refs  []Ref
}

// ParseDepend reads a condition in a watch of the group self, which SELF stands for.
func ParseDepend(text, self string) (*Depend, error) {
	p := &dependParser{self: self}
	for _, m := range tokens().FindAllStringSubmatch(text, -1) {
		w := m[1]
		if long, ok := map[string]string{"and": "&&", "or": "||", "not": "!"}[w]; ok {
			w = long
		}
		p.words = append(p.words, w)
	}
	root, err := p.either()
	if err == nil && len(p.words) > 0 {
		err = fmt.Errorf("%q has no meaning there", p.words[0])
	}
	if err != nil {
		return nil, fmt.Errorf("condition %q: %w", text, err)
	}
	return &Depend{text, p.refs, root}, nil
}

func (p *dependParser) next(words ...string) bool {
	for _, w := range words {
		if len(p.words) > 0 && p.words[0] == w {
			p.words = p.words[1:]
			return true
		}
	}
	return false
}

func (p *dependParser) either() (node, error) {
	n := node{op: "||"}
	for {
		a, err := p.all()
		if err != nil {
			return n, err
		}
		if n.args = append(n.args, a); !p.next("||") {
			return n, nil
		}
	}
}

func (p *dependParser) all() (node, error) {
	n := node{op: "&&"}
	for {
		a, err := p.one()
		if err != nil {
			return n, err
		}
		n.args = append(n.args, a)
		if !p.next("&&") && (len(p.words) == 0 || p.words[0] == "||" || p.words[0] == ")") {
			return n, nil
		}
	}
}

func (p *dependParser) one() (node, error) {
	if p.next("!") {
		a, err := p.one()
		return node{op: "!", args: []node{a}}, err
	}
	if p.next("(") {
		n, err := p.either()
		if err == nil && !p.next(")") {
			err = fmt.Errorf("a parenthesis is open")
		}
		return n, err
	}
	if len(p.words) == 0 {
		return node{}, fmt.Errorf("it ends too early")
	}
	g, s, ok := strings.Cut(p.words[0], ":")
	if !ok {
		return node{}, fmt.Errorf("%q is not GROUP:SERVICE", p.words[0])
	}
	p.words = p.words[1:]
	if g == "SELF" {
		g = p.self
	}
	r := Ref{g, s}
	p.refs = append(p.refs, r)
	return node{ref: r}, nil
}

// Holds tells whether the condition is true, when ok says which services are.
func (d *Depend) Holds(ok func(Ref) bool) bool { return d.root.holds(ok) }

func (n node) holds(ok func(Ref) bool) bool {
	switch n.op {
	case "":
		return ok(n.ref)
	case "!":
		return !n.args[0].holds(ok)
	}
	for _, a := range n.args {
		if a.holds(ok) == (n.op == "||") {
			return n.op == "||"
		}
	}
	return n.op == "&&"
}
