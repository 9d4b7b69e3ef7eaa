package readiness

import (
	"bytes"
	"cmp"
	"context"
	"errors"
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
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/arp"
	"github.com/quorate/quorate/pkg/sys/echo"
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
		c.checkRoute()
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

// scopedAwayFrom reports whether the address is link-local on another interface than l, so
// that the same number on l is not this resource's.
func (r *resource) scopedAwayFrom(l *link) bool {
	key, _ := agents.AddressKey(r.op.Class, r.op.Provider, r.op.Type, r.op.Params)
	return key.Zone() != "" && key.Zone() != l.Name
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
		owners, _ := r.host.owners(ctx, l, ips, func(ip netip.Addr) bool { return ids[ip] != "" }) // nothing is said to be free
		afterwards := sync.OnceValues(readHost)                                                    // an address may have moved while this node stood still
		for ip, owner := range owners {
			if now, err := afterwards(); err == nil {
				if holder, _ := now.holder(ip); holder == nil {
					continue
				}
			}
			out[ids[ip]] = finding.List{finding.AddressTaken.New(ids[ip], ip.String(), l.Name, owner.String())}
		}
	}
	return out
}

// owners returns the other machines that answer ARP for some addresses.
func (h *host) owners(ctx context.Context, l *link, ips []netip.Addr, floating func(netip.Addr) bool) (map[netip.Addr]net.HardwareAddr, error) {
	out := map[netip.Addr]net.HardwareAddr{}
	if len(l.HardwareAddr) != 6 || l.silent {
		return out, nil
	}
	// A network that answers for every address, as in clouds, answers for the node's own too.
	var own []netip.Addr
	if i := slices.IndexFunc(l.addresses, func(p netip.Prefix) bool { return p.Addr().Is4() && !floating(p.Addr()) }); i >= 0 {
		own = append(own, l.addresses[i].Addr())
	}
	for burst := range slices.Chunk(ips, probeBurst) {
		answers, err := arp.Owners(ctx, &l.Interface, slices.Concat(own, burst), answerWait)
		if err != nil {
			return out, err
		}
		for _, ip := range burst {
			owner := answers[ip]
			if owner != nil && (own == nil || !bytes.Equal(owner, answers[own[0]])) && !h.has(owner) {
				out[ip] = owner
			}
		}
	}
	return out, nil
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
	answers, _ := arp.Owners(ctx, &l.Interface, own[:min(len(own), probeBurst)], answerWait)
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
	answers, _ := arp.Owners(ctx, &l.Interface, beside, answerWait)
	return len(slices.DeleteFunc(beside, func(x netip.Addr) bool { return !bytes.Equal(answers[x], mac) })) > 1
}

// TakenAddresses returns an objection for each floating address that a change brings and that
// some machine in a network of this node has already. An unmanaged resource may adopt an address.
// unchecked is as with [AddressesInUse].
func TakenAddresses(ctx context.Context, live, want *cib.Element) (objections, unchecked []string) {
	used, unchecked := AddressesInUse(ctx, live, want)
	for _, use := range used {
		objections = append(objections, use+"; a floating address must be free (is it mistyped, or does keepalived still run?)")
	}
	return objections, unchecked
}

// AddressesInUse says of each address that [TakenAddresses] objects to how it was found, and of
// each that could not be probed why not. live may be nil.
func AddressesInUse(ctx context.Context, live, want *cib.Element) (used, unchecked []string) {
	after := floatingAddresses(want)
	if len(after) == 0 {
		return nil, nil
	}
	h, hostErr := readHost()
	before := floatingAddresses(live)
	var wg sync.WaitGroup
	var mu sync.Mutex
	for ip, f := range after {
		if _, old := before[ip]; old || !f.managed {
			continue
		}
		wg.Go(func() {
			how, err := "", hostErr
			if err == nil {
				how, err = h.inUse(ctx, ip, f.nic)
			}
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				unchecked = append(unchecked, fmt.Sprintf("whether %s is free was not checked: %v", ip, err))
			} else if how != "" {
				used = append(used, ip.String()+" "+how)
			}
		})
	}
	wg.Wait()
	slices.Sort(used)
	slices.Sort(unchecked)
	return used, unchecked
}

// inUse says how an address shows that it is in use, or "". It fails if no probe could be sent.
func (h *host) inUse(ctx context.Context, ip netip.Addr, nic string) (how string, _ error) {
	l := cmp.Or(h.toward(ip, ""), h.toward(ip, nic))
	switch {
	case l == nil:
		return "", errors.New("this node has no interface in its network")
	case l.Flags&net.FlagUp == 0 || l.Flags&net.FlagRunning == 0 && !l.silent:
		return "", fmt.Errorf("the interface %s is down or has no carrier", l.Name)
	}
	// A real server of direct routing would answer its own ping, and one to another network would leave by a router.
	pings := (ip.Zone() != "" || h.toward(ip, "") != nil) && !slices.ContainsFunc(h.links, func(x *link) bool {
		return x.silent && slices.ContainsFunc(x.addresses, func(p netip.Prefix) bool { return p.Addr() == ip })
	})
	pinged := make(chan error, 1)
	if pings {
		go func() { pinged <- echo.Ask(ctx, ip.String(), 1, answerWait) }()
	} else {
		pinged <- fmt.Errorf("neither ARP nor a ping can ask for it on %s", l.Name)
	}
	var owners map[netip.Addr]net.HardwareAddr
	var err error
	byARP := ip.Is4() && len(l.HardwareAddr) == 6 && !l.silent
	if byARP { // a firewall may drop the ping, but hardly ARP
		owners, err = h.owners(ctx, l, []netip.Addr{ip}, func(x netip.Addr) bool { return x == ip })
	}
	switch pingErr := <-pinged; {
	case pingErr == nil:
		return "answers a ping already", nil
	case owners[ip] != nil:
		return fmt.Sprintf("belongs to the machine %s on %s already", owners[ip], l.Name), nil
	case !byARP && !errors.Is(pingErr, os.ErrDeadlineExceeded):
		err = pingErr
	}
	if errors.Is(err, os.ErrPermission) {
		return "", errors.New("this account may not send the probe; root may")
	}
	return "", cmp.Or(err, ctx.Err())
}

// floating is how a floating address is configured.
type floating struct {
	managed bool
	nic     string
}

// floatingAddresses returns the addresses of a document.
func floatingAddresses(root *cib.Element) map[netip.Addr]floating {
	out := map[netip.Addr]floating{}
	if root == nil {
		return out
	}
	res, err := pengine.Schedule(cib.WithoutStatus(root), time.Now(), pengine.Options{StatusOnly: true})
	if err != nil {
		return out
	}
	for _, instances := range health.Primitives(res) {
		r := instances[0]
		if ip, ok := agents.AddressKey(r.Class(), r.Provider(), r.Type(), r.Params(pengine.Node{})); ok {
			out[ip] = floating{r.Managed() && !res.Maintenance(), agents.InterfaceOf(r.Params(pengine.Node{}))}
		}
	}
	return out
}
