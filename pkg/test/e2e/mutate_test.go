package e2e

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// mutator makes single mistakes, as people do.
type mutator struct{ *rand.Rand }

func oneOf[T any](m mutator, list ...T) T { return list[m.IntN(len(list))] }

var wholeNumber = regexp.MustCompile(`^(\d+)(ms|s|min)?$`)

// word returns a misspelt word, or a number with a wrong unit or size.
func (m mutator) word(w string) string {
	if n := wholeNumber.FindStringSubmatch(w); n != nil && m.IntN(4) > 0 {
		return oneOf(m, n[1]+"ms", n[1]+"ms", n[1]+"h", n[1]+"MB", "-"+w, "0", "1000000", "99999999999", "99999999999999999999")
	}
	i := m.IntN(len(w))
	j := min(i+2, len(w))
	return oneOf(m, w[:i]+w[i+1:], w[:i+1]+w[i:], w[:i]+w[i+1:j]+w[i:i+1]+w[j:], w[:i]+"x"+w[i+1:], strings.ToUpper(w))
}

var fileWord = regexp.MustCompile(`[^\s:/]+`)

// text makes a mistake in ha.cf or haresources.
func (m mutator) text(good string) (bad, what string) {
	lines := strings.Split(strings.TrimSpace(good), "\n")
	i := m.IntN(len(lines))
	old, at := lines[i], oneOf(m, fileWord.FindAllStringIndex(lines[i], -1)...)
	switch m.IntN(8) {
	case 0:
		lines[i] = ""
	case 1:
		lines[i] = old[:max(0, at[0]-1)] + old[at[1]:]
	default:
		lines[i] = old[:at[0]] + m.word(old[at[0]:at[1]]) + old[at[1]:]
	}
	if lines[i] == old {
		return m.text(good)
	}
	return strings.Join(lines, "\n") + "\n", fmt.Sprintf("%q for %q", lines[i], old)
}

// config makes a mistake in a configuration, outside the elements whose ids begin with spared.
func (m mutator) config(good *cib.Element, spared string) (bad *cib.Element, what string) {
	type place struct {
		e    *cib.Element
		attr cib.Attr
	}
	var places []place
	var resources []string
	good.Walk(func(e *cib.Element) bool {
		if strings.HasPrefix(e.ID(), spared) {
			return true
		}
		if slices.Contains([]string{"primitive", "group", "clone"}, e.Name) {
			resources = append(resources, e.ID())
		}
		for _, a := range e.Attrs {
			if a.Name != "id" || e.Name == "node" {
				places = append(places, place{e, a})
			}
		}
		return true
	})
	p := oneOf(m, places...)
	switch kind := m.IntN(10); {
	case kind == 0:
		a, b, constraints := oneOf(m, resources...), oneOf(m, resources...), good.First("constraints")
		form := oneOf(m, [3]string{"rsc_order", "first", "then"}, [3]string{"rsc_colocation", "rsc", "with-rsc"})
		loop := constraints.WithChild(cib.New(form[0], "id", "there", "score", "INFINITY", form[1], a, form[2], b)).
			WithChild(cib.New(form[0], "id", "back", "score", "INFINITY", form[1], b, form[2], a))
		return replacedBelow(good, constraints, loop), fmt.Sprintf("%s loop of %s and %s", form[0], a, b)
	case kind <= 2 && p.e.Name == "nvpair":
		return replacedBelow(good, p.e, nil), p.e.ID() + " dropped"
	}
	value := m.word(p.attr.Value)
	if value == p.attr.Value {
		return m.config(good, spared)
	}
	return replacedBelow(good, p.e, p.e.WithAttr(p.attr.Name, value)), fmt.Sprintf("%s %s %s=%q for %q", p.e.Name, p.e.ID(), p.attr.Name, value, p.attr.Value)
}

// replacedBelow replaces an element at any depth; nil removes it.
func replacedBelow(root, old, by *cib.Element) *cib.Element {
	if root == old {
		return by
	}
	for _, c := range root.Children {
		if changed := replacedBelow(c, old, by); changed != c {
			return root.WithReplaced(c, changed)
		}
	}
	return root
}
