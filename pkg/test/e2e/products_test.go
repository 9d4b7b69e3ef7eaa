package e2e

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"
)

// timers are settings under which keepalived and the others give a node up after about the same time.
type timers struct{ advert, keepalive, deadtime time.Duration }

var (
	// defaultTimers leave each product's own; advert is keepalived's.
	defaultTimers = timers{advert: time.Second}
	usualTimers   = timers{time.Second, time.Second, 3 * time.Second}
	shortTimers   = timers{100 * time.Millisecond, 60 * time.Millisecond, 300 * time.Millisecond}
	// shortestTimers are the least that keepalived and Quorate accept.
	shortestTimers = timers{10 * time.Millisecond, 5 * time.Millisecond, 25 * time.Millisecond}
)

func (set timers) String() string {
	if set == defaultTimers {
		return "defaults"
	}
	return set.deadtime.String()
}

func needPeers(t *testing.T) {
	t.Helper()
	if _, err := os.Stat("/usr/sbin/keepalived"); err != nil || os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: a measurement of many minutes; it needs QUORATE_LONG=1 and keepalived")
	}
}

// product is a way to keep an address on one of three nodes.
type product struct {
	name  string
	set   timers
	ours  bool
	start func(*testing.T) *site
}

// site is a running cluster of some product.
type site struct {
	*cluster
	address netip.Addr
	client  string
	// launch starts the product on a node that has booted.
	launch func(name string)
	// awaitLoss waits until the others have got over the crash of a node.
	awaitLoss func(name string)
}

func (g *guideLab) site() *site {
	return &site{cluster: g.cluster, address: virtualAddress, client: "client", launch: func(name string) { g.start(name) },
		awaitLoss: func(name string) { g.formed(g.other(name), g.other(name, g.other(name))) }}
}

// quorateWith has the address on the DC, whose loss is the worst case.
func quorateWith(set timers) product {
	return product{"Quorate, " + set.String(), set, true, func(t *testing.T) *site {
		g := newLVSLab(t)
		g.formWith(set)
		dc := g.dc(g.names...)
		g.quorate("resource add web IPaddr2 ip=192.0.2.10 --prefer "+dc, 0, "")
		g.owned(virtualAddress, dc)
		return g.site()
	}}
}

// directorFor is Quorate with a virtual service, which like keepalived's address needs no quorum.
func directorFor(failback bool) product {
	return product{"Quorate", defaultTimers, true, func(t *testing.T) *site {
		g := newLVSLab(t)
		g.startDirectors(defaultTimers)
		g.quorate("lvs set web --without-quorum serve", 0, "")
		if failback {
			g.quorate("resource set web --prefer n1", 0, "")
		}
		return g.site()
	}}
}

func (g *guideLab) formWith(set timers) {
	conf, key := fmt.Sprintf("node n1 n2 n3\nucast eth2 10.0.1.1\nucast eth2 10.0.1.2\nucast eth2 10.0.1.3\nkeepalive %dms\ndeadtime %dms\ninitdead 6\ncrm yes\n",
		set.keepalive.Milliseconds(), set.deadtime.Milliseconds()), authkeys
	if set == defaultTimers {
		g.ok("n1", "quorate", "init", "-i", "eth2", "n1=10.0.1.1", "n2=10.0.1.2", "n3=10.0.1.3")
		conf, key = g.ok("n1", "cat", "/etc/ha.d/ha.cf"), g.ok("n1", "cat", "/etc/ha.d/authkeys")
	}
	for _, name := range g.names {
		g.write(name, "/etc/ha.d/ha.cf", conf, 0o600)
		g.write(name, "/etc/ha.d/authkeys", key, 0o600)
	}
	g.form()
	g.quorate("fence disable", 0, "")
}

func (g *guideLab) startQuorate() { g.startDirectors(usualTimers) }

func (g *guideLab) startDirectors(set timers) {
	g.formWith(set)
	g.quorate("lvs add web 192.0.2.10:80 --real 10.0.0.11 --real 10.0.0.12", 0, "")
}

func keepalivedWith(set timers) product { return keepalivedFor(set, false) }

// keepalivedFor uses high priorities, which make VRRP's skew time short, and sends its
// advertisements on the clients' network, where it notices most. Like Quorate it runs in the real-time class.
func keepalivedFor(set timers, failback bool) product {
	const conf = "global_defs {\nvrrp_version 3\nvrrp_rt_priority 1\n}\n" +
		"vrrp_instance web {\ninterface eth0\nvirtual_router_id 1\npriority %d\nadvert_int %g\n%s\nvirtual_ipaddress {\n192.0.2.10/24\n}\n}\n"
	return product{"keepalived, " + set.String(), set, false, func(t *testing.T) *site {
		s := newLVSLab(t).site()
		s.awaitLoss = func(string) {}
		s.launch = func(name string) {
			p, err := s.nodes[name].Start("/usr/sbin/keepalived", "--vrrp", "--dont-fork", "--log-console", "--no-syslog", "-f", "/var/lib/keepalived.conf")
			must(t, err)
			s.daemons[name] = p
		}
		for i, name := range s.names {
			s.write(name, "/var/lib/keepalived.conf", fmt.Sprintf(conf, 250-20*i, set.advert.Seconds(), map[bool]string{false: "nopreempt"}[failback]), 0o644)
			s.launch(name)
		}
		return s
	}}
}

// pacemakerWith has the address on the DC. To its advantage, it has no monitor, and udpu encrypts nothing.
func pacemakerWith(set timers, transport string) product {
	return product{fmt.Sprintf("Pacemaker over %s, %v", transport, set), set, false, func(t *testing.T) *site {
		c := &contender{newPacemakerLab(t), "/usr/sbin"}
		if set != defaultTimers {
			c.setToken(set.deadtime)
		}
		if transport == "udpu" {
			c.editCorosync("/^crypto_/d; /^cluster_name/a transport: udpu")
		}
		c.slow = 15
		c.startPacemaker()
		c.do("crm_attribute", "-n", "stonith-enabled", "-v", "false")
		dc := strings.TrimSpace(c.do("crmadmin", "-Dq"))
		c.do("cibadmin", "-C", "-o", "resources", "-X", floatingPrimitive())
		c.prefer(dc)
		c.owned(floating, dc)
		return &site{cluster: c.cluster, address: floating, client: "litrout71"}
	}}
}
