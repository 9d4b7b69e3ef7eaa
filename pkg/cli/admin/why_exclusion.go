package admin

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
)

// exclusion says how a primitive is kept from running on two nodes.
type exclusion struct {
	Resource string `json:"resource"`
	// Node runs it and was asked; it is empty if the local node answered for a stopped one.
	Node  string   `json:"node,omitempty"`
	Lines []string `json:"lines"`
}

// exclusionWait bounds all questions together: a node may have just failed.
const exclusionWait = 5 * time.Second

// exclusionsOf asks the running cluster about each primitive of a resource. Deadlines
// belong to the holder, so that node answers.
func exclusionsOf(ctx context.Context, env *cli.Env, res *pengine.Result, id string) (out []exclusion) {
	ctx, cancel := context.WithTimeout(ctx, exclusionWait)
	defer cancel()
	for _, instances := range health.Primitives(res) {
		r := health.Describe(instances)
		if !r.Within(cib.BaseID(id)) {
			continue
		}
		e := exclusion{Resource: r.ID}
		if nodes := slices.Concat(r.Promoted, r.Nodes); len(nodes) > 0 {
			e.Node = nodes[0]
		}
		text, err := askExclusion(ctx, env, e.Node, r.ID)
		if err != nil {
			text = "exclusion: unknown: " + err.Error()
		}
		if text != "" {
			e.Lines = strings.Split(text, "\n")
			out = append(out, e)
		}
	}
	return out
}

func askExclusion(ctx context.Context, env *cli.Env, node, id string) (string, error) {
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return "", err
	}
	defer c.Close()
	resp, err := c.Do(ctx, &client.Request{Verb: client.VerbExclusion, Node: node, Resource: id})
	if err != nil {
		return "", err
	}
	return resp.Text, nil
}

func (e exclusion) print(w io.Writer) {
	fmt.Fprintf(w, "\nIf %s loses quorum while it runs %s:\n  %s\n", cmp.Or(e.Node, "this node"), e.Resource, strings.Join(e.Lines, "\n  "))
}
