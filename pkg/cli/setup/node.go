package setup

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/rollout"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// cluster is the running cluster, for one command.
type cluster struct {
	rollout.Cluster
	dryRun bool
}

func newCluster(env *cli.Env) *cluster { return &cluster{Cluster: rollout.Cluster{Env: env}} }

const forcePair = "go on even if that leaves services on two nodes with neither arbiter nor fencing"

// NewNodeAdd returns "quorate node add".
func NewNodeAdd(env *cli.Env) *cobra.Command {
	c := newCluster(env)
	var arbiter bool
	cmd := &cobra.Command{
		Use:   "add NAME[=ADDRESS[,ADDRESS...]]",
		Short: "add a node to the running cluster, or take a removed one back",
		Long: `add gives a node a vote, updates ha.cf everywhere, and prints the quorate join
command to run on the new machine. Resources keep running. NAME is what uname -n
prints there. Give one address for each ucast network, unless NAME resolves to it.

It can be repeated: to finish after an interruption, or to get the join command
for a reinstalled machine.`,
		Example: `  quorate node add carol=10.0.0.3
  quorate node add --arbiter witness=10.0.0.9`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return c.add(cmd.Context(), args[0], arbiter) },
	}
	cmd.Flags().BoolVar(&arbiter, "arbiter", false, "the node votes and runs no resources")
	cmd.Flags().BoolVarP(&c.dryRun, "dry-run", "n", false, "check, and change nothing")
	cmd.Flags().BoolVar(&c.Force, "force", false, forcePair)
	return cmd
}

func (c *cluster) add(ctx context.Context, arg string, arbiter bool) error {
	local, conf, err := c.open(ctx)
	if err != nil {
		return err
	}
	name, given, _ := strings.Cut(strings.ToLower(arg), "=")
	addresses, err := c.addressesOf(ctx, conf, name, given)
	if err != nil {
		return exitcode.Errorf(exitcode.Usage, "%w", err)
	}
	change := adminapi.Change{Voters: c.Voters()}
	v, votes := change.Voters[name]
	if !votes {
		v = agree.Voter{Weight: agree.DefaultWeight, Arbiter: arbiter || conf.HasArbiter(name)}
		change.Voters[name] = v
	} else if arbiter && !v.Arbiter {
		return exitcode.Errorf(exitcode.Usage, "%s is a full node; remove it before you add it as an arbiter", name)
	}
	if len(addresses) > 0 {
		change.Links = ucastLinks(addresses)
		// A node that is down may have missed the links of earlier changes too.
		if earlier := c.Edition()[adminapi.PartLinks].Change.Links; earlier != nil {
			change.Links.Add = slices.Concat(earlier.Add, change.Links.Add)
		}
	}
	if err := c.change(ctx, rollout.Plan{Title: "Add " + name, Change: change}); err != nil || c.dryRun {
		return err
	}
	if c.Status.View.Has(name) {
		c.Say("%s is a member.", name)
		return nil
	}
	// In many set-ups each ha.cf has the addresses of the other nodes only.
	for _, h := range c.Hosts {
		addresses = append(addresses, adminapi.Addresses(&hacf.Config{Media: adminapi.UDPLinks(h.Lines)})...)
	}
	token, err := laterToken(local.ConfigDir, conf, ucastLinks(addresses))
	if err != nil {
		return err
	}
	start := "systemctl enable --now quorate (without systemd: quorate run)"
	if v.Arbiter {
		start = "systemctl enable --now quorate-arbiter (without systemd: quorate arbiter)"
	}
	c.Say("\nRun this on %s. The token contains the cluster key, so keep it private:\n\n  quorate join %s\n\nThen start it: %s.", name, token, start)
	return nil
}

// open waits for quorum, asks the voters, and reads this node's ha.cf.
func (c *cluster) open(ctx context.Context) (local *adminapi.Reply, conf *hacf.Config, err error) {
	if err := c.NeedQuorum(ctx); err != nil {
		return nil, nil, err
	}
	if local, err = c.Call(ctx, "", adminapi.Request{Action: adminapi.Inspect}); err != nil {
		return nil, nil, err
	}
	if conf, _, err = hacf.Load(filepath.Join(local.ConfigDir, "ha.cf"), c.Status.Node, hacf.Options{}); err != nil {
		return nil, nil, exitcode.Errorf(exitcode.Config, "%w", err)
	}
	return local, conf, c.Survey(ctx)
}

