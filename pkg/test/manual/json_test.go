package manual

import (
	"bytes"
	"cmp"
	"encoding/json"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/generated"
)

// private are the types that a command prints only for the daemon.
var private = []string{"doctor.Inspection"}

// schema is a JSON Schema, with the keywords that docs/output.schema.json uses.
type schema struct {
	Dialect     string             `json:"$schema,omitempty"`
	GoType      string             `json:"$comment,omitempty"`
	Description string             `json:"description,omitempty"`
	Ref         string             `json:"$ref,omitempty"`
	Type        string             `json:"type,omitempty"`
	Format      string             `json:"format,omitempty"`
	AnyOf       []*schema          `json:"anyOf,omitempty"`
	Items       *schema            `json:"items,omitempty"`
	Values      *schema            `json:"additionalProperties,omitempty"`
	Properties  map[string]*schema `json:"properties,omitempty"`
	Required    []string           `json:"required,omitempty"`
	Defs        map[string]*schema `json:"$defs,omitempty"`
}

// TestOutputSchema builds docs/output.schema.json from the types that the commands encode.
// The descriptions and the names of the definitions are written by hand in that file, and kept.
func TestOutputSchema(t *testing.T) {
	const file = "../../../docs/output.schema.json"
	var old schema
	if err := json.Unmarshal([]byte(readFile(t, file)), &old); err != nil {
		t.Fatal(err)
	}
	defs := definitions{t: t, old: old.Defs, built: map[string]*schema{}}
	for _, root := range printedTypes(t) {
		if !slices.Contains(private, goName(root)) {
			defs.describe(root)
		}
	}
	var text strings.Builder
	enc := json.NewEncoder(&text)
	enc.SetIndent("", "  ")
	enc.SetEscapeHTML(false)
	if err := enc.Encode(schema{
		Dialect:     "https://json-schema.org/draft/2020-12/schema",
		Description: "What the commands of Quorate print with --json. json.md says which definition belongs to which command.",
		Defs:        defs.built,
	}); err != nil {
		t.Fatal(err)
	}
	generated.File(t, file, text.String())

	_, table, _ := strings.Cut(readFile(t, "../../../docs/json.md"), "\n|---|---|\n")
	for _, m := range regexp.MustCompile("(?m)`([\\w-]+)`[^`|]*\\|$").FindAllStringSubmatch(table, -1) {
		if defs.built[m[1]] == nil {
			t.Errorf("docs/json.md names the definition %s, which the schema lacks", m[1])
		}
	}
}

// definitions has one schema for each struct that is printed.
type definitions struct {
	t          *testing.T
	old, built map[string]*schema
}

// goName returns "package.Type". A struct without a name goes by its first field.
func goName(typ types.Type) string {
	switch u := types.Unalias(typ).(type) {
	case *types.Pointer:
		return goName(u.Elem())
	case *types.Struct:
		return u.Field(0).Pkg().Name() + ".struct{" + u.Field(0).Name() + "}"
	}
	return types.TypeString(types.Unalias(typ), (*types.Package).Name)
}

// describe returns the schema of a Go type, and defines the structs in it.
func (d definitions) describe(typ types.Type) *schema {
	switch goName(typ) {
	case "time.Time":
		return &schema{Type: "string", Format: "date-time"}
	case "netip.Addr":
		return &schema{Type: "string"}
	}
	switch u := typ.Underlying().(type) {
	case *types.Pointer:
		return d.describe(u.Elem())
	case *types.Slice:
		return &schema{Type: "array", Items: d.describe(u.Elem())}
	case *types.Map:
		return &schema{Type: "object", Values: d.describe(u.Elem())}
	case *types.Struct:
		return &schema{Ref: "#/$defs/" + d.define(goName(typ), u)}
	case *types.Basic:
		switch {
		case u.Info()&types.IsBoolean != 0:
			return &schema{Type: "boolean"}
		case u.Info()&types.IsInteger != 0:
			return &schema{Type: "integer"}
		case u.Info()&types.IsNumeric != 0:
			return &schema{Type: "number"}
		}
		return &schema{Type: "string"}
	}
	return &schema{} // any value, as in the JSON that mirrors Pacemaker's XML
}

