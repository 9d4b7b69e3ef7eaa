// Package rollout changes the voters, ha.cf and the key of a running cluster, for apply, node add, node remove
// and key rotate. It checks a change on all voters, changes the votes, and leaves the files to pkg/daemon/filesync.
package rollout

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
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Cluster is the running cluster, as the commands that change its members use it.
type Cluster struct {
	Env *cli.Env
	// Force goes on in spite of a hazard.
	Force bool
	// Status is the newest that Look has read.
	Status *client.Status
	// Reports are from the voters that have answered the last Survey, and Hosts their files and those of members with 0.3.0.
	Reports map[string]*adminapi.Report
	Hosts   []adminapi.Host
	// outdated are the running voters that cannot take a change.
	outdated []string
}

// Say prints a line.
func (c *Cluster) Say(format string, a ...any) { fmt.Fprintf(c.Env.Stdout, format+"\n", a...) }

// Look reads the status.
func (c *Cluster) Look(ctx context.Context) error {
	s, err := client.StatusAt(ctx, c.Env.RunDir)
	if err == nil {
		c.Status = s
	}
	return err
}

// Call is [adminapi.Call], with the node in its error.
func (c *Cluster) Call(ctx context.Context, node string, req adminapi.Request) (*adminapi.Reply, error) {
	r, err := adminapi.Call(ctx, c.Env.RunDir, node, req)
	if err != nil && node != "" {
		err = fmt.Errorf("%s: %w", node, err)
	}
	return r, err
}

// Do makes a request on a connection of its own, because the daemon restarts between them.
func (c *Cluster) Do(ctx context.Context, req client.Request) (*client.Response, error) {
	conn, err := client.Dial(c.Env.RunDir)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	req.RequestID = uuid.New().String()
	return conn.Do(ctx, &req)
}

// Document returns the CIB.
func (c *Cluster) Document(ctx context.Context) (*cib.Element, error) {
	resp, err := c.Do(ctx, client.Request{Verb: client.VerbCIB})
	if err != nil {
		return nil, err
	}
	return cib.Parse([]byte(resp.XML), "live CIB")
}

// Await waits for quorum and for a condition on the status.
func (c *Cluster) Await(ctx context.Context, what string, reached func() bool) error {
	said := false
	return adminapi.Retry(ctx, func() error {
		if err := c.Look(ctx); err != nil {
			return err
		}
		if v := c.Status.View; !said && !v.Quorum && v.Event != agree.EventNotPrimary {
			said = true
			c.Say("Waiting for quorum (%s).", v.Reason)
		}
		if !c.Status.View.Quorum || !reached() {
			return exitcode.Errorf(exitcode.Timeout, "timed out waiting for %s (%s)", what, c.Status.View.Reason)
		}
		return nil
	}, nil)
}

// NeedQuorum reads the status and refuses without quorum.
func (c *Cluster) NeedQuorum(ctx context.Context) error {
	if err := c.Look(ctx); err != nil {
		return err
	}
	if v := c.Status.View; !v.Quorum && v.Event != agree.EventNotPrimary {
		return exitcode.Errorf(exitcode.Quorum, "%s; start the other nodes, or if they are gone for good see: quorate recover --help", v.Reason)
	}
	return c.Await(ctx, "the membership to settle", func() bool { return true })
}

// Elector returns what the status says of a voter, or of a node that is heard.
func (c *Cluster) Elector(name string) (agree.Elector, bool) {
	if i := slices.IndexFunc(c.Status.Electorate, func(e agree.Elector) bool { return e.Name == name }); i >= 0 {
		return c.Status.Electorate[i], true
	}
	return agree.Elector{}, false
}

// Voters are those that the cluster has agreed on.
func (c *Cluster) Voters() agree.Voters { return hazard.Voters(c.Status.Electorate) }

// Running reports whether a node or arbiter is heard.
func (c *Cluster) Running(name string) bool {
	return slices.ContainsFunc(c.Status.Peers, func(p ccm.PeerStatus) bool { return p.Name == name && p.Status == "active" })
}

// changeVoter makes a change, and waits until this node has it.
func (c *Cluster) changeVoter(ctx context.Context, change agree.VoterChange) error {
	if err := adminapi.Retry(ctx, func() error {
		_, err := c.Do(ctx, client.Request{Verb: client.VerbVoter, Voter: &change})
		return err
	}, func(err error) bool { // a node that has just got its vote may be joining, so that there is no view for a moment
		return exitcode.Of(err) == exitcode.Timeout || exitcode.Of(err) == exitcode.Quorum && len(c.Voters()) > 1
	}); err != nil {
		return err
	}
	return c.Await(ctx, "the new list of voters", func() bool {
		_, votes := c.Voters()[change.Name]
		return votes != change.Remove
	})
}

// NodeEntry returns the <node> of a name, or nil.
func NodeEntry(root *cib.Element, name string) *cib.Element {
	for _, e := range root.Path("configuration", "nodes").All("node") {
		if strings.EqualFold(e.Get("uname"), name) {
			return e
		}
	}
	return nil
}

// DeleteEntry takes a node out of the configuration, if it is there.
func (c *Cluster) DeleteEntry(ctx context.Context, name, why string) error {
	root, err := c.Document(ctx)
	if err != nil {
		return err
	}
	entry := NodeEntry(root, name)
	if entry == nil {
		return nil
	}
	op := cib.Op{Verb: cib.VerbDelete, Scope: "nodes", XML: cib.New("node", "id", entry.ID()), Why: why}
	if _, err := c.Do(ctx, client.Request{Verb: client.VerbEdit, Edit: cib.EncodeOp(op)}); err != nil {
		return err
	}
	if len(entry.Children) > 0 {
		c.Say("The node attributes of %s were deleted; to see them: quorate cib show %s", name, cib.VersionOf(root).Configuration())
	}
	return nil
}
