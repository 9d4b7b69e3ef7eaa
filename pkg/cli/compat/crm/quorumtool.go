package crm

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
)

// NewQuorumtool returns the stand-in of corosync-quorumtool, without which pcs stops no node.
func NewQuorumtool(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "corosync-quorumtool",
		Short: "the votes of the members, for pcs",
		Long: `corosync-quorumtool prints the votes in Corosync's format. From them "pcs cluster stop"
works out whether the other nodes keep their quorum. It changes nothing.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, cancel := context.WithTimeout(cmd.Context(), 30*time.Second)
			defer cancel()
			st, err := client.StatusAt(ctx, env.RunDir)
			if err == nil {
				printVotes(env.Stdout, st)
			}
			return err
		},
	}
	c.Flags().BoolP("status", "s", false, "as without this option")
	c.Flags().BoolP("parsable", "p", false, "as without this option")
	c.Flags().BoolP("list", "l", false, "as without this option")
	return c
}

func printVotes(w io.Writer, st *client.Status) {
	voters, expected, present, rows := 0, 0, 0, ""
	for i, e := range st.Electorate {
		voters, expected = voters+min(e.Votes, 1), expected+e.Votes
		arbiterHeard := e.Arbiter && slices.ContainsFunc(st.Peers, func(p ccm.PeerStatus) bool { return p.Name == e.Name && p.Status == "active" })
		if !st.View.Has(e.Name) && !arbiterHeard {
			continue
		}
		if !e.Counts {
			e.Votes = 0
		}
		if e.Name == st.Node {
			e.Name += " (local)"
		}
		present += e.Votes
		rows += fmt.Sprintf("%10d %10d %10s %s\n", i+1, e.Votes, "NR", e.Name)
	}
	needed, quorate := expected/2+1, "No"
	if voters == 2 { // one carries on when the other stops
		needed = 1
	}
	if st.View.Quorum {
		quorate = "Yes"
	}
	fmt.Fprintf(w, `Quorum information
------------------
Quorum provider:  quorate
Nodes:            %d
Quorate:          %s

Votequorum information
----------------------
Expected votes:   %d
Total votes:      %d
Quorum:           %d

Membership information
----------------------
    Nodeid      Votes    Qdevice Name
%s`, len(st.View.Members), quorate, expected, present, needed, rows)
}
