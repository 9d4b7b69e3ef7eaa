package mask

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"

	"github.com/quorate/quorate/cib"
)

// XML returns a masked copy of a document.
func XML(m Masker, e *cib.Element) *cib.Element { return rewrite(e, m.Value) }

// rewrite returns a document with each value and text replaced by f, which gets the name that
// the value goes by: for that of an nvpair or an expression, the name that it sets or tests.
// Unchanged elements keep their identity.
func rewrite(e *cib.Element, f func(name, value string) string) *cib.Element {
	out := e
	if text := f("", e.Text); text != e.Text {
		out = new(*e)
		out.Text = text
	}
	for _, a := range e.Attrs {
		name := a.Name
		switch name {
		case "value":
			name = cmp.Or(e.Get("name"), e.Get("attribute"), name)
		case "name":
			name = ""
		}
		out = out.WithAttr(a.Name, f(name, a.Value))
	}
	children := make([]*cib.Element, len(e.Children))
	for i, c := range e.Children {
		children[i] = rewrite(c, f)
	}
	if slices.Equal(children, e.Children) {
		return out
	}
	return out.WithChildren(children...)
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
