package setup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/health/readiness"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// restore is one use of the command.
type restore struct {
	node
	dryRun, yes, force bool
	path               string
	*archive
}

// NewRestore returns "quorate restore".
func NewRestore(env *cli.Env) *cobra.Command {
	r := &restore{node: node{env: env}}
	cmd := &cobra.Command{
		Use:   "restore FILE",
		Short: "bring a backup back, into the running cluster or onto a new machine",
		Long: `restore reads a file from quorate backup, or a plain cib.xml; - is standard input.

In a running cluster it shows what would change and makes the saved configuration
the next version. The cluster keeps its present nodes, and standby, maintenance,
temporary moves, drained servers and promotion scores stay as they are.

On a new machine, before the first start, it writes /etc/ha.d, the configuration,
its history and the secrets. To rebuild a whole cluster do so on every node, then
start them. A cluster that is still running keeps its newer configuration: if a
floating address of the backup answers, the configuration is not written.

Existing files and secrets are never overwritten; those that differ are listed.
A directory that exists is made as private as the saved one.`,
		Example: "  quorate restore --dry-run /root/cluster.tar.gz",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.path = args[0]
			return r.run(cmd.Context())
		},
	}
	r.flags(cmd)
	cmd.Flags().BoolVarP(&r.dryRun, "dry-run", "n", false, "check the backup and show what would change")
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask at a terminal")
	cmd.Flags().BoolVar(&r.force, "force", false, "restore a configuration that is unsafe for the running cluster")
	return cmd
}

func (r *restore) say(format string, a ...any) { fmt.Fprintf(r.env.Stdout, format+"\n", a...) }

func (r *restore) run(ctx context.Context) (err error) {
	in := r.env.Stdin
	if r.path != "-" {
		f, err := os.Open(r.path)
		if err != nil {
			return &exitcode.Exit{Code: exitcode.NoInput, Err: err}
		}
		defer f.Close()
		in = f
	}
	if r.archive, err = decode(in, r.path); err != nil {
		return exitcode.Errorf(exitcode.DataErr, "%w; nothing was changed", err)
	}
	if m := r.manifest; m.Format != 0 {
		r.say("Backup of %s, %s: %s.", m.Node, m.Time.Format(time.RFC3339), r.summary())
	}
	if err := r.findDaemon(ctx); err != nil {
		return err
	}
	if r.daemon != nil {
		err = r.intoCluster(ctx)
	} else {
		err = r.ontoDisk(ctx)
	}
	if err == nil && r.dryRun {
		r.say("Dry run: nothing was changed.")
	}
	return err
}

func (r *restore) intoCluster(ctx context.Context) error {
	if !r.daemon.Ready {
		return exitcode.Errorf(exitcode.Quorum, "this node has no quorum; start the other nodes, or if they are gone for good see: quorate recover --help")
	}
	plan, err := r.plan(ctx)
	if plan != nil {
		err = r.refuseHazards(ctx, plan)
	}
	if err != nil {
		return err
	}
	if plan != nil && !r.dryRun && !r.yes {
		if err := cli.Confirm(r.env, "Restore?"); err != nil {
			return err
		}
	}
	if err := r.configDirectory(); err != nil {
		return err
	}
	missing, err := r.missingSecrets()
	if err != nil || r.dryRun {
		return err
	}
	if len(missing) > 0 {
		if _, err := adminapi.Call(ctx, r.env.RunDir, "", adminapi.Request{Action: adminapi.SetSecrets, Secrets: missing}); err != nil {
			return err
		}
	}
	if plan == nil {
		return nil
	}
	if err := source.Edit(ctx, r.env, plan.Op("restore of "+filepath.Base(r.path))); err != nil {
		return err
	}
	r.say("Restored. To undo: quorate cib rollback %s", plan.For)
	return nil
}

func (r *restore) refuseHazards(ctx context.Context, p *plan.Plan) error {
	c, err := client.Dial(r.env.RunDir)
	if err != nil {
		return err
	}
	defer c.Close()
	return (&runner.Runner{Env: r.env, DryRun: r.dryRun, Force: r.force}).RefuseHazards(ctx, c, "Restore "+r.path, p.Op(""))
}