// define returns the name of a struct's definition. A new one is named after its Go type.
func (d definitions) define(goType string, st *types.Struct) string {
	name, old := goType, &schema{}
	for n, def := range d.old {
		if def.GoType == goType {
			name, old = n, def
		}
	}
	if d.built[name] != nil {
		return name
	}
	def := &schema{GoType: goType, Description: old.Description, Type: "object", Properties: map[string]*schema{}}
	d.built[name] = def
	d.addFields(def, st)
	for field, s := range def.Properties {
		if s.Description = cmp.Or(old.Properties[field], s).Description; s.Description == "" {
			d.t.Errorf("docs/output.schema.json: write the description of the field %s of %s", field, name)
		}
	}
	return name
}

// addFields adds the members of a struct as encoding/json writes them.
func (d definitions) addFields(def *schema, st *types.Struct) {
	for i := range st.NumFields() {
		f := st.Field(i)
		name, options, _ := strings.Cut(reflect.StructTag(st.Tag(i)).Get("json"), ",")
		inner := f.Type().Underlying()
		pointer, isPointer := inner.(*types.Pointer)
		if isPointer {
			inner = pointer.Elem().Underlying()
		}
		if embedded, ok := inner.(*types.Struct); ok && f.Embedded() && name == "" {
			d.addFields(def, embedded)
		} else if f.Exported() && name != "-" {
			name = cmp.Or(name, f.Name())
			s := d.describe(f.Type())
			if !strings.Contains(options, "omit") {
				def.Required = append(def.Required, name)
				if isPointer || s.Items != nil || s.Values != nil {
					s = &schema{AnyOf: []*schema{s, {Type: "null"}}}
				}
			}
			def.Properties[name] = s
		}
	}
}

// printedTypes returns all that the commands pass to a json.Encoder. Most of these types
// are not exported, so they come from the type checker and not from reflection.
func printedTypes(t *testing.T) (printed []types.Type) {
	list := exec.Command("go", "list", "-export", "-deps", "-json=ImportPath,Dir,GoFiles,Imports,Export,DepOnly", "../../cli/...")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	exports, fset := map[string]string{}, token.NewFileSet()
	config := types.Config{Importer: importer.ForCompiler(fset, "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })}
	for dec := json.NewDecoder(bytes.NewReader(out)); dec.More(); { // dependencies come first
		var p struct {
			ImportPath, Dir, Export string
			GoFiles, Imports        []string
			DepOnly                 bool
		}
		if err := dec.Decode(&p); err != nil {
			t.Fatal(err)
		}
		if exports[p.ImportPath] = p.Export; p.DepOnly || !slices.Contains(p.Imports, "encoding/json") {
			continue
		}
		var files []*ast.File
		for _, name := range p.GoFiles {
			path := filepath.Join(p.Dir, name)
			f, err := parser.ParseFile(fset, path, readFile(t, path), 0)
			if err != nil {
				t.Fatal(err)
			}
			files = append(files, f)
		}
		info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}, Uses: map[*ast.Ident]types.Object{}, Instances: map[*ast.Ident]types.Instance{}}
		if _, err := config.Check(p.ImportPath, fset, files, info); err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			for n := range ast.Preorder(f) {
				printed = append(printed, encoded(info, n)...)
			}
		}
	}
	return printed
}

// encoded returns the type of the argument if n calls Encode. For a type parameter it
// returns all the types that the package puts in its place.
func encoded(info *types.Info, n ast.Node) (out []types.Type) {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return nil
	}
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return nil
	}
	if f, ok := info.Uses[method.Sel].(*types.Func); !ok || f.FullName() != "(*encoding/json.Encoder).Encode" {
		return nil
	}
	param, ok := info.TypeOf(call.Args[0]).(*types.TypeParam)
	if !ok {
		return []types.Type{info.TypeOf(call.Args[0])}
	}
	for id, instance := range info.Instances {
		if generic, ok := info.Uses[id].Type().(*types.Signature); ok && slices.Contains(slices.Collect(generic.TypeParams().TypeParams()), param) {
			out = append(out, instance.TypeArgs.At(param.Index()))
		}
	}
	return out
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}
