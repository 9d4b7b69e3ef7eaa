package e2e

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/test/lab"
)

// onlyOn waits until the address is on exactly these nodes.
func (c *cluster) onlyOn(addr netip.Addr, names ...string) {
	c.t.Helper()
	c.until(fmt.Sprintf("%s on %v", addr, names), func() (bool, string) {
		owners := c.lab.Sample(addr)
		return slices.Equal(owners, names), fmt.Sprint(owners)
	})
}

// TestDirectorsWithoutQuorum: a virtual service outlasts its heartbeat network and two of three directors.
func TestDirectorsWithoutQuorum(t *testing.T) {
	t.Parallel()
	g := newLVSLab(t)
	for _, name := range g.servers {
		g.ok(name, "sh", "-c", "uname -n >/var/www/html/index.html; ip route replace default via 10.0.0.254")
	}
	g.startQuorate()
	g.quorate("lvs set web --gateway 10.0.0.254 --without-quorum serve", 0, "")
	g.quorate("resource add db Dummy --with web", 65, "involves the service db")
	g.says("n1", []string{"quorate", "why", "web"}, "not guaranteed, as without-quorum=serve asks")
	g.answeredBy("web1", "web2")
	first := g.other(g.ownedByOther(virtualAddress, ""))
	g.quorate("resource set web --prefer "+first, 0, "")
	g.owned(virtualAddress, first)

	sampler := g.lab.NewSampler(virtualAddress, 2*time.Millisecond)
	for _, name := range g.names {
		must(t, g.nodes[name].Cut("eth2"))
	}
	for _, name := range g.names {
		g.says(name, []string{"crm_mon", "-1"}, "served without quorum")
		g.beats(name, 3)
	}
	g.says(first, []string{"quorate", "status"}, "DEGRADED", "it serves web, web-gateway all the same")
	g.answeredBy("web1", "web2")
	for _, name := range g.names {
		must(t, g.nodes[name].Mend("eth2"))
	}
	g.formed(g.names...)
	g.beats(first, 2)
	if sampler.Stop(); len(sampler.History()) != 1 {
		t.Errorf("the address did not stay on %s alone: %v", first, sampler.History())
	}

	// The side with quorum takes over, and the owner gives way.
	must(t, g.nodes[first].Cut("eth2"))
	second := g.ownedByOther(virtualAddress, first)
	g.logged(first, "another machine claims it")
	g.answeredBy("web1", "web2")

	// The first owner and the third node, both without quorum, agree on one successor.
	must(t, g.nodes[second].Crash())
	delete(g.daemons, second)
	third := g.ownedByOther(virtualAddress, second)
	g.answeredBy("web1", "web2")

	// The address of a hung daemon goes, and the last director takes it.
	g.signal(third, syscall.SIGSTOP)
	last := g.ownedByOther(virtualAddress, third)
	g.answeredBy("web1", "web2")
	g.logged(third, "it is killed")
	g.ended(third)

	// It starts director and address by itself after a reboot.
	must(t, g.nodes[last].Crash())
	must(t, g.nodes[last].Boot())
	g.start(last)
	g.onlyOn(virtualAddress, last)
	g.answeredBy("web1", "web2")

	sampler = g.lab.NewSampler(virtualAddress, 2*time.Millisecond)
	g.ok(last, "quorate", "restart")
	g.logged(last, "keeping web, web-gateway without quorum")
	g.beats(last, 10)
	g.answeredBy("web1", "web2")
	if sampler.Stop(); len(sampler.History()) != 1 {
		t.Errorf("the address did not outlast a restart: %v", sampler.History())
	}
}

