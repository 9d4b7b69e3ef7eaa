package setup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"uuid"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// cluster is the running cluster, as the commands that change its members use it.
type cluster struct {
	env           *cli.Env
	dryRun, force bool
	// status is the newest that look has read.
	status *client.Status
}

func (c *cluster) say(format string, a ...any) { fmt.Fprintf(c.env.Stdout, format+"\n", a...) }

func (c *cluster) look(ctx context.Context) error {
	s, err := client.StatusAt(ctx, c.env.RunDir)
	if err == nil {
		c.status = s
	}
	return err
}

func (c *cluster) call(ctx context.Context, node string, req adminapi.Request) (*adminapi.Reply, error) {
	r, err := adminapi.Call(ctx, c.env.RunDir, node, req)
	if err != nil && node != "" {
		err = fmt.Errorf("%s: %w", node, err)
	}
	return r, err
}

func (c *cluster) do(ctx context.Context, req client.Request) (*client.Response, error) {
	conn, err := client.Dial(c.env.RunDir)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	req.RequestID = uuid.New().String()
	return conn.Do(ctx, &req)
}

func (c *cluster) document(ctx context.Context) (*cib.Element, error) {
	resp, err := c.do(ctx, client.Request{Verb: client.VerbCIB})
	if err != nil {
		return nil, err
	}
	return cib.Parse([]byte(resp.XML), "live CIB")
}

// await waits for quorum and for a condition on the status.
func (c *cluster) await(ctx context.Context, what string, reached func() bool) error {
	said := false
	return adminapi.Retry(ctx, func() error {
		if err := c.look(ctx); err != nil {
			return err
		}
		if v := c.status.View; !said && !v.Quorum && v.Event != agree.EventNotPrimary {
			said = true
			c.say("Waiting for quorum (%s).", v.Reason)
		}
		if !c.status.View.Quorum || !reached() {
			return exitcode.Errorf(exitcode.Timeout, "timed out waiting for %s (%s)", what, c.status.View.Reason)
		}
		return nil
	}, nil)
}

// needQuorum reads the status and refuses without quorum.
func (c *cluster) needQuorum(ctx context.Context) error {
	if err := c.look(ctx); err != nil {
		return err
	}
	if v := c.status.View; !v.Quorum && v.Event != agree.EventNotPrimary {
		return exitcode.Errorf(exitcode.Quorum, "%s; start the other nodes, or if they are gone for good see: quorate recover --help", v.Reason)
	}
	return c.await(ctx, "the membership to settle", func() bool { return true })
}

// elector returns what the status says of a voter, or of a node that is heard.
func (c *cluster) elector(name string) (agree.Elector, bool) {
	if i := slices.IndexFunc(c.status.Electorate, func(e agree.Elector) bool { return e.Name == name }); i >= 0 {
		return c.status.Electorate[i], true
	}
	return agree.Elector{}, false
}

func (c *cluster) voters() agree.Voters { return hazard.Voters(c.status.Electorate) }

// running reports whether a node or arbiter is heard.
func (c *cluster) running(name string) bool {
	return slices.ContainsFunc(c.status.Peers, func(p ccm.PeerStatus) bool { return p.Name == name && p.Status == "active" })
}

// changeVoter makes a change, and waits until this node has it.
func (c *cluster) changeVoter(ctx context.Context, change agree.VoterChange) error {
	if err := adminapi.Retry(ctx, func() error {
		_, err := c.do(ctx, client.Request{Verb: client.VerbVoter, Voter: &change})
		return err
	}, func(err error) bool { return exitcode.Of(err) == exitcode.Timeout }); err != nil {
		return err
	}
	return c.await(ctx, "the new list of voters", func() bool {
		_, votes := c.voters()[change.Name]
		return votes != change.Remove
	})
}

// editFiles sends an edit of ha.cf to every member, and returns those whose daemon
// has to restart for it.
func (c *cluster) editFiles(ctx context.Context, req adminapi.Request) (stale []string, err error) {
	req.Action = adminapi.EditHACF
	for _, m := range c.status.View.Members {
		r, err := c.call(ctx, m.Name, req)
		if err != nil {
			return nil, fmt.Errorf("ha.cf cannot be updated on %w", err)
		}
		if r.Stale {
			stale = append(stale, m.Name)
		}
	}
	return stale, nil
}

// updateFiles edits ha.cf on every member and restarts their daemons in place, one
// at a time. Where quorum rests on a broken tie it restarts none: that daemon would
// wait initdead for its peer and lose its resources meanwhile.
func (c *cluster) updateFiles(ctx context.Context, req adminapi.Request) error {
	stale, err := c.editFiles(ctx, req)
	if err != nil {
		return err
	}
	for _, node := range stale {
		if have, total := c.voters().Votes(c.running); 2*have <= total {
			c.say("%s: ha.cf updated. Once the other node has joined, run here: quorate reload", node)
			continue
		}
		if err := c.restart(ctx, node); err != nil {
			return fmt.Errorf("%w; repeat this command to finish", err)
		}
		c.say("%s: ha.cf updated and loaded", node)
	}
	return nil
}

// restart restarts a member's daemon in place and waits until it has a lease again.
func (c *cluster) restart(ctx context.Context, node string) error {
	call := func(ctx context.Context, req adminapi.Request) (*adminapi.Reply, error) {
		return c.call(ctx, node, req)
	}
	if err := adminapi.RestartMember(ctx, node, call); err != nil {
		return err
	}
	if err := c.await(ctx, node+" to rejoin", func() bool { return c.status.View.Has(node) }); err != nil {
		return err
	}
	runner.AwaitProbes(ctx, c.env.RunDir)
	return nil
}

// nodeEntry returns the <node> of a name, or nil.
func nodeEntry(root *cib.Element, name string) *cib.Element {
	for _, e := range root.Path("configuration", "nodes").All("node") {
		if strings.EqualFold(e.Get("uname"), name) {
			return e
		}
	}
	return nil
}

// deleteEntry takes a node out of the configuration, if it is there.
func (c *cluster) deleteEntry(ctx context.Context, name, why string) error {
	root, err := c.document(ctx)
	if err != nil {
		return err
	}
	entry := nodeEntry(root, name)
	if entry == nil {
		return nil
	}
	op := cib.Op{Verb: cib.VerbDelete, Scope: "nodes", XML: cib.New("node", "id", entry.ID()), Why: why}
	if _, err := c.do(ctx, client.Request{Verb: client.VerbEdit, Edit: cib.EncodeOp(op)}); err != nil {
		return err
	}
	if len(entry.Children) > 0 {
		c.say("The node attributes of %s were deleted; to see them: quorate cib show %s", name, cib.VersionOf(root).Configuration())
	}
	return nil
}
