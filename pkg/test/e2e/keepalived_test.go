package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// timers are settings under which keepalived and Quorate give a node up after about the same time.
type timers struct{ advert, keepalive, deadtime time.Duration }

var (
	usualTimers = timers{time.Second, time.Second, 3 * time.Second}
	shortTimers = timers{100 * time.Millisecond, 60 * time.Millisecond, 300 * time.Millisecond}
	// shortestTimers are the least that each accepts.
	shortestTimers = timers{10 * time.Millisecond, 5 * time.Millisecond, 25 * time.Millisecond}
)

func needKeepalived(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/usr/sbin/keepalived"); err != nil || os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: a measurement of some minutes; it needs QUORATE_LONG=1 and keepalived")
	}
}

// TestBesideKeepalived measures Debian's keepalived and Quorate in turn, on the same
// network and with equal timers. It logs the longest gap in a client's pings, and how
// long two nodes had the address.
func TestBesideKeepalived(t *testing.T) {
	needKeepalived(t)
	for _, fault := range []string{"crash", "cable pull", "dead port", "heartbeat switch lost", "two of three down", "failback", "planned move"} {
		t.Run(fault, func(t *testing.T) { compareFault(t, fault, usualTimers, 5) })
	}
	// Shorter outages vary more in proportion.
	t.Run("short timers", func(t *testing.T) { compareFault(t, "crash", shortTimers, 9) })
	t.Run("shortest timers", func(t *testing.T) { compareFault(t, "crash", shortestTimers, 9) })
}

func compareFault(t *testing.T, fault string, set timers, rounds int) {
	const shortHold = "carrier-hold=50ms"
	products := []string{"keepalived", "quorate"}
	if fault == "cable pull" {
		products = append(products, "quorate "+shortHold)
	}
	outages, doubles := map[string][]time.Duration{}, map[string][]time.Duration{}
	for round := range rounds {
		for _, product := range products {
			t.Run(product, func(t *testing.T) {
				g := startProduct(t, product == "keepalived", set, fault == "failback")
				if strings.HasSuffix(product, shortHold) {
					g.quorate("resource set web --meta "+shortHold, 0, "")
				}
				outage, double := g.measureFault(fault, product == "keepalived", time.Duration(round)*set.advert/time.Duration(rounds))
				outages[product], doubles[product] = append(outages[product], outage), append(doubles[product], double)
				if product != "keepalived" && double > 0 {
					t.Errorf("two nodes had the address for %v", double)
				}
			})
		}
	}
	load, _ := os.ReadFile("/proc/loadavg")
	for product, list := range outages {
		slices.Sort(list)
		t.Logf("%s at deadtime %v, %s: outage %v, two owners %v (load %.4s)", fault, set.deadtime, product, list, doubles[product], load)
	}
}

// startProduct makes three directors that keep the virtual address. With the usual timers Quorate
// has a virtual service on it; otherwise it has the address alone, as keepalived has.
func startProduct(t *testing.T, keepalived bool, set timers, failback bool) *guideLab {
	g := newLVSLab(t)
	switch {
	case keepalived:
		g.startKeepalived(set.advert, failback)
	case set == usualTimers:
		g.startQuorate()
		g.quorate("lvs set web --without-quorum serve", 0, "")
	default:
		g.formWith(set)
		g.quorate("resource add web IPaddr ip=192.0.2.10", 0, "")
	}
	if !keepalived && failback {
		g.quorate("resource set web --prefer n1", 0, "")
	}
	return g
}

func (g *guideLab) formWith(set timers) {
	for _, name := range g.names {
		g.write(name, "/etc/ha.d/ha.cf", fmt.Sprintf("node n1 n2 n3\nucast eth2 10.0.1.1\nucast eth2 10.0.1.2\nucast eth2 10.0.1.3\nkeepalive %dms\ndeadtime %dms\ninitdead 6\ncrm yes\n",
			set.keepalive.Milliseconds(), set.deadtime.Milliseconds()), 0o600)
		g.write(name, "/etc/ha.d/authkeys", authkeys, 0o600)
	}
	g.form()
	g.quorate("fence disable", 0, "")
}

