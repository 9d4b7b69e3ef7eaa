package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// shutdown is a planned stop of the daemon.
func (d *daemon) shutdown() {
	d.asked = true
	if d.ctl == nil {
		d.keepVoting(&nodecore.LeavingArbiter{Self: ccm.Member{Name: d.n.name, Incarnation: d.inc}, Deadtime: d.n.timing.Deadtime, Since: d.now(), State: d.app.rep, Host: d})
		return
	}
	d.owner(d.node.Shutdown)
}

// keepVoting ends an arbiter when the nodes can do without it.
func (d *daemon) keepVoting(a *nodecore.LeavingArbiter) {
	d.n.daemonAfter(d, int64(nodecore.ArbiterPoll), func() {
		if d.ending {
			return
		}
		if needed, _ := a.Needed(d.now(), ccm.ViewOf(d.m.View())); needed {
			d.keepVoting(a)
		} else {
			d.Exit(false)
		}
	})
}

// electorate does what the administrator does with hb_addnode and hb_delnode.
func (s *sim) electorate(e *Step, n *node) bool {
	s.checks.excuse("", 0)
	switch e.Verb {
	case "votes":
		return !n.out && s.askVoter(agree.VoterChange{Name: n.name, Weight: int(e.Amount), Arbiter: n.arbiter}, nil)
	case "add":
		if !n.out {
			return false
		}
		return s.askVoter(agree.VoterChange{Name: n.name, Weight: agree.DefaultWeight, Arbiter: n.arbiter}, func(ok bool) {
			if ok && n.out {
				n.join()
			}
		})
	}
	if n.out || n.d == nil || n.d.ending || n.still || n.hung > s.now || s.present() < 3 {
		return false
	}
	n.absent = true
	n.d.shutdown()
	s.removeWhenGone(n, 0)
	return true
}

// removeWhenGone asks for the removal of a node that was stopped, again and
// again; in the end it is started again.
func (s *sim) removeWhenGone(n *node, tries int) {
	s.at(int64(s.timing.Deadtime), func() {
		switch {
		case s.quiet || n.out:
			return
		case tries > 20:
			n.absent = false
			n.boot()
			if n.d == nil {
				n.startDaemon()
			}
			return
		case n.d != nil || !s.askVoter(agree.VoterChange{Name: n.name, Remove: true}, func(ok bool) {
			if ok {
				n.out = true
				n.kill("was removed while it came back: the daemon is stopped")
			}
		}):
		}
		s.removeWhenGone(n, tries+1)
	})
}

// reconcile is what the administrator does about changes of the electorate whose
// outcome was not known: he looks, and starts what votes and stops what does not. He
// also edits the ha.cf that was forgotten when the voters changed, where it matters.
func (s *sim) reconcile() {
	var best agree.Inspection
	for _, n := range s.nodes {
		if n.d == nil {
			continue
		}
		if x := n.d.m.Inspect(); !x.Diverged && best.Stamped.Less(x.Stamped) {
			best = x
		}
	}
	if best.Stamped.IsZero() {
		return
	}
	for _, n := range s.nodes {
		_, votes := best.Voters[n.name]
		switch {
		case n == s.twin:
		case n.out && votes:
			n.out, n.gone = false, false
			n.list(best.Voters)
			s.tell(n, "votes, and is started")
			n.boot()
			if n.d == nil {
				n.startDaemon()
			}
		case !n.out && !votes:
			n.out = true
			n.kill("was removed: the daemon is stopped")
			for _, i := range n.instances() {
				if s.quiet && i.leftToOperator() { // the repair came before the operator knew of the removal
					i.set(false)
				}
			}
		case votes && n.stranded(best.Voters):
			n.list(best.Voters)
			n.kill("lost its disk, and its ha.cf names nobody who votes: it is started with the list of today")
			n.startDaemon()
		}
	}
}

// leftToOperator reports whether a service on a removed machine is one that the cluster has not
// started or believes to be off, so that only the operator can stop it.
func (i *instance) leftToOperator() bool { return i.stray || i.n.survivesALie(i.rsc) }

// stranded reports whether a node that lost its disk knows none of the voters of
// today: its ha.cf is older than the electorate, and it hears nobody.
func (n *node) stranded(v agree.Voters) bool {
	return n.d != nil && n.disk.st.Stamped.IsZero() && !slices.ContainsFunc(n.hacf, func(name string) bool {
		_, votes := v[name]
		return votes && name != n.name
	})
}

// join starts a node with an ha.cf that names the present voters.
func (n *node) join() {
	from := n.s.anyDaemon()
	if from == nil {
		return
	}
	if n.gone {
		n.disk.lose()
	}
	n.out, n.gone = false, false
	n.list(from.d.m.Inspect().Voters)
	n.s.tell(n, "is added: its ha.cf names %v", n.hacf)
	n.boot()
	if n.d == nil {
		n.startDaemon()
	}
}

// list writes an ha.cf that names these voters and this node.
func (n *node) list(v agree.Voters) {
	n.hacf, n.votes = v.Names(), map[string]int{}
	for name, x := range v {
		n.votes[name] = x.Weight
	}
	if !slices.Contains(n.hacf, n.name) {
		n.hacf = append(n.hacf, n.name)
	}
}

// askVoter asks a member for a change of the electorate.
func (s *sim) askVoter(c agree.VoterChange, done func(ok bool)) bool {
	n := s.anyDaemon()
	if n == nil || n.d.ctl == nil {
		return false
	}
	d := n.d
	d.editNo++
	id := fmt.Sprintf("voter-%s-%d-%d", n.name, d.inc, d.editNo)
	d.owner(func() {
		d.edits.EditWithin(d.now(), 30*time.Second+2*s.timing.Takeover, id, nodecore.EncodeVoter(c), func(code int, text string) {
			s.tell(n, "the change of the electorate, %s, ends with %d %s", c.Name, code, text)
			if done != nil {
				done(code == 0)
			}
		})
	})
	return true
}
