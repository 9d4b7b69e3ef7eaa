package ccm

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/ccm/agree"
)

// ChangeVoter changes the electorate; it returns when a quorum of the old and
// of the new voters has it on disk. Only on the DC. No node outside the view
// may still hold a lease, so it can take a takeover time. Errors: those of
// [Cluster].Propose, and ErrVoters.
func (n *Node) ChangeVoter(ctx context.Context, requestID string, c agree.VoterChange) error {
	a, err := n.ask(ctx, func(token uint64) { n.m.ChangeVoter(n.clock(), token, requestID, c) })
	if err != nil {
		return fmt.Errorf("electorate, %s: %w: %w", c.Name, agree.ErrUnknown, err)
	}
	return a.err
}

// Recover removes voters that are gone for good, without a quorum; see
// [agree.Machine.Recover]. The outcome is on disk before the next view opens.
func (n *Node) Recover(gone []string, dryRun bool) error {
	ch := make(chan error, 1)
	n.inbox.put(func() { ch <- n.m.Recover(n.clock(), gone, dryRun) })
	select {
	case err := <-ch:
		return err
	case <-n.done:
		return ErrClosed
	}
}

// Stamp returns the last ballot whose state this node took over.
func (n *Node) Stamp() agree.Ballot {
	ch := make(chan agree.Ballot, 1)
	n.inbox.put(func() { ch <- n.m.Inspect().Stamped })
	select {
	case b := <-ch:
		return b
	case <-n.done:
		return agree.Ballot{}
	}
}

// Electorate lists the voters, and the nodes heard that are none.
func (n *Node) Electorate() []agree.Elector {
	ch := make(chan []agree.Elector, 1)
	n.inbox.put(func() { ch <- n.m.Electorate() })
	select {
	case e := <-ch:
		return e
	case <-n.done:
		return nil
	}
}

// Shun leaves a node that beats and does not do its part out of the view, for
// that long or until it restarts. Its lease runs out then.
func (n *Node) Shun(node string, d time.Duration) {
	n.inbox.put(func() { n.m.Shun(n.clock(), node, int64(d)) })
}

// RefuseOutdated is [agree.Machine.RefuseOutdated].
func (n *Node) RefuseOutdated(x Member) {
	n.inbox.put(func() { n.m.RefuseOutdated(n.clock(), agree.Member{Name: x.Name, Incarnation: x.Incarnation}) })
}

// accept tells the transport of a node that is not in ha.cf.
func (n *Node) accept(node string) {
	if t, ok := n.tr.(Accepter); ok {
		t.Accept(node)
		return
	}
	n.log.Warn(fmt.Sprintf("%s is a member now, but these links only carry the nodes of ha.cf: restart this node with %s in it", node, node))
}
