package readiness

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/echo"
	"github.com/quorate/quorate/pkg/internal/finding"
	"github.com/quorate/quorate/pkg/internal/health"
)

const (
	// answerWait is how long another machine on the link may take to answer.
	answerWait = 200 * time.Millisecond
	// probeBurst is how many ARP probes are sent at a time.
	probeBurst = 64
)

func (c *check) checkAddress(ctx context.Context) {
	l := c.host.toward(c.address, agents.InterfaceOf(c.op.Params))
	if l != nil && c.address.Is6() {
		setting := "net/ipv6/conf/" + l.Name + "/disable_ipv6"
		if value, _ := os.ReadFile("/proc/sys/" + setting); string(value) == "1\n" && !c.waits("the interface", c.firstAbsent((*resource).opaque)) {
			c.fault(finding.NoNetwork, "sysctl -w "+setting+"=0", "IPv6 is disabled on the interface %s for %s", l.Name, c.address)
			return
		}
	}
	if l != nil && l.Flags&net.FlagUp != 0 {
		c.validate(ctx)
		return
	}
	// An earlier address may bring the route, but no interface.
	if c.waits("the interface", c.firstAbsent(func(p *resource) bool {
		return p.opaque() || l == nil && p.address.IsValid() && agents.InterfaceOf(c.op.Params) == ""
	})) {
		return
	}
	switch {
	case l == nil:
		c.validate(ctx)
	case !strings.Contains(" "+c.noCarrier, " "+l.Name+":lost:"): // which the status names already
		c.fault(finding.NoNetwork, "ip link set "+l.Name+" up", "the interface %s for %s is down", l.Name, c.address)
	}
}

// contested finds the addresses of this node for which another machine answers too.
func (r *round) contested(ctx context.Context, checked []*check) map[string]finding.List {
	ids, ask := map[netip.Addr]string{}, map[*link][]netip.Addr{}
	for _, c := range checked {
		if !c.address.Is4() || !c.provides || !c.alone || r.Offline {
			continue
		}
		if l, _ := r.host.holder(c.address); l != nil {
			ids[c.address], ask[l] = c.id, append(ask[l], c.address)
		}
	}
	out := map[string]finding.List{}
	for l, ips := range ask {
		for ip, owner := range r.host.owners(ctx, l, ips, func(ip netip.Addr) bool { return ids[ip] != "" }) {
			out[ids[ip]] = finding.List{{Level: finding.Degraded, Code: finding.Problem, Cause: finding.AddressTaken, Object: ids[ip],
				Text:   fmt.Sprintf("another machine (%s) also answers for the address %s of %s on %s", owner, ip, ids[ip], l.Name),
				Remedy: "remove the address from that machine, or choose another; a real server of direct routing must not answer ARP for it"}}
		}
	}
	return out
}

// owners returns the other machines that answer ARP for some addresses. Without the right
// to ask, it returns none.
func (h *host) owners(ctx context.Context, l *link, ips []netip.Addr, floating func(netip.Addr) bool) map[netip.Addr]net.HardwareAddr {
	out := map[netip.Addr]net.HardwareAddr{}
	if len(l.HardwareAddr) != 6 || l.silent {
		return out
	}
	// A network that answers for every address, as in clouds, answers for the node's own too.
	var own []netip.Addr
	if i := slices.IndexFunc(l.addresses, func(p netip.Prefix) bool { return p.Addr().Is4() && !floating(p.Addr()) }); i >= 0 {
		own = append(own, l.addresses[i].Addr())
	}
	for burst := range slices.Chunk(ips, probeBurst) {
		answers, _ := echo.Owners(ctx, &l.Interface, slices.Concat(own, burst), answerWait)
		for _, ip := range burst {
			owner := answers[ip]
			if owner != nil && (own == nil || !bytes.Equal(owner, answers[own[0]])) && !h.has(owner) {
				out[ip] = owner
			}
		}
	}
	return out
}

// has reports whether a hardware address is one of this node's.
func (h *host) has(mac net.HardwareAddr) bool {
	return slices.ContainsFunc(h.links, func(x *link) bool { return bytes.Equal(x.HardwareAddr, mac) })
}

