package setup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// options are common to both commands.
type options struct {
	env          *cli.Env
	dir, self    string
	iface        string
	arbiter      string
	cluster      string
	undo, dryRun bool
	reset        bool
}

func newOptions(env *cli.Env, c *cobra.Command) *options {
	o := &options{env: env}
	f := c.Flags()
	f.StringVar(&o.dir, "config-dir", paths.Config, "where ha.cf and authkeys go")
	f.StringVar(&o.self, "node", "", "name of this node (default: uname -n)")
	f.BoolVar(&o.undo, "undo", false, "remove what init or join wrote, if it is unchanged and no daemon runs")
	f.BoolVarP(&o.dryRun, "dry-run", "n", false, "show the files, write nothing")
	return o
}

// pairWarning is for a cluster of exactly two voters.
const pairWarning = `Note: two nodes cannot tell a dead peer from a broken link. For more than floating
addresses they need an arbiter (quorate node add --arbiter) or a fence device (quorate fence add).`

// NewInit returns "quorate init".
func NewInit(env *cli.Env) *cobra.Command {
	var o *options
	var file, key string
	var asJSON bool
	c := &cobra.Command{
		Use:   "init {NAME[=ADDRESS] NAME[=ADDRESS]... | --file FILE}",
		Short: "write ha.cf and authkeys for a new cluster",
		Long: `init writes ha.cf and authkeys (mode 600, with a new key that encrypts all cluster
traffic), shows them, and prints the command that does the same on the other nodes.
NAME is what uname -n prints on a node. ADDRESS is its address or host name on the
heartbeat network; without it NAME is resolved.

With --file, a cluster file gives the nodes, links, timers and key; run it on each node.

init can be repeated. On a machine that has been in a cluster, it leaves what the file
changes to quorate apply. Elsewhere it refuses another key and the files of another cluster.
A machine that was removed is set up like a new one; its files and state are set aside.`,
		Example: `  quorate init --name shop alice bob carol
  quorate init alice=10.0.0.1 bob=10.0.0.2 --arbiter witness=10.0.0.9
  quorate init --file cluster.yaml
  quorate init --undo`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.undo {
				return o.remove()
			}
			if file != "" && len(args) > 0 || file == "" && (key != "" || o.reset) {
				return exitcode.Errorf(exitcode.Usage, "give either the nodes, or --file and perhaps --authkey or --reset")
			}
			if asJSON {
				quiet := *env
				quiet.Stdout, o.env = env.Stderr, &quiet
			}
			var out outcome
			var w *wish
			var err error
			if file == "" {
				w, err = o.wishOfArguments(cmd.Context(), args)
			} else {
				w, err = o.wishOfFile(cmd.Context(), file, key)
			}
			if err == nil {
				out, err = o.converge(cmd.Context(), w)
			}
			if asJSON {
				if err != nil {
					out.Error = err.Error()
				}
				return errors.Join(err, json.NewEncoder(env.Stdout).Encode(out))
			}
			if err == nil && !o.dryRun {
				o.nextSteps(w, out)
			}
			return err
		},
	}
	o = newOptions(env, c)
	c.Flags().StringVarP(&o.iface, "interface", "i", "", "network interface of the heartbeats, the same on all nodes (default: the one with this node's address, else eth0)")
	c.Flags().StringVar(&o.arbiter, "arbiter", "", "a further machine, `NAME[=ADDRESS]`, that votes and runs no resources")
	c.Flags().StringVar(&o.cluster, "name", "", "the cluster's `NAME`, with which its alerts begin (default: "+hacf.DefaultCluster+")")
	c.Flags().StringVarP(&file, "file", "f", "", "take the cluster from this YAML `FILE` (- is standard input)")
	c.Flags().StringVar(&key, "authkey", "", "a `REFERENCE` to the key, file:///PATH or env://NAME, in place of the file's authkey")
	c.Flags().BoolVar(&o.reset, "reset", false, "this machine was removed while it was down: set its files and state aside, and set it up like a new one")
	c.Flags().BoolVar(&asJSON, "json", false, "print the result as JSON, and all else on standard error")
	c.MarkFlagsMutuallyExclusive("file", "interface")
	c.MarkFlagsMutuallyExclusive("file", "arbiter")
	c.MarkFlagsMutuallyExclusive("file", "name")
	c.MarkFlagsMutuallyExclusive("json", "undo")
	c.MarkFlagsMutuallyExclusive("reset", "undo")
	return c
}

// nextSteps says what follows init.
func (o *options) nextSteps(w *wish, out outcome) {
	if runs, _ := o.standing(); runs && out.Changed {
		load := "quorate reload"
		if out.Arbiter {
			load = "systemctl restart quorate-arbiter"
		}
		fmt.Fprintf(o.env.Stdout, "\nThe daemon here still uses the former files. Run: %s\n", load)
		return
	}
	switch {
	case out.Token != "":
		fmt.Fprintf(o.env.Stdout, "\nRun this on each other node. The token contains the cluster key, so keep it private:\n\n  quorate join %s\n", out.Token)
	case out.Changed:
		fmt.Fprintln(o.env.Stdout, "\nRun the same command, with the same key, on each other node.")
	}
	if !out.Changed {
		return
	}
	fmt.Fprintln(o.env.Stdout, "\nThen start all nodes: systemctl enable --now quorate (without systemd: quorate run).")
	if w.Arbiter != nil {
		fmt.Fprintf(o.env.Stdout, "On %s start this instead: systemctl enable --now quorate-arbiter (without systemd: quorate arbiter).\n", w.Arbiter.Name)
	}
	if w.fromFile {
		fmt.Fprintln(o.env.Stdout, "When they have formed a cluster, or if it runs already, give the file to quorate apply on one node.")
	}
}

