package manual

import (
	"bytes"
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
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
)

var update = flag.Bool("update", false, "rewrite the fields and types in docs/json.md")

// private are the types that a command prints only for the daemon.
var private = []string{"doctor.Inspection"}

// object matches the description of one JSON object: a heading, a comment that names
// the Go type, any prose, and the table of fields.
var object = regexp.MustCompile(`(?m)^### (.*)\n<!-- (\S+) -->\n((?:[^|#\n].*\n|\n)*?)((?:\|.*\n)+)`)

// TestJSONPage compares docs/json.md with the types that the commands encode. With -update
// it rewrites the first two columns and adds the missing tables; meanings are written by hand.
func TestJSONPage(t *testing.T) {
	const file = "../../../docs/json.md"
	old := readFile(t, file)
	s := schema{objects: map[string]*types.Struct{}, headings: map[string]string{}}
	for _, m := range object.FindAllStringSubmatch(old, -1) {
		s.headings[m[2]] = m[1]
	}
	for _, root := range printedTypes(t) {
		s.describe(root)
	}
	page := old
	for _, name := range s.order {
		if s.headings[name] == "" {
			page += fmt.Sprintf("\n### %s\n<!-- %[1]s -->\n\n|\n", name)
		}
	}
	page = object.ReplaceAllStringFunc(page, func(text string) string {
		m := object.FindStringSubmatch(text)
		name, table := m[2], m[4]
		if s.objects[name] == nil {
			t.Errorf("no command prints %s: correct the comment below the heading %q, or delete that section", name, m[1])
			return text
		}
		meanings := map[string]string{}
		for row := range strings.Lines(table) {
			if cells := strings.Split(row, "|"); len(cells) == 5 {
				meanings[strings.Trim(cells[1], " `")] = strings.TrimSpace(cells[3])
			}
		}
		text = strings.TrimSuffix(text, table) + "| Field | Type | Meaning |\n|---|---|---|\n"
		for _, f := range s.fields(s.objects[name]) {
			if meanings[f.name] == "" {
				t.Errorf("docs/json.md: write the meaning of the field %s of %s", f.name, name)
			}
			text += fmt.Sprintf("| `%s` | %s | %s |\n", f.name, f.kind, meanings[f.name])
		}
		return text
	})
	switch {
	case page == old:
	case *update:
		if err := os.WriteFile(file, []byte(page), 0o644); err != nil {
			t.Fatal(err)
		}
	default:
		t.Error("docs/json.md is out of date: run go test ./pkg/test/manual -run TestJSONPage -update")
	}
}

// schema collects the structs that are printed, by "package.Type".
type schema struct {
	objects  map[string]*types.Struct
	order    []string
	headings map[string]string
}

type field struct{ name, kind string }

// describe returns the JSON type of a Go type in words, and collects the structs in it.
func (s *schema) describe(typ types.Type) string {
	typ = types.Unalias(typ)
	name := types.TypeString(typ, (*types.Package).Name)
	if name == "time.Time" {
		return "time"
	}
	if name == "netip.Addr" {
		return "string"
	}
	switch u := typ.Underlying().(type) {
	case *types.Pointer:
		return s.describe(u.Elem())
	case *types.Slice:
		return "array of " + s.describe(u.Elem())
	case *types.Map:
		return "map of " + s.describe(u.Elem())
	case *types.Struct:
		if u == typ { // it has no name, and goes by its first field
			name = u.Field(0).Pkg().Name() + ".struct{" + u.Field(0).Name() + "}"
		}
		if s.objects[name] == nil && !slices.Contains(private, name) {
			s.objects[name], s.order = u, append(s.order, name)
			s.fields(u)
		}
		heading := cmp.Or(s.headings[name], name)
		return fmt.Sprintf("[%s](#%s)", heading, strings.ReplaceAll(strings.ToLower(heading), " ", "-"))
	case *types.Basic:
		switch {
		case u.Info()&types.IsBoolean != 0:
			return "boolean"
		case u.Info()&types.IsNumeric != 0:
			return "number"
		}
		return "string"
	}
	return name
}

// fields returns the members of a struct as encoding/json writes them.
func (s *schema) fields(st *types.Struct) (out []field) {
	for i := range st.NumFields() {
		f := st.Field(i)
		name, options, _ := strings.Cut(reflect.StructTag(st.Tag(i)).Get("json"), ",")
		inner := f.Type().Underlying()
		if p, ok := inner.(*types.Pointer); ok {
			inner = p.Elem().Underlying()
		}
		if embedded, ok := inner.(*types.Struct); ok && f.Embedded() && name == "" {
			out = append(out, s.fields(embedded)...)
		} else if f.Exported() && name != "-" {
			kind := s.describe(f.Type())
			if strings.Contains(options, "omit") {
				kind += ", optional"
			}
			out = append(out, field{cmp.Or(name, f.Name()), kind})
		}
	}
	return out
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
