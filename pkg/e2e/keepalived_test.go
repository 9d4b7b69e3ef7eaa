package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lab"
)

// TestBesideKeepalived measures Debian's keepalived and Quorate in turn, on the same
// network and with equal timers: a heartbeat each second, and a node dead after three. It
// logs the longest gap in a client's pings, and how long two nodes had the address.
func TestBesideKeepalived(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/keepalived"); err != nil || os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: a measurement of some minutes; it needs QUORATE_LONG=1 and keepalived")
	}
	const rounds, shortHold = 5, "carrier-hold=50ms"
	for _, fault := range []string{"crash", "cable pull", "dead port", "heartbeat switch lost", "two of three down", "failback", "planned move"} {
		outages, doubles := map[string][]time.Duration{}, map[string][]time.Duration{}
		for round := range rounds {
			products := []string{"keepalived", "quorate"}
			if fault == "cable pull" {
				products = append(products, "quorate "+shortHold)
			}
			for _, product := range products {
				t.Run(fault+"/"+product, func(t *testing.T) {
					g := newLVSLab(t)
					if product == "keepalived" {
						g.startKeepalived(fault == "failback")
					} else {
						g.startQuorate()
					}
					if product != "keepalived" {
						g.quorate("lvs set web --without-quorum serve", 0, "")
					}
					if product != "keepalived" && fault == "failback" {
						g.quorate("resource set web --prefer n1", 0, "")
					}
					if strings.HasSuffix(product, shortHold) {
						g.quorate("resource set web --meta "+shortHold, 0, "")
					}
					outage, double := g.measureFault(fault, product == "keepalived", time.Duration(round)*time.Second/rounds)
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
			t.Logf("%s, %s: outage %v, two owners %v (load %.4s)", fault, product, list, doubles[product], load)
		}
	}
}

func (g *guideLab) startQuorate() {
	for _, name := range g.names {
		g.write(name, "/etc/ha.d/ha.cf", "node n1 n2 n3\nucast eth2 10.0.1.1\nucast eth2 10.0.1.2\nucast eth2 10.0.1.3\nkeepalive 1\ndeadtime 3\ninitdead 6\ncrm yes\n", 0o600)
		g.write(name, "/etc/ha.d/authkeys", authkeys, 0o600)
	}
	g.form()
	g.quorate("fence disable", 0, "")
	g.quorate("lvs add web 192.0.2.10:80 --real 10.0.0.11 --real 10.0.0.12", 0, "")
}

// startKeepalived uses high priorities, which make VRRP's skew time short, and sends its
// advertisements on the clients' network, where it notices most.
func (g *guideLab) startKeepalived(preempt bool) {
	const conf = "vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\npriority %d\nadvert_int 1\n%s\nvirtual_ipaddress {\n192.0.2.10/24\n}\n}\n"
	for i, name := range g.names {
		g.write(name, "/var/lib/keepalived.conf", fmt.Sprintf(conf, 250-20*i, map[bool]string{false: "nopreempt"}[preempt]), 0o644)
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