// Duplicates returns the other machines that answer ARP for this node's own IPv4 addresses on an
// interface. The floating addresses of root, which may be nil, are left to the rounds.
func Duplicates(ctx context.Context, name string, root *cib.Element) map[netip.Addr]net.HardwareAddr {
	h, err := readHost()
	if err != nil {
		return nil
	}
	l := h.toward(netip.Addr{}, name)
	if l == nil || l.silent || len(l.HardwareAddr) != 6 {
		return nil
	}
	floating, out := floatingAddresses(root), map[netip.Addr]net.HardwareAddr{}
	var own []netip.Addr
	for _, p := range l.addresses {
		if _, floats := floating[p.Addr()]; p.Addr().Is4() && !floats {
			own = append(own, p.Addr())
		}
	}
	if len(own) == 0 {
		return nil
	}
	answers, _ := echo.Owners(ctx, &l.Interface, own[:min(len(own), probeBurst)], answerWait)
	for ip, owner := range answers {
		if !h.has(owner) && !l.answersForAll(ctx, owner, ip) {
			out[ip] = owner
		}
	}
	return out
}

// answersForAll reports whether a machine answers for several addresses beside ip too, as the network of a cloud does.
func (l *link) answersForAll(ctx context.Context, mac net.HardwareAddr, ip netip.Addr) bool {
	var beside []netip.Addr
	for _, bits := range []byte{1, 2, 3} {
		b := ip.As4()
		b[3] ^= bits
		beside = append(beside, netip.AddrFrom4(b))
	}
	answers, _ := echo.Owners(ctx, &l.Interface, beside, answerWait)
	return len(slices.DeleteFunc(beside, func(x netip.Addr) bool { return !bytes.Equal(answers[x], mac) })) > 1
}

// TakenAddresses returns an objection for each floating address that a change brings and that
// some machine in a network of this node has already. An unmanaged resource may adopt an address.
func TakenAddresses(ctx context.Context, live, want *cib.Element) (out []string) {
	for _, use := range AddressesInUse(ctx, live, want) {
		out = append(out, use+"; a floating address must be free (is it mistyped, or does keepalived still run?)")
	}
	return out
}

// AddressesInUse says of each address that [TakenAddresses] objects to how it was found. live may be nil.
func AddressesInUse(ctx context.Context, live, want *cib.Element) (out []string) {
	after := floatingAddresses(want)
	if len(after) == 0 {
		return nil
	}
	h, err := readHost()
	if err != nil {
		return nil
	}
	before := floatingAddresses(live)
	var wg sync.WaitGroup
	var mu sync.Mutex
	for ip, managed := range after {
		if _, old := before[ip]; old || !managed {
			continue
		}
		wg.Go(func() {
			if how := h.inUse(ctx, ip); how != "" {
				mu.Lock()
				defer mu.Unlock()
				out = append(out, ip.String()+" "+how)
			}
		})
	}
	wg.Wait()
	slices.Sort(out)
	return out
}

// inUse says how an address shows that it is in use, or "".
func (h *host) inUse(ctx context.Context, ip netip.Addr) string {
	l := h.toward(ip, "")
	if l == nil {
		return ""
	}
	// A real server of direct routing would answer its own ping.
	hidden := slices.ContainsFunc(h.links, func(x *link) bool {
		return x.silent && slices.ContainsFunc(x.addresses, func(p netip.Prefix) bool { return p.Addr() == ip })
	})
	pinged := make(chan bool, 1)
	go func() { pinged <- !hidden && echo.Ask(ctx, ip.String(), 1, answerWait) == nil }()
	var owner net.HardwareAddr
	if ip.Is4() { // a firewall may drop the ping, but hardly ARP
		owner = h.owners(ctx, l, []netip.Addr{ip}, func(x netip.Addr) bool { return x == ip })[ip]
	}
	switch {
	case <-pinged:
		return "answers a ping already"
	case owner != nil:
		return fmt.Sprintf("belongs to the machine %s on %s already", owner, l.Name)
	}
	return ""
}

// floatingAddresses returns the addresses of a document, and whether the cluster manages each.
func floatingAddresses(root *cib.Element) map[netip.Addr]bool {
	out := map[netip.Addr]bool{}
	if root == nil {
		return out
	}
	res, err := pengine.Schedule(cib.WithoutStatus(root), time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return out
	}
	for _, instances := range health.Primitives(res) {
		r := instances[0]
		if ip, ok := agents.AddressOf(r.Class(), r.Provider(), r.Type(), r.Params(pengine.Node{})); ok {
			out[ip] = r.Managed() && !res.Maintenance()
		}
	}
	return out
}