// plan works out and shows the change of the running cluster; nil if there is none.
func (r *restore) plan(ctx context.Context) (*plan.Plan, error) {
	if r.root == nil {
		return nil, nil
	}
	live, err := r.document(ctx)
	if err != nil {
		return nil, err
	}
	known := live
	if !exclusion.HasResources(live) { // the cluster may have been founded anew beside a node that still runs them
		lost, err := r.lostNodes(ctx)
		if err != nil {
			return nil, err
		}
		known = exclusion.WithNodes(live, lost)
	}
	want, kept := plan.KeepState(known, r.root, plan.Snapshot)
	p, err := plan.New(live, want, false)
	if err != nil {
		return nil, err
	}
	for _, note := range kept {
		r.say("note: %s", plain.Line(note))
	}
	if p == nil {
		r.say("The cluster has this configuration already.")
		return nil, nil
	}
	r.say("Changes to configuration %s:", p.For)
	clusterfile.WriteDiff(ctx, r.env.Stdout, live, p.Want(), new(agentmeta.Catalog))
	c := edit.Replacement("", live, want)
	for _, text := range append(c.Objections, c.Untried()...) {
		r.say("warning: %s", plain.Line(text))
	}
	if len(p.Result.Summary()) > 0 {
		r.say("The cluster would then:")
		plan.WriteSteps(r.env.Stdout, p.Result)
		plan.WriteSequel(r.env.Stdout, p)
	}
	return p, nil
}

func (r *restore) lostNodes(ctx context.Context) ([]string, error) {
	c, err := client.Dial(r.env.RunDir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	st, err := c.Status(ctx)
	if err != nil {
		return nil, err
	}
	return st.View.Lost, nil
}

// missingSecrets returns the saved secrets that the cluster has no value for. It
// keeps the others: a password changed since then is the one that works.
func (r *restore) missingSecrets() (missing []secrets.Entry, err error) {
	have, err := secrets.Load(secrets.File(r.stateDir))
	if err != nil && !errors.Is(err, secrets.ErrDamaged) {
		return nil, err
	}
	for _, e := range r.secrets {
		switch now := have.Get(e.Resource, e.Name).Value; {
		case e.Value == "" || e.Value == now:
		case now == "":
			r.say("restore  secret %s of %s", e.Name, e.Resource)
			missing = append(missing, e)
		default:
			r.say("keep     secret %s of %s, which differs from the backup", e.Name, e.Resource)
		}
	}
	return missing, nil
}

func (r *restore) ontoDisk(ctx context.Context) error {
	if r.root != nil {
		for _, p := range cib.Check(r.root) {
			if p.Severity == cib.Error {
				return exitcode.Errorf(exitcode.Config, "%s: line %d of the CIB: %s; nothing was changed", r.path, p.Line, p.Sentence)
			}
		}
	}
	if err := r.configDirectory(); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(r.stateDir, "cluster.db")); err == nil && r.root != nil {
		return exitcode.Errorf(exitcode.Unsafe, "the configuration was not restored: this node has its own in %s. Start the cluster and repeat the command", r.stateDir)
	}
	if len(r.secrets) > 0 {
		if err := r.put(secrets.File(r.stateDir), r.secrets.Encode()); err != nil {
			return err
		}
	}
	// With outdated nodes or keys this node would found a second cluster. An empty one runs nothing.
	used, unchecked := readiness.AddressesInUse(ctx, nil, r.root)
	if len(used) > 0 {
		r.root, r.history = nil, nil
		r.say("skip     the configuration and its history: the cluster seems to be running, for %s", used[0])
		r.say("         This node gets them when it joins. If that is another machine, repeat the command after the start.")
	} else if len(unchecked) > 0 {
		for _, text := range unchecked {
			r.say("warning  %s", text)
		}
		r.say("         If the cluster is running elsewhere, make sure that ha.cf and authkeys are current before you start this node.")
	}
	if r.history != nil {
		if err := r.put(r.crmFile(historyName), r.history); err != nil {
			return err
		}
	}
	if r.root != nil {
		if err := r.offerCIB(); err != nil {
			return err
		}
	}
	if !r.dryRun {
		r.say("Restored. Check that the interfaces and addresses in ha.cf fit this node, then start it.")
		r.say("If other nodes still run the cluster, use quorate join instead: with outdated nodes or keys this one would found a second cluster.")
	}
	return nil
}

// offerCIB writes cib.xml without a digest, which makes the daemon offer it to the
// cluster. Another cib.xml is kept beside it.
func (r *restore) offerCIB() error {
	path, text := r.crmFile(cibName), cib.Print(r.root)
	if r.dryRun {
		r.say("restore  %s", path)
		return nil
	}
	if _, err := os.Stat(path); err == nil && !holds(path, text) {
		aside := path + time.Now().UTC().Format(".before-restore-20060102T150405.000")
		if err := os.Rename(path, aside); err != nil {
			return err
		}
		r.say("keep     the present cib.xml as %s", aside)
	}
	if err := os.Remove(path + cib.SigSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return r.put(path, text)
}
