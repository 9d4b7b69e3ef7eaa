package readiness

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/arp"
)

const (
	// reachAttempts is how often a round asks for an address that does not answer.
	reachAttempts = 3
	// reachLimit bounds the asking on one interface, where hundreds of addresses may be silent.
	reachLimit = 3 * time.Second
)

// otherHolder returns the other node on which an address is well, if it has the same parameters there.
func (r *resource) otherHolder(x pengine.Resource) string {
	nodes := x.Running()
	if !r.alone || r.here || len(nodes) != 1 || x.Failed() || x.Pending().OK() {
		return ""
	}
	n := nodes[0]
	params := x.Params(n)
	ip, _ := agents.AddressOf(x.Class(), x.Provider(), x.Type(), params)
	if !n.Online() || n.Unclean() || n.Maintenance() || ip != r.address || agents.InterfaceOf(params) != agents.InterfaceOf(r.op.Params) {
		return ""
	}
	return n.Name()
}

// shouldHear reports whether an address that is set on another node must answer ARP on this interface.
// One that has only addresses of other networks may be at another site, to which the address gets routed.
func (l *link) shouldHear(ip netip.Addr) bool {
	if l == nil || !ip.Is4() || l.silent || len(l.HardwareAddr) != 6 || l.Flags&net.FlagRunning == 0 {
		return false
	}
	return !slices.ContainsFunc(l.addresses, func(p netip.Prefix) bool { return p.Addr().Is4() }) ||
		slices.ContainsFunc(l.addresses, func(p netip.Prefix) bool { return !p.IsSingleIP() && p.Contains(ip) })
}

// unanswered adds to the results the addresses of other nodes that do not answer where this node would set them.
func (r *round) unanswered(ctx context.Context, checked []*check, results []Checked) {
	ask, index := map[*link][]netip.Addr{}, map[netip.Addr]int{}
	for i, c := range checked {
		if r.Offline || c.activeOn == "" || c.here || len(results[i].Obstacles)+len(results[i].Unchecked) > 0 {
			continue
		}
		if _, twice := index[c.address]; twice {
			continue
		}
		if l := r.host.toward(c.address, agents.InterfaceOf(c.op.Params)); l.shouldHear(c.address) {
			ask[l], index[c.address] = append(ask[l], c.address), i
		}
	}
	for l, ips := range ask {
		for _, ip := range l.unheard(ctx, ips) {
			i := index[ip]
			checked[i].noteSilence(l)
			results[i] = checked[i].Checked
		}
	}
}

// noteSilence makes an obstacle of a silence that outlasts a move of the address, or the loss of its node.
func (c *check) noteSilence(l *link) {
	switch {
	case c.waits("the network of "+l.Name, c.firstAbsent((*resource).opaque)):
	case c.lasts("no ARP answer"):
		c.fault(finding.NoNetwork, "check the VLAN and the switch ports of both nodes; if all standbys report this, begin with "+c.activeOn,
			"it gets no ARP answer on %s for %s, which is active on %s. Either %s is cut off from that network, or %[3]s is; in that case %[4]s may be fit, and the address is unreachable now",
			l.Name, c.address, c.activeOn, c.Node)
		c.Obstacles[len(c.Obstacles)-1].Starts = true
	default:
		c.unknown(finding.NotCheckable, "%s is active on %s, but has just failed to answer ARP on %s", c.address, c.activeOn, l.Name)
	}
}

// unheard returns the addresses for which nobody answers in several attempts. Those that could not be asked for are left out.
func (l *link) unheard(ctx context.Context, ips []netip.Addr) (out []netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, reachLimit)
	defer cancel()
	for burst := range slices.Chunk(slices.Clone(ips), probeBurst) {
		for try := 0; try < reachAttempts && len(burst) > 0; try++ {
			answers, err := arp.Owners(ctx, &l.Interface, burst, answerWait)
			if err != nil {
				return out
			}
			burst = slices.DeleteFunc(burst, func(ip netip.Addr) bool { return answers[ip] != nil })
		}
		out = append(out, burst...)
	}
	return out
}