// TestTwoOwnersWithoutQuorum: a node whose port passes nothing takes the addresses too, and one of
// the two gives way when the port works again.
func TestTwoOwnersWithoutQuorum(t *testing.T) {
	t.Parallel()
	g := newLVSLab(t)
	g.startQuorate()
	addresses := []netip.Addr{netip.MustParseAddr("192.0.2.20"), netip.MustParseAddr("2001:db8::20")}
	for i, a := range addresses {
		g.quorate(fmt.Sprintf("resource add vip%d IPaddr2 ip=%s nic=eth0 cidr_netmask=%d --without-quorum serve", i, a, []int{24, 64}[i]), 0, "")
		g.quorate(fmt.Sprintf("resource move vip%d n3", i), 0, "")
		g.onlyOn(a, "n3")
	}
	for _, name := range g.names {
		must(t, g.nodes[name].Cut("eth2"))
	}
	g.logged("n3", "keeping vip1 without quorum")
	g.onlyOn(virtualAddress)

	g.ok("n3", "nft", `add table netdev dead; add chain netdev dead in { type filter hook ingress device eth0 priority 0; policy drop; }`)
	must(t, g.nodes["n3"].CutOneWay(lab.Outbound, "eth0"))
	// Whichever of n1 and n2 notices the silence first takes an address.
	onOneOf := func(a netip.Addr, choices ...string) (found string) {
		t.Helper()
		g.until(fmt.Sprintf("%s on one of %q", a, choices), func() (bool, string) {
			found = strings.Join(g.lab.Sample(a), " ")
			return slices.Contains(choices, found), found
		})
		return found
	}
	for _, a := range addresses {
		onOneOf(a, "n1 n3", "n2 n3")
	}
	g.ok("n3", "nft", "delete table netdev dead")
	must(t, g.nodes["n3"].Mend("eth0"))
	var owner string
	for _, a := range addresses {
		owner = onOneOf(a, "n1", "n2")
	}
	g.ok("client", "ping", "-c1", "-W5", addresses[0].String())

	// An owner without carrier serves nobody, and must not bring the address back with its cable.
	must(t, g.nodes[owner].Cut("eth0"))
	for _, a := range addresses {
		onOneOf(a, slices.DeleteFunc(slices.Clone(g.names), func(name string) bool { return name == owner })...)
	}
}

// TestApartWithoutQuorum: an owner does not drop its address for one that must be elsewhere.
func TestApartWithoutQuorum(t *testing.T) {
	t.Parallel()
	g := newLVSLab(t)
	g.startQuorate()
	a, b := netip.MustParseAddr("192.0.2.20"), netip.MustParseAddr("192.0.2.21")
	g.quorate("resource add a IPaddr2 ip=192.0.2.20 --without-quorum serve --prefer n1", 0, "")
	g.quorate("resource add b IPaddr2 ip=192.0.2.21 --without-quorum serve --prefer n2 --apart a", 0, "")
	g.onlyOn(b, "n2")
	for _, name := range g.names {
		must(t, g.nodes[name].Cut("eth2"))
	}
	g.logged("n2", "keeping b without quorum")
	g.beats("n2", 2)
	if lines := matching(g.log("n2"), "giving up"); len(lines) > 0 {
		t.Errorf("n2 logs %q", lines)
	}
	must(t, g.nodes["n1"].Crash())
	delete(g.daemons, "n1")
	g.onlyOn(a, "n3")
	g.onlyOn(b, "n2")

	must(t, errors.Join(g.nodes["n2"].Mend("eth2"), g.nodes["n3"].Mend("eth2")))
	g.formed("n2", "n3")
	g.quorate("resource stop b", 0, "n1 may still run b by the old configuration")
}

// TestRollbackToACheck: the check that a rollback brings back has a result before its rule applies.
func TestRollbackToACheck(t *testing.T) {
	t.Parallel()
	g := newLVSLab(t)
	g.startQuorate()
	g.quorate(`resource set web --check 'shell:"sleep 1" timeout=20s'`, 0, "")
	root, err := cib.Parse([]byte(g.ok("n3", "cibadmin", "-Q")), "CIB")
	must(t, err)
	g.quorate("resource set web --check ''", 0, "")
	sampler := g.lab.NewSampler(virtualAddress, 2*time.Millisecond)
	g.quorate("cib rollback "+cib.VersionOf(root).Configuration(), 0, "")
	g.says("n3", []string{"cibadmin", "-Q"}, "web-needs-")
	g.beats("n3", 3)
	if sampler.Stop(); len(sampler.History()) != 1 {
		t.Errorf("the address did not stay: %v", sampler.History())
	}
}