// change checks a change of the voters and, unless this is a dry run, makes it.
func (c *cluster) change(ctx context.Context, p rollout.Plan) error {
	if err := c.Check(ctx, p); err != nil {
		return err
	}
	if c.dryRun {
		c.Say("The voters would be: %s. Nothing was changed.", p.Voters.Sentence())
		return nil
	}
	if err := c.Carry(ctx, p); err != nil {
		return err
	}
	c.Say("The voters are: %s.", c.Voters().Sentence())
	if len(c.Voters()) == 2 {
		fmt.Fprintln(c.Env.Stderr, pairWarning)
	}
	return nil
}

func ucastLinks(addresses []string) *adminapi.Links {
	links := new(adminapi.Links)
	for _, a := range addresses {
		links.Add = append(links.Add, hacf.Medium{Kind: hacf.Ucast, Address: a})
	}
	return links
}

// addressesOf returns the ucast addresses to add for a node.
func (c *cluster) addressesOf(ctx context.Context, conf *hacf.Config, name, given string) (out []string, err error) {
	ucast := adminapi.Addresses(conf)
	_, known := c.Elector(name)
	switch {
	case len(ucast) == 0, given == "" && (known || conf.HasNode(name) || conf.HasArbiter(name)):
		return nil, nil
	case given != "":
		for host := range strings.SplitSeq(given, ",") {
			a, err := rollout.Resolve(ctx, host)
			if err != nil {
				return nil, err
			}
			if _, own := interfaceOf(a); own && name != c.Status.Node {
				return nil, fmt.Errorf("%s is an address of this node, not of %s", a, name)
			}
			out = append(out, a.String())
		}
		return out, nil
	}
	a, err := rollout.Resolve(ctx, name)
	if err != nil {
		return nil, err
	}
	iface, _ := interfaceOf(a)
	if !slices.Contains(ucast, a.String()) && !slices.ContainsFunc(conf.Media, func(m hacf.Medium) bool { return m.Kind == hacf.Ucast && m.Iface == iface }) {
		return nil, fmt.Errorf("%s resolves to %s, which is not on a heartbeat network (%s); write %s=ADDRESS", name, a, strings.Join(ucast, ", "), name)
	}
	return []string{a.String()}, nil
}

// laterToken returns a token with this node's files as they are now, and with further links.
func laterToken(dir string, conf *hacf.Config, links *adminapi.Links) (string, error) {
	p := &Plan{copied: map[string][]byte{}}
	for _, name := range copiedFiles {
		if name == "haresources" && conf.CRM.Enabled() {
			continue
		}
		b, err := bounded.ReadFile(filepath.Join(dir, name), bounded.Config)
		if err != nil {
			return "", err
		}
		p.copied[name] = b
	}
	text, err := adminapi.Host{}.Rewrite(string(p.copied["ha.cf"]), adminapi.Change{Links: links})
	p.copied["ha.cf"] = []byte(text)
	return p.Token(), err
}

// NewNodeRemove returns "quorate node remove".
func NewNodeRemove(env *cli.Env) *cobra.Command {
	c := newCluster(env)
	cmd := &cobra.Command{
		Use:   "remove NAME...",
		Short: "remove stopped or dead nodes from the running cluster",
		Long: `remove takes away the votes of nodes that are not running, deletes them from the
configuration, and updates ha.cf everywhere. Resources keep running.

Their ucast lines stay: through them a removed node that starts again is told to
run nothing.`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return c.remove(cmd.Context(), lowered(args)) },
	}
	cmd.Flags().BoolVarP(&c.dryRun, "dry-run", "n", false, "check, and change nothing")
	cmd.Flags().BoolVar(&c.Force, "force", false, forcePair)
	return cmd
}

func lowered(names []string) []string {
	return strings.Fields(strings.ToLower(strings.ReplaceAll(strings.Join(names, " "), ",", " ")))
}

func (c *cluster) remove(ctx context.Context, names []string) error {
	_, conf, err := c.open(ctx)
	if err != nil {
		return err
	}
	root, err := c.Document(ctx)
	if err != nil {
		return err
	}
	voters := c.Voters()
	for _, name := range names {
		if _, known := c.Elector(name); !known && rollout.NodeEntry(root, name) == nil && !conf.HasNode(name) && !conf.HasArbiter(name) {
			return exitcode.Errorf(exitcode.NoHost, "there is no node %s; the voters are: %s", name, c.Voters().Sentence())
		}
		delete(voters, name)
	}
	return c.change(ctx, rollout.Plan{Title: "Remove " + strings.Join(names, ", "), Change: adminapi.Change{Voters: voters}, Remove: names})
}
