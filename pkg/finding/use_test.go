package finding

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// source returns the files of a tree of the repository, without tests.
func source(t *testing.T, fset *token.FileSet, dir string) map[string]*ast.File {
	files := map[string]*ast.File{}
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if err == nil && strings.HasSuffix(path, ".go") && !strings.HasSuffix(path, "_test.go") {
			files[path], err = parser.ParseFile(fset, path, nil, parser.SkipObjectResolution)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// declared returns the exported kinds and causes, each with the number of its arguments.
func declared(t *testing.T) map[string]int {
	args, parents := map[string]int{}, map[string]string{}
	for _, file := range source(t, token.NewFileSet(), ".") {
		for n := range ast.Preorder(file) {
			spec, ok := n.(*ast.ValueSpec)
			if !ok || len(spec.Values) != 1 {
				continue
			}
			call, ok := spec.Values[0].(*ast.CallExpr)
			if !ok {
				continue
			}
			name, fields := spec.Names[0].Name, map[string]string{}
			for _, e := range call.Args[0].(*ast.CompositeLit).Elts {
				fields[types.ExprString(e.(*ast.KeyValueExpr).Key)] = types.ExprString(e.(*ast.KeyValueExpr).Value)
			}
			args[name] = len(strings.Fields(fields["args"]))
			if parent, ok := strings.CutSuffix(types.ExprString(call.Fun), ".variant"); ok && fields["args"]+fields["text"] == "" {
				parents[name] = parent
			}
		}
	}
	out := map[string]int{}
	for name := range args {
		origin := name
		for parents[origin] != "" {
			origin = parents[origin]
		}
		if ast.IsExported(name) {
			out[name] = args[origin]
		}
	}
	return out
}

// nameIn returns X of finding.X, also behind Because and Mild, and otherwise "".
func nameIn(e ast.Expr) string {
	if call, ok := e.(*ast.CallExpr); ok && slices.Contains([]string{"Because", "Mild"}, selected(call.Fun)) {
		return nameIn(call.Fun.(*ast.SelectorExpr).X)
	}
	if s, ok := e.(*ast.SelectorExpr); ok && types.ExprString(s.X) == "finding" {
		return s.Sel.Name
	}
	return ""
}

func selected(e ast.Expr) string {
	if s, ok := e.(*ast.SelectorExpr); ok {
		return s.Sel.Name
	}
	return ""
}

// TestOnlyTheTableDecides checks the users of this package: none spells a code, builds a finding by hand or sets
// a level, each gives a kind as many arguments as it names, and every kind is produced.
func TestOnlyTheTableDecides(t *testing.T) {
	fset, kinds, produced := token.NewFileSet(), declared(t), map[string]bool{"Problem": true} // by its variants
	for path, file := range source(t, fset, "..") {
		if file.Name.Name == "finding" || strings.HasPrefix(path, "../test/") {
			continue
		}
		fail := func(n ast.Node, text string) { t.Errorf("%s: %s", fset.Position(n.Pos()), text) }
		mentions := slices.ContainsFunc(slices.Collect(ast.Preorder(file)), func(n ast.Node) bool {
			id, ok := n.(*ast.Ident)
			return ok && (id.Name == "finding" || id.Name == "Findings")
		})
		if !mentions {
			continue
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.SelectorExpr:
				produced[nameIn(n)] = true
			case *ast.BasicLit:
				// A single word such as "standby" has other uses, and the links have a cause of rejection "unknown-node".
				if s, _ := strconv.Unquote(n.Value); strings.Contains(s, "-") && s != UnknownNode.code && slices.ContainsFunc(table, func(k *Kind) bool { return k.code == s }) {
					fail(n, "a code is spelled out: refer to its declaration")
				}
			case *ast.BinaryExpr:
				if lit, ok := n.Y.(*ast.BasicLit); ok && lit.Kind == token.STRING && lit.Value != `""` && (selected(n.X) == "Code" || selected(n.X) == "Cause") {
					fail(n, "a code or cause is spelled out: use Finding.Is")
				}
			case *ast.KeyValueExpr:
				if lit, ok := n.Value.(*ast.BasicLit); ok && lit.Kind == token.STRING && types.ExprString(n.Key) == "Cause" || types.ExprString(n.Key) == "Level" && nameIn(n.Value) != "" {
					fail(n, "a level or cause is set outside the table")
				}
			case *ast.CompositeLit:
				byHand := func(e ast.Expr) bool { _, is := e.(*ast.CompositeLit); return is }
				if nameIn(n.Type) == "Finding" && len(n.Elts) > 0 || nameIn(n.Type) == "List" && slices.ContainsFunc(n.Elts, byHand) {
					fail(n, "a finding is built by hand: declare its kind")
				}
			case *ast.AssignStmt:
				for i, to := range n.Lhs {
					if field := selected(to); (field == "Level" || field == "Code") && len(n.Rhs) == len(n.Lhs) && selected(n.Rhs[i]) != field {
						if lit, ok := n.Rhs[i].(*ast.BasicLit); ok && lit.Kind == token.STRING || nameIn(n.Rhs[i]) != "" {
							fail(n, "a level or code is set outside the table")
						}
					}
				}
			case *ast.CallExpr:
				kind, given := "", len(n.Args)
				switch selected(n.Fun) {
				case "Is":
					return false // this produces nothing
				case "New":
					kind = nameIn(n.Fun.(*ast.SelectorExpr).X)
				case "Add":
					kind, given = nameIn(n.Args[0]), given-1
				case "Report":
					if given > 0 {
						kind, given = nameIn(n.Args[0]), 2
					}
				}
				if want, known := kinds[kind]; known && given != want {
					fail(n, kind+" takes "+strconv.Itoa(want)+" arguments")
				}
			}
			return true
		})
	}
	for name := range kinds {
		if !produced[name] {
			t.Errorf("nothing produces %s", name)
		}
	}
}

func TestEveryCauseOfAViewIsDeclared(t *testing.T) {
	file, err := parser.ParseFile(token.NewFileSet(), "../../ccm/agree/cause.go", nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for n := range ast.Preorder(file) {
		if spec, ok := n.(*ast.ValueSpec); ok && spec.Type != nil && types.ExprString(spec.Type) == "Cause" {
			cause, _ := strconv.Unquote(types.ExprString(spec.Values[0]))
			if seen++; NoQuorum.Because(Cause(cause)).parent != NoQuorum {
				t.Errorf("no-quorum has no variant for %s", cause)
			}
		}
	}
	if seen == 0 {
		t.Error("no causes found")
	}
}
