package sim

import (
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// responds reports whether a node has a daemon that takes commands.
func (n *node) responds() bool { return n.d != nil && !n.d.ending && !n.still && n.hung <= n.s.now }

// restartInPlace is "quorate restart" or, with another deadtime, "quorate reload". It
// reports whether the daemon accepts it.
func (n *node) restartInPlace(deadtime time.Duration) bool {
	if !n.responds() || n.arbiter || n.d.asked || len(n.d.x.core.InFlight()) > 0 || n.guard.stop-n.local() < int64(n.timing.Lease/2) {
		return false
	}
	if deadtime != 0 {
		timing, err := agree.NewTiming(agree.TimingOptions{Keepalive: deadtime / 5, Deadtime: deadtime, AddressDeadtime: n.s.sc.AddressDeadtime, Watchdog: n.s.sc.Watchdog})
		if err != nil {
			return false
		}
		n.timing = timing
	}
	n.kill("the daemon restarts in place")
	n.launch(true)
	return true
}

// confirmReplaced confirms the former machine of each node that has lost its disk and waits to join,
// where the passing of time is no evidence.
func (s *sim) confirmReplaced() {
	for _, n := range s.nodes {
		if !n.responds() || n.d.view.DC != n.name {
			continue
		}
		voters := n.d.m.Inspect().Voters
		for _, name := range n.d.view.Lost {
			x, recorded := s.byName[name], voters[name].Disk
			if x != nil && !x.out && recorded != "" && recorded != x.disk.id && (n.d.view.Apart || n.d.ctl.Unproven(name).Longest() >= exclusion.Unbounded) {
				var code int
				n.d.owner(func() {
					code, _ = nodecore.Confirm(n.d.ctl, n.d.now(), nodecore.Confirmation{Node: name, Client: "operator", Origin: n.name, Hearers: n.d.hearers(name)})
					s.logf(n, "the operator confirms the former %s: exit code %d", name, code)
				})
				if code == exitcode.Unsafe { // as the refusal advises
					s.applyNode(&Step{Verb: "stop", For: s.timing.Deadtime}, x)
				}
				break
			}
		}
	}
}

// hearers are the nodes that hear another, as far as this daemon knows.
func (d *daemon) hearers(name string) (by []string) {
	for _, p := range d.m.Peers() {
		if p.Name != name {
			continue
		}
		if by = p.HeardBy; p.Alive {
			by = append(by, d.n.name)
		}
	}
	return by
}

// maintain puts a node into maintenance, or ends that.
func (s *sim) maintain(n *node, on bool) bool {
	s.checks.excuse("", 0)
	return s.operator(s.anyDaemon(), maintenance(n, on))
}

func maintenance(n *node, on bool) cib.Op {
	return nodecore.NodeAttribute(n.idInCIB(), "", "maintenance", strconv.FormatBool(on), false)
}

// stopCluster stops all daemons at about the same time, and starts them after a pause.
func (s *sim) stopCluster(pause time.Duration) {
	for _, n := range s.nodes {
		s.at(n.r.below(int64(50*time.Millisecond)), func() {
			if !n.arbiter && !n.out && !s.quiet {
				s.applyNode(&Step{Verb: "stop", For: pause}, n)
			}
		})
	}
}

// eachPath calls f for every direction between two machines.
func (s *sim) eachPath(f func(from, to *node)) {
	for _, from := range s.nodes {
		for _, to := range s.nodes {
			f(from, to)
		}
	}
}

// clone boots a copy of a running node, with its name and its disk, for a time.
func (s *sim) clone(n *node, lasts time.Duration) bool {
	t := s.twin
	if t.up || !n.responds() || n.arbiter || !n.d.view.Quorum || len(n.d.view.Lost) > 0 {
		return false
	}
	t.name, t.hacf, t.votes, t.timing, t.newest, t.disk = n.name, n.hacf, n.votes, n.timing, n.newest, n.disk
	t.disk.n, t.up = t, true
	t.power++
	s.tell(t, "a copy of this machine boots")
	t.launch(false)
	s.at(s.before(lasts)-s.now, t.crash)
	return true
}

// addressed is the machine to which a daemon's messages for a name go.
func (d *daemon) addressed(name string) *node {
	s := d.n.s
	if t := s.twin; t != nil && t.d != nil && t.name == name &&
		slices.ContainsFunc(d.m.Peers(), func(p agree.PeerInfo) bool { return p.Incarnation == t.d.inc }) {
		return t
	}
	return s.byName[name]
}