// plan makes the plan that the arguments of init describe.
func (o *options) plan(ctx context.Context, args []string) (*Plan, error) {
	if len(args) < 2 {
		return nil, fmt.Errorf("a cluster has two nodes or more: %v is not NAME=ADDRESS NAME=ADDRESS..., or a list of host names", args)
	}
	if o.arbiter != "" {
		args = append(args, o.arbiter)
	}
	nodes, err := resolveNodes(ctx, args)
	if err != nil {
		return nil, err
	}
	p, err := NewPlan(nodes, cmp.Or(o.iface, "eth0"))
	if err != nil {
		return nil, err
	}
	p.cluster = o.cluster
	if err := p.check(); err != nil {
		return nil, err
	}
	if o.arbiter != "" {
		p.arbiter = p.Nodes[len(p.Nodes)-1].Name
	}
	own := p.ownInterface()
	if p.Interface = cmp.Or(o.iface, own, p.Interface); own != "" && own != p.Interface {
		fmt.Fprintf(o.env.Stderr, "Warning: this node's address is on %s, not on %s; heartbeats may not arrive. Give the addresses on %[2]s as NAME=ADDRESS.\n", own, p.Interface)
	}
	return p, nil
}

// NewJoin returns "quorate join".
func NewJoin(env *cli.Env) *cobra.Command {
	var o *options
	c := &cobra.Command{
		Use:   "join [TOKEN | -]",
		Short: "write the files of an existing cluster on this node",
		Long: `join writes and shows the ha.cf and authkeys (mode 600) of a cluster, from the token
that quorate init or quorate node add printed. Without TOKEN it reads standard
input, which keeps the key out of the shell's history and the process list.`,
		Example: "  ssh alice quorate node add carol=10.0.0.3 | quorate join",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) (err error) {
			if o.undo {
				return o.remove()
			}
			text := strings.Join(args, "")
			if text == "" || text == "-" {
				if text, err = cli.ReadSecret(env, "Token: "); err != nil {
					return err
				}
			}
			if text == "" {
				return exitcode.Errorf(exitcode.Usage, "quorate join needs the token that quorate init or quorate node add printed")
			}
			p, err := ParseToken(text)
			if err != nil {
				return exitcode.Errorf(exitcode.DataErr, "quorate join: %w", err)
			}
			// State from another cluster could outrank that of the running one.
			added := p.copied != nil && o.dir == paths.Config
			if _, err := os.Stat(filepath.Join(paths.State, "cluster.db")); err == nil && added {
				return exitcode.Errorf(exitcode.Unsafe, "this machine has been in a cluster; if it was this one and ha.cf and authkeys are still there, just start it; otherwise move %s away first", paths.State)
			}
			if err := o.put(p); err != nil || !added || o.dryRun {
				return err
			}
			if err := adminapi.MarkAdded(paths.State); err != nil {
				return exitcode.Errorf(exitcode.CantCreate, "%w", err)
			}
			return nil
		},
	}
	o = newOptions(env, c)
	return c
}

// name returns the name of this machine.
func (o *options) name() (string, error) {
	if o.self != "" {
		return o.self, nil
	}
	return os.Hostname()
}

// lists refuses a plan that lacks this machine.
func (p *Plan) lists(self string) error {
	if p.Has(self) {
		return nil
	}
	var names []string
	for _, n := range p.Nodes {
		names = append(names, n.Name)
	}
	return exitcode.Errorf(exitcode.Usage, "this machine is %s (uname -n), which is none of the nodes %s; to add it to a running cluster, run on a member: quorate node add %[1]s=ADDRESS", self, strings.Join(names, ", "))
}

// put shows and writes the files of a plan.
func (o *options) put(p *Plan) error {
	self, err := o.name()
	if err == nil {
		err = p.lists(self)
	}
	if err != nil {
		return err
	}
	var written []string
	for _, f := range p.files() {
		written = append(written, filepath.Join(o.dir, f.name))
		fmt.Fprintf(o.env.Stdout, "# %s\n%s\n", filepath.Join(o.dir, f.name), f.shown)
	}
	if o.dryRun {
		return nil
	}
	if err := p.write(o.dir); err != nil {
		return exitcode.Errorf(exitcode.CantCreate, "%w", err)
	}
	// What the daemon would say is said now.
	_, remarks, err := hacf.Load(filepath.Join(o.dir, "ha.cf"), self, hacf.Options{})
	for _, r := range remarks {
		if r.Severity == diag.Warning {
			fmt.Fprintln(o.env.Stderr, r.String())
		}
	}
	if err != nil {
		_, undone := undo(o.dir)
		return exitcode.Errorf(exitcode.Config, "the daemon would refuse this ha.cf, which was removed again: %w", errors.Join(err, undone))
	}
	fmt.Fprintf(o.env.Stdout, "Written, mode 600: %s.\n", strings.Join(written, " and "))
	return nil
}

// remove undoes.
func (o *options) remove() error {
	if c, err := client.Dial(o.env.RunDir); err == nil {
		c.Close()
		return exitcode.Errorf(exitcode.Unavailable, "the daemon runs here with these files: stop it first; nothing was removed")
	}
	removed, err := undo(o.dir)
	if err == nil && o.dir == paths.Config {
		err = adminapi.UnmarkAdded(paths.State)
	}
	if err != nil {
		return exitcode.Errorf(exitcode.CantCreate, "%w", err)
	}
	for _, path := range removed {
		fmt.Fprintln(o.env.Stdout, "Removed: "+path)
	}
	return nil
}
