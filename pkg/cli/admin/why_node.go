package admin

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
)

// node answers about a node.
func (f *flags) node(ctx context.Context, env *cli.Env, doc *source.Document, res *pengine.Result, n pengine.Node) error {
	a := health.FateOf(doc.Root, res, n)
	in := health.Input{Root: doc.Root, Now: res.Now}
	if doc.Live {
		c, err := client.Dial(env.RunDir)
		if err != nil {
			return err
		}
		defer c.Close()
		if in.Local, err = c.Status(ctx); err != nil {
			return err
		}
		in.Members = health.FetchMembers(ctx, c)
	}
	if err := a.AddLoss(in); err != nil {
		return err
	}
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