// The first check has been replaced twice, so that its name now belongs to another test.
func TestRollbackToAFailingCheck(t *testing.T) {
	t.Parallel()
	const node = "litsha21"
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	c.ok(node, "quorate", "fence", "disable")
	c.ok(node, "quorate", "resource", "add", "d", "ocf:quorate:Dummy", "--prefer", node)
	var versions []string
	for _, file := range []string{"/run/a", "/run/b", "/run/c"} {
		for _, name := range c.members() {
			c.ok(name, "touch", file)
		}
		c.ok(node, "quorate", "resource", "set", "d", "--check", `shell:"test -e `+file+`"`)
		versions = append(versions, strings.Fields(c.ok(node, "quorate", "cib", "log", "-n", "1"))[0])
	}
	before := c.ok(node, "quorate", "export")
	c.ok(node, "rm", "/run/a", "/run/b")
	for _, v := range versions[:2] {
		c.refuses(node, "would also stop d on "+node, "quorate", "cib", "rollback", v)
		c.ok(node, "crm_resource", "--wait")
	}
	c.ok(node, "touch", "/run/a")
	if after := c.ok(node, "quorate", "export"); after != before {
		t.Errorf("a refused rollback has left\n%s", after)
	}
	c.ok(node, "quorate", "cib", "rollback", versions[0])
	c.ok(node, "crm_resource", "--wait")
	if stops := matching(c.log(c.dc(c.members()...)), "Initiating action", " d_stop_0"); len(stops) > 0 {
		t.Errorf("d was stopped: %q", stops)
	}
	// The plan restarts d for its parameter, and the check would turn that into a move.
	c.ok(node, "quorate", "resource", "set", "d", "state=/run/other")
	c.refuses(node, "would also stop d on "+node, "quorate", "cib", "rollback", versions[1])
	c.ok(node, "quorate", "cib", "rollback", "--force", versions[1])
	c.until("d has moved", func() (bool, string) {
		r := c.run(node, "crm_resource", "--locate", "-r", "d")
		return strings.Contains(r.out, "running on: ") && !strings.Contains(r.out, node), r.String()
	})
}

func TestLastNodeServesWithoutALifetime(t *testing.T) {
	t.Parallel()
	a, b, last := directors[0], directors[1], directors[2]
	c := newCluster(t)
	c.form()
	c.ok(a, "quorate", "fence", "disable")
	c.ok(a, "quorate", "resource", "add", "vip", "IPaddr", "ip="+floating.String(), "--prefer", a, "--without-quorum", "serve", "--meta", "address-lifetime=false")
	c.powerCycle(a, b)
	c.says(last, []string{"ip", "-o", "address", "show", "to", floating.String()}, "valid_lft forever")
}

// The preferred node brings quorum back, and its start waits for the lease of the third.
func TestOwnerServesUntilTheStartMayBegin(t *testing.T) {
	t.Parallel()
	a, b, last := directors[0], directors[1], directors[2]
	c := newCluster(t)
	for _, name := range directors {
		c.write(name, "/etc/ha.d/ha.cf", calm, 0o600)
	}
	c.form()
	c.ok(a, "quorate", "fence", "disable")
	c.ok(a, "quorate", "resource", "add", "vip", "IPaddr", "ip="+floating.String(), "--prefer", a, "--without-quorum", "serve")
	c.powerCycle(a, b)
	c.onlyOn(floating, last)
	c.start(a)
	c.onlyOn(floating, a)
	if waits := matching(c.log(c.dc(a, last)), "waiting with", "vip_start_0"); len(waits) > 0 {
		t.Errorf("the address was stopped before its start could begin: %q", waits)
	}
}

// TestRemovedNodeServesNothing: its configuration stays as it was, so it would take an address that has been stopped since.
func TestRemovedNodeServesNothing(t *testing.T) {
	t.Parallel()
	g := newLVSLab(t)
	g.startQuorate()
	addr := netip.MustParseAddr("192.0.2.20")
	g.quorate("resource add vip IPaddr2 ip="+addr.String()+" nic=eth0 cidr_netmask=24 --without-quorum serve --prefer n3", 0, "")
	g.onlyOn(addr, "n3")
	g.ok("n3", "quorate", "stop")
	g.ended("n3")
	g.ok("n1", "quorate", "node", "remove", "n3")
	g.ok("n1", "quorate", "resource", "stop", "vip")
	g.onlyOn(addr)

	sampler := g.lab.NewSampler(addr, 2*time.Millisecond)
	g.start("n3")
	g.logged("n3", "this node was removed")
	g.beats("n1", 20)
	if sampler.Stop(); len(sampler.History()) != 1 {
		t.Errorf("the address came back: %v", sampler.History())
	}
}
