package mask

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"regexp"

	"github.com/quorate/quorate/cib"
)

// XML returns a masked copy of a document.
func XML(m Masker, e *cib.Element) *cib.Element { return rewrite(e, m.Value) }

// rewrite copies a document with each value and text replaced by f, which gets the name that
// the value goes by: for that of an nvpair or an expression, the name that it sets or tests.
func rewrite(e *cib.Element, f func(name, value string) string) *cib.Element {
	out := *e
	out.Attrs, out.Children, out.Text = nil, nil, f("", e.Text)
	for _, a := range e.Attrs {
		name := a.Name
		switch name {
		case "value":
			name = cmp.Or(e.Get("name"), e.Get("attribute"), name)
		case "name":
			name = ""
		}
		a.Value = f(name, a.Value)
		out.Attrs = append(out.Attrs, a)
	}
	for _, c := range e.Children {
		out.Children = append(out.Children, rewrite(c, f))
	}
	return &out
}

// Diff is [cib.Diff] with the secrets masked. A secret that has changed is still a difference.
func Diff(a, b *cib.Element) []cib.Difference {
	// Masked values would all be equal, so each is compared with a tag that is removed afterwards.
	mark, numbers := rand.Text(), map[string]int{}
	tagged := func(name, value string) string {
		masked := Masker{}.Value(name, value)
		if masked == value {
			return value
		}
		if numbers[value] == 0 {
			numbers[value] = len(numbers) + 1
		}
		return fmt.Sprintf("%s%s%d.", masked, mark, numbers[value])
	}
	list, tag := cib.Diff(rewrite(a, tagged), rewrite(b, tagged)), regexp.MustCompile(mark+`\d+\.`)
	for i, d := range list {
		list[i] = cib.Difference{Path: tag.ReplaceAllString(d.Path, ""), Sentence: tag.ReplaceAllString(d.Sentence, "")}
	}
	return list
}
