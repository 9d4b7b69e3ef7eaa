package clusterfile

import (
	"slices"
	"strings"
)

type kind int

const (
	// kindEmpty is a key with nothing after it, or with null or ~.
	kindEmpty kind = iota
	kindText
	kindList
	kindMap
)

// value is a part of the file. Every scalar is the text that the user typed. All methods that read take nil.
type value struct {
	kind   kind
	line   int
	text   string
	items  []*value
	fields []field
	// flow prints it on one line if it is short.
	flow bool
	// quoted: YAML leaves no doubt that it is a text.
	quoted bool
}

type field struct {
	name string
	line int
	*value
}

func text(s string) *value { return &value{kind: kindText, text: s} }
func block() *value        { return &value{kind: kindMap} }
func flow() *value         { return &value{kind: kindMap, flow: true} }

// texts is one text or a list of them; nil for none.
func texts(list ...string) *value {
	if len(list) == 1 {
		return text(list[0])
	}
	v := &value{kind: kindList, flow: true}
	for _, s := range list {
		v.items = append(v.items, text(s))
	}
	return v.orNil()
}

func (v *value) orNil() *value {
	if v == nil || v.kind != kindText && len(v.items)+len(v.fields) == 0 {
		return nil
	}
	return v
}

// set appends a field, unless x is nil or an empty collection.
func (v *value) set(name string, x *value) *value {
	if x.orNil() != nil {
		v.fields = append(v.fields, field{name: name, value: x})
	}
	return v
}

// setText appends a field, unless it is "".
func (v *value) setText(name, s string) *value {
	if s != "" {
		v.set(name, text(s))
	}
	return v
}

func (v *value) all() []field {
	if v == nil {
		return nil
	}
	return v.fields
}

func (v *value) get(name string) *value {
	if i := slices.IndexFunc(v.all(), func(f field) bool { return f.name == name }); i >= 0 {
		return v.fields[i].value
	}
	return nil
}

// byName is for a value that may have thousands of fields.
func (v *value) byName() map[string]*value {
	out := make(map[string]*value, len(v.all()))
	for _, f := range slices.Backward(v.all()) {
		out[f.name] = f.value
	}
	return out
}

// equal reports whether two values say the same in the same order.
func (v *value) equal(w *value) bool {
	return v.kind == w.kind && v.text == w.text && slices.EqualFunc(v.items, w.items, (*value).equal) &&
		slices.EqualFunc(v.fields, w.fields, func(a, b field) bool { return a.name == b.name && a.equal(b.value) })
}

// walk calls f for a value and all that it contains.
func (v *value) walk(f func(*value)) {
	f(v)
	for _, item := range v.items {
		item.walk(f)
	}
	for _, x := range v.fields {
		x.walk(f)
	}
}

func (v *value) str() string {
	if v == nil {
		return ""
	}
	return v.text
}

// optional is nil for a key that is absent.
func (v *value) optional() *string {
	if v == nil {
		return nil
	}
	return &v.text
}

// list returns the items, or a text as the only one.
func (v *value) list() []*value {
	switch {
	case v == nil:
		return nil
	case v.kind == kindText:
		return []*value{v}
	}
	return v.items
}

func (v *value) strings() (out []string) {
	for _, item := range v.list() {
		out = append(out, item.text)
	}
	return out
}

// names is [value.strings] that also splits at commas, as the flags do that take names.
func (v *value) names() (out []string) {
	for _, s := range v.strings() {
		for name := range strings.SplitSeq(s, ",") {
			out = append(out, strings.TrimSpace(name))
		}
	}
	return out
}
