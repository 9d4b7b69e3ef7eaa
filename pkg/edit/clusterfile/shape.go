package clusterfile

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/configcheck"
)

// shape lists the forms that a value may have. The check of a file and the JSON Schema both follow from it.
type shape struct {
	// name is that of its definition in the JSON Schema, if it is used more than once.
	name        string
	empty, text bool
	// truth and words restrict a text.
	truth bool
	words []string
	items *shape
	// keys are the fields that are known by name, each is the shape of all others, and needs must be there.
	keys  []key
	each  *shape
	needs string
	// general is the shape if the value has the key "element".
	general *shape
	// extensions allows keys that begin with "x-", which hold anchors.
	extensions bool
}

type key struct {
	name, help string
	shape      *shape
}

func (s *shape) isMap() bool { return s.keys != nil || s.each != nil }

func (s *shape) expected() string {
	var forms []string
	switch {
	case s.words != nil:
		forms = append(forms, strings.Join(s.words, " or "))
	case s.truth:
		forms = append(forms, "true or false")
	case s.text:
		forms = append(forms, "one value")
	}
	if s.items != nil {
		forms = append(forms, "a list")
	}
	if s.isMap() {
		forms = append(forms, "indented lines of the form NAME: VALUE")
	}
	return "write " + strings.Join(forms, ", or ")
}

func (s *shape) check(v *value, what string, p *problems) {
	switch {
	case v.kind == kindEmpty && !s.empty:
		p.add(v.line, s.expected()+"; an empty value is \"\"", "%s has no value", what)
	case v.kind == kindText && s.text:
		if _, err := cib.ParseBool(v.text); s.truth && err != nil || s.words != nil && !slices.Contains(s.words, v.text) {
			p.add(v.line, s.expected(), "%s cannot be %q", what, v.text)
		}
	case v.kind == kindList && s.items != nil:
		for _, item := range v.items {
			s.items.check(item, "an item of "+what, p)
		}
	case v.kind == kindMap && s.general != nil && v.get("element") != nil:
		s.general.check(v, what, p)
	case v.kind == kindMap && s.isMap():
		s.checkFields(v, what, p)
	case v.kind == kindMap && s.text:
		p.add(v.line, s.expected()+"; quote a value that contains \": \" or begins with {", "%s cannot have keys", what)
	case v.kind != kindEmpty:
		p.add(v.line, s.expected(), "%s cannot be %s", what, map[kind]string{kindText: "a single value", kindList: "a list", kindMap: "a set of keys"}[v.kind])
	}
}

func (s *shape) checkFields(v *value, what string, p *problems) {
	names, misspelt := namesOf(s.keys), false
	for _, f := range v.fields {
		switch i := slices.Index(names, f.name); {
		case i >= 0:
			s.keys[i].shape.check(f.value, f.name, p)
		case f.kind == kindEmpty && strings.ContainsAny(f.name, ":="):
			p.add(f.line, "write NAME: VALUE, with a space after the colon", "a key of %s has no value", what)
		case s.each != nil:
			s.each.check(f.value, f.name, p)
		case !s.extensions || !strings.HasPrefix(f.name, "x-"):
			misspelt = true
			p.add(f.line, s.remedyFor(f.name, names), "%s has no key %q", what, f.name)
		}
	}
	if s.needs != "" && v.get(s.needs) == nil && !misspelt {
		p.add(v.line, "add it", "%s needs the key %s", what, s.needs)
	}
}

func (s *shape) remedyFor(name string, known []string) string {
	if near := configcheck.Suggest(name, known); near != "" && len(name) > 2 { // ip is no misspelt op
		return "did you mean " + near + "?"
	}
	if s.general != nil {
		return "parameters of the agent go under params; the keys are " + strings.Join(known, ", ")
	}
	return "check the indentation; the keys are " + strings.Join(known, ", ")
}

// schema is the part of JSON Schema that shapes need.
type schema struct {
	Dialect     string             `json:"$schema,omitempty"`
	Ref         string             `json:"$ref,omitempty"`
	Description string             `json:"description,omitempty"`
	Type        []string           `json:"type,omitempty"`
	Pattern     string             `json:"pattern,omitempty"`
	AnyOf       []*schema          `json:"anyOf,omitempty"`
	Items       *schema            `json:"items,omitempty"`
	Required    []string           `json:"required,omitempty"`
	Properties  map[string]*schema `json:"properties,omitempty"`
	Patterns    map[string]*schema `json:"patternProperties,omitempty"`
	// Others is false or a schema.
	Others json.RawMessage    `json:"additionalProperties,omitempty"`
	Defs   map[string]*schema `json:"$defs,omitempty"`
}

// Schema returns the JSON Schema of the file, for editors.
func Schema() []byte {
	defs := map[string]*schema{}
	top := fileShape().schema(defs)
	top.Dialect, top.Description, top.Defs = "https://json-schema.org/draft/2020-12/schema", "A Quorate cluster, for quorate apply", defs
	return append(marshal(top), '\n')
}

func marshal(s *schema) []byte {
	b, _ := json.MarshalIndent(s, "", " ") // strings and maps always encode
	return b
}

func (s *shape) schema(defs map[string]*schema) *schema {
	out := new(schema)
	result := out
	if s.name != "" {
		if result = (&schema{Ref: "#/$defs/" + s.name}); defs[s.name] != nil {
			return result
		}
		defs[s.name] = out
	}
	if s.general != nil {
		short := *s
		short.name, short.general = "", nil
		out.AnyOf = []*schema{short.schema(defs), s.general.schema(defs)}
		return result
	}
	if s.empty {
		out.Type = append(out.Type, "null")
	}
	if s.words != nil {
		out.Type, out.Pattern = append(out.Type, "string"), "^("+strings.Join(s.words, "|")+")$"
	} else if s.text {
		out.Type = append(out.Type, "string", "number", "boolean")
	}
	if s.items != nil {
		out.Type, out.Items = append(out.Type, "array"), s.items.schema(defs)
	}
	if s.isMap() {
		s.objectSchema(out, defs)
	}
	return result
}

func (s *shape) objectSchema(out *schema, defs map[string]*schema) {
	out.Type, out.Properties, out.Others = append(out.Type, "object"), map[string]*schema{}, json.RawMessage("false")
	for _, k := range s.keys {
		out.Properties[k.name] = k.shape.schema(defs)
		out.Properties[k.name].Description = k.help
	}
	if s.each != nil {
		out.Others = marshal(s.each.schema(defs))
	}
	if s.needs != "" {
		out.Required = []string{s.needs}
	}
	if s.extensions {
		out.Patterns = map[string]*schema{"^x-": {}}
	}
}
