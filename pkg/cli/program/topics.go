package program

import (
	"fmt"
	"io"
	"text/tabwriter"

	"github.com/spf13/cobra"
)

// withTopics keeps the help of the root to the everyday commands, and lists the others under "quorate help TOPIC".
func withTopics(root *cobra.Command) *cobra.Command {
	usual := root.HelpFunc()
	for _, topic := range []string{"tools", "classic"} {
		c := &cobra.Command{Use: topic, Hidden: true, Run: func(c *cobra.Command, _ []string) { listCommands(c.OutOrStdout(), root, topic) }}
		c.SetHelpFunc(c.Run)
		root.AddCommand(c)
	}
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c != root {
			usual(c, args)
			return
		}
		w := c.OutOrStdout()
		fmt.Fprintf(w, "%s\n\nUsage:\n  quorate COMMAND [ARGUMENT...]\n\nExamples:\n%s\n\n", root.Long, root.Example)
		listCommands(w, root, "")
		fmt.Fprint(w, `More:
  quorate COMMAND --help   the options of a command
  quorate help tools       the daemon, recovery, closer looks, and experiments
  quorate help classic     the commands of Pacemaker, Heartbeat and LVS
`)
	})
	return root
}

// listCommands prints the groups of a topic.
func listCommands(w io.Writer, root *cobra.Command, topic string) {
	topics := map[string]string{}
	for _, e := range topLevel() {
		topics[e.group.title] = e.group.topic
	}
	for _, g := range root.Groups() {
		if topics[g.ID] != topic {
			continue
		}
		table := tabwriter.NewWriter(w, 15, 0, 2, ' ', 0)
		fmt.Fprintln(table, g.Title)
		for _, c := range root.Commands() {
			if c.GroupID == g.ID {
				fmt.Fprintf(table, "  %s\t%s\n", c.Name(), c.Short)
			}
		}
		fmt.Fprintln(table)
		table.Flush()
	}
}
