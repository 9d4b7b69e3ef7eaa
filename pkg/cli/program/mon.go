package program

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/compat/crmmon"
	"github.com/quorate/quorate/pkg/client"
)

// newMon joins crm_mon to the daemon: at its end it answers what an operator
// asks next.
func newMon(env *cli.Env) *cobra.Command {
	return crmmon.New(env, crmmon.Backend{
		Dial: func() (crmmon.Source, error) { return client.Dial(env.RunDir) },
		Extra: func(ctx context.Context) crmmon.Beyond {
			c, err := client.Dial(env.RunDir)
			if err != nil {
				return crmmon.Beyond{}
			}
			defer c.Close()
			st, err := c.Status(ctx)
			if err != nil {
				return crmmon.Beyond{}
			}
			if st.Budget == "" { // the account may not read the nodes
				return crmmon.Beyond{Extra: []crmmon.Section{{Title: "Problems", Lines: admin.Problems(st)}}}
			}
			return crmmon.Beyond{Fencing: st.Fencing, Extra: sections(st)}
		},
	})
}

func sections(st *client.Status) []crmmon.Section {
	lease := "not valid: this node may not run resources"
	if st.Lease.Valid {
		lease = fmt.Sprintf("valid, ends %v after the last confirmation", time.Until(st.Lease.Stop).Round(10*time.Millisecond))
	}
	out := []crmmon.Section{{Title: "Membership", Lines: []string{
		fmt.Sprintf("%s sees view %d: %s", st.Node, st.View.Instance.Number, st.View.Reason),
		decider(st),
		"Lease: " + lease,
		"Exclusion: " + st.Lease.Exclusion,
		"Watchdog: " + cmp.Or(st.Parameters["watchdog"], "none in ha.cf"),
		st.Budget,
	}}}
	out[0].Lines = append(out[0].Lines, linkCount(st))
	if !st.View.Quorum {
		out[0].Lines = append(out[0].Lines, "Without quorum this node cannot know what the others run: a resource shown as Stopped may be active there")
	}
	var links []string
	for _, p := range st.Peers {
		for _, l := range p.Links {
			if !l.Up {
				links = append(links, fmt.Sprintf("%s to %s is dead", l.Name, p.Name))
			}
		}
	}
	if len(links) > 0 {
		out = append(out, crmmon.Section{Title: "Links", Lines: links})
	}
	if problems := admin.Problems(st); len(problems) > 0 {
		out = append(out, crmmon.Section{Title: "Problems", Lines: problems})
	}
	return out
}

// decider tells who is DC, and which voters are outside of the view.
func decider(st *client.Status) string {
	line := "DC: none, nothing is decided here without quorum"
	if st.View.DC != "" {
		line = fmt.Sprintf("DC: %s (%s is in state %s)", st.View.DC, st.Node, st.State)
	}
	if len(st.View.Lost) > 0 {
		line += "; outside of the view: " + strings.Join(st.View.Lost, ", ")
	}
	return line
}

// linkCount tells how many of the links to the others this node hears.
func linkCount(st *client.Status) string {
	up, all := 0, 0
	for _, p := range st.Peers {
		if p.Name == st.Node {
			continue
		}
		for _, l := range p.Links {
			all++
			if l.Up {
				up++
			}
		}
	}
	return fmt.Sprintf("Links: %d of %d to other nodes are up", up, all)
}
