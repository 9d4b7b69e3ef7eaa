package admin

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// NewAlert returns the command.
func NewAlert(env *cli.Env) *cobra.Command {
	c := &cobra.Command{Use: "alert", Short: "have the cluster tell you by mail, webhook or program",
		Long: "An alert gets one message for each event and each change of health, from one node,\nalso when quorum is lost. An alert that does not work is a finding in quorate status."}
	c.AddCommand(newAdd(env), newList(env), newTest(env), newAlertRemove(env), newAlertTemplate(env), newDeliver(env))
	return c
}

func newAlertTemplate(env *cli.Env) *cobra.Command {
	return &cobra.Command{Use: "template NAME", Short: "print the body of a ready template, to adapt it", Args: cobra.ExactArgs(1), ValidArgs: alert.Templates(),
		RunE: func(_ *cobra.Command, args []string) error {
			body, err := alert.TemplateBody(args[0])
			if err != nil {
				return &exitcode.Exit{Code: exitcode.NoSuchObject, Err: err}
			}
			_, err = io.WriteString(env.Stdout, body)
			return err
		}}
}

// newDeliver is how the daemon makes one attempt: the job comes on standard input, and
// the output is why it failed.
func newDeliver(env *cli.Env) *cobra.Command {
	return &cobra.Command{Use: "deliver", Hidden: true, Args: cobra.NoArgs, RunE: func(c *cobra.Command, _ []string) error {
		var job alert.Job
		if json.NewDecoder(io.LimitReader(env.Stdin, int64(bounded.Config))).Decode(&job) != nil {
			return exitcode.Errorf(exitcode.Usage, "only the daemon runs this command; use quorate alert test")
		}
		if err := job.Run(c.Context()); err != nil {
			fmt.Fprintln(env.Stdout, err)
			return &exitcode.Exit{Code: 1}
		}
		return nil
	}}
}
