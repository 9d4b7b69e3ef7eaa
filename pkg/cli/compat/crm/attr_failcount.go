package crm

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/compat/crmresource"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// failcount says which failures a call of crm_failcount means.
type failcount struct{ resource, operation, interval string }

// NewCrmFailcount returns the command crm_failcount.
func NewCrmFailcount(env *cli.Env) *cobra.Command {
	var which failcount
	cmd, _ := newCall(env, "crm_failcount {-G | -D} -r RESOURCE [-N NODE] [-n OPERATION [-I INTERVAL]]", "query or forget the failures of a resource",
		`crm_failcount prints how often a resource has failed on a node (-G). -D, or -v 0, forgets
these failures, so that its state is looked up anew. Without -N it means this node;
crm_resource --cleanup means all.`, which.run)
	cli.Abbreviated(cmd)
	f := cmd.Flags()
	f.StringVarP(&which.resource, "resource", "r", "", "`ID` of the resource")
	cli.Alias(f, "resource", "resource-id", "")
	f.StringVarP(&which.operation, "operation", "n", "", "the failures of this `OPERATION` only")
	f.StringVarP(&which.interval, "interval", "I", "", "with -n: of this `INTERVAL` only")
	for _, old := range []string{"update", "lifetime", "id"} {
		f.Lookup(old).Hidden = true
	}
	return cmd
}

func (f *failcount) run(c *call, ctx context.Context) error {
	switch {
	case f.resource == "":
		return compat.Usage("Please specify a resource with -r")
	case c.verb == update && c.value != "0":
		return compat.Usage("failures can be forgotten (-D), not set: crm_resource --fail pretends one")
	case c.verb != query:
		node, err := nodeName(ctx, c.t.Env, c.node)
		if err != nil {
			return err
		}
		return crmresource.Cleanup(ctx, c.t, f.resource, node, f.operation, f.interval)
	}
	want := "fail-count-" + f.resource
	if f.operation != "" {
		interval, err := cib.ParseInterval(cmp.Or(f.interval, "0"))
		if err != nil {
			return compat.Usage("-I: %w", err)
		}
		want += fmt.Sprintf("#%s_%d", f.operation, interval.Milliseconds())
	}
	doc, err := source.Load(ctx, c.t.Env, source.Source{})
	if err != nil {
		return err
	}
	c.section = "status"
	p, err := c.place(ctx, doc)
	if err != nil {
		return err
	}
	sum := 0
	for _, v := range p.find(doc.Root, pick{}) {
		if n := v.nvpair.Get("name"); n == want || f.operation == "" && strings.HasPrefix(n, want+"#") {
			score, err := cib.ParseScore(v.nvpair.Get("value"))
			if err != nil {
				return exitcode.Errorf(exitcode.DataErr, "%s is %q, which is no number", n, v.nvpair.Get("value"))
			}
			sum = min(sum+score, cib.Infinity)
		}
	}
	c.show(p, want, cib.FormatScore(sum))
	return nil
}