func (g *guideLab) startQuorate() {
	g.formWith(usualTimers)
	g.quorate("lvs add web 192.0.2.10:80 --real 10.0.0.11 --real 10.0.0.12", 0, "")
}

// startKeepalived uses high priorities, which make VRRP's skew time short, and sends its
// advertisements on the clients' network, where it notices most. Like Quorate it runs in the real-time class.
func (g *guideLab) startKeepalived(advert time.Duration, preempt bool) {
	const conf = "global_defs {\nvrrp_version 3\nvrrp_rt_priority 1\n}\n" +
		"vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\npriority %d\nadvert_int %g\n%s\nvirtual_ipaddress {\n192.0.2.10/24\n}\n}\n"
	for i, name := range g.names {
		g.write(name, "/var/lib/keepalived.conf", fmt.Sprintf(conf, 250-20*i, advert.Seconds(), map[bool]string{false: "nopreempt"}[preempt]), 0o644)
		g.runKeepalived(name)
	}
}

func (g *guideLab) runKeepalived(name string) {
	p, err := g.nodes[name].Start("/usr/sbin/keepalived", "--vrrp", "--dont-fork", "--log-console", "--no-syslog", "-f", "/var/lib/keepalived.conf")
	must(g.t, err)
	g.daemons[name] = p
}

// measureFault hits the owner of the address; phase spreads faults over the heartbeat interval.
func (g *guideLab) measureFault(fault string, keepalived bool, phase time.Duration) (outage, double time.Duration) {
	const resolution, rest, partitionTime = 2 * time.Millisecond, 4 * time.Second, 10 * time.Second
	crash := func(name string) {
		must(g.t, g.nodes[name].Crash())
		delete(g.daemons, name)
	}
	if fault == "failback" {
		g.owned(virtualAddress, "n1")
	}
	if first := g.ownedByOther(virtualAddress, ""); fault == "two of three down" || fault == "failback" {
		crash(first)
		g.ownedByOther(virtualAddress, first)
	}
	probe, err := g.nodes["client"].NewProbe(virtualAddress, resolution)
	must(g.t, err)
	defer probe.Stop()
	sampler := g.lab.NewSampler(virtualAddress, resolution)
	defer sampler.Stop()
	time.Sleep(rest + phase)
	owner, begin := g.ownedByOther(virtualAddress, ""), time.Now()
	switch fault {
	case "crash", "two of three down":
		crash(owner)
	case "cable pull":
		must(g.t, g.nodes[owner].Cut("eth0"))
	case "dead port":
		g.ok(owner, "nft", `add table netdev dead; add chain netdev dead in { type filter hook ingress device eth0 priority 0; policy drop; }`)
		must(g.t, g.nodes[owner].CutOneWay(lab.Outbound, "eth0"))
	case "planned move":
		g.signal(owner, syscall.SIGTERM)
		g.ended(owner)
	case "failback":
		if must(g.t, g.nodes["n1"].Boot()); keepalived {
			g.runKeepalived("n1")
		} else {
			g.start("n1")
		}
	case "heartbeat switch lost":
		for _, change := range []func(*lab.Node, ...string) error{(*lab.Node).Cut, (*lab.Node).Mend} {
			for _, name := range g.names {
				must(g.t, change(g.nodes[name], "eth2"))
			}
			time.Sleep(partitionTime / 2)
		}
		owner = ""
	}
	g.until("another owner", func() (bool, string) {
		return slices.ContainsFunc(sampler.Owners(), func(n string) bool { return n != owner }), ""
	})
	time.Sleep(time.Second) // a gap may follow the moment at which the new owner has the address
	end := time.Now()
	g.until("an answer", func() (bool, string) { return probe.LastReply().After(end), "" })
	from, to, _ := probe.Outage(begin, end)
	return to.Sub(from).Round(time.Millisecond), sampler.Double(begin, end).Round(time.Millisecond)
}
