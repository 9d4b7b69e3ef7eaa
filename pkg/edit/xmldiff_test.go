package edit

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/mask"
)

// xmlDiff shows the elements that a change touches, with their ids, which a preview leaves out.
func xmlDiff(before, after *cib.Element) []DiffLine {
	return diffChildren(before.First("configuration"), after.First("configuration"), "")
}

func diffChildren(a, b *cib.Element, indent string) (out []DiffLine) {
	key := func(e *cib.Element) string { return e.Name + " " + e.ID() + " " + e.Get("id-ref") + e.Text }
	index := func(e *cib.Element) (order []string, byKey map[string]*cib.Element) {
		byKey = map[string]*cib.Element{}
		if e != nil {
			for _, c := range e.Children {
				order, byKey[key(c)] = append(order, key(c)), c
			}
		}
		return order, byKey
	}
	oldOrder, old := index(a)
	newOrder, now := index(b)
	var kept []string
	for _, k := range oldOrder {
		if now[k] == nil {
			out = append(out, lines("-", indent, old[k])...)
		} else {
			kept = append(kept, k)
		}
	}
	for _, k := range newOrder {
		x, y := old[k], now[k]
		if x == nil {
			out = append(out, lines("+", indent, y)...)
			continue
		}
		if i := slices.Index(kept, k); i > 0 { // order matters in groups and sets
			out = append(out, DiffLine{"+", startTag(y, indent) + " <!-- moved up -->"})
			kept = slices.Delete(kept, i, i+1)
		} else if i == 0 {
			kept = kept[1:]
		}
		if x == y {
			continue
		}
		inner := diffChildren(x, y, indent+"  ")
		if !slices.Equal(x.Attrs, y.Attrs) {
			out = append(out, DiffLine{"-", startTag(x, indent)}, DiffLine{"+", startTag(y, indent)})
		} else if len(inner) > 0 {
			out = append(out, DiffLine{" ", startTag(y, indent)})
		}
		out = append(out, inner...)
	}
	return out
}

func lines(sign, indent string, e *cib.Element) (out []DiffLine) {
	for line := range strings.Lines(string(cib.Print(mask.XML(Masker(), e)))) {
		out = append(out, DiffLine{sign, indent + strings.TrimRight(line, "\n")})
	}
	return out
}

func startTag(e *cib.Element, indent string) string {
	tag := indent + strings.TrimSpace(string(cib.Print(mask.XML(Masker(), e.WithChildren()))))
	if len(e.Children) > 0 {
		return strings.TrimSuffix(tag, "/>") + ">"
	}
	return tag
}
