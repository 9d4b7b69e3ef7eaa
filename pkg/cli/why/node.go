package why

import (
	"bytes"
	"encoding/json"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/internal/explain"
)

// Node explains a node as the command prints it, for a result of the policy engine on a
// document.
func Node(root *cib.Element, res *pengine.Result, n pengine.Node) string {
	return explain.FateOf(root, res, n).String()
}

// node answers about a node.
func (f *flags) node(env *cli.Env, doc *source.Document, res *pengine.Result, n pengine.Node) error {
	a := explain.FateOf(doc.Root, res, n)
	out := &bytes.Buffer{}
	if f.json {
		enc := json.NewEncoder(out)
		enc.SetIndent("", "  ")
		if err := enc.Encode(a); err != nil {
			return err
		}
	} else {
		out.WriteString(a.String())
	}
	_, err := env.Stdout.Write(out.Bytes())
	return err
}
