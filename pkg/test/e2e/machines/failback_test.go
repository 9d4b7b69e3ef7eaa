package machines

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// newThreeDirectors has the directors n1 to n3 with real IPVS, two real servers and a client.
func newThreeDirectors(t *testing.T) *lvsSite {
	s, names := &lvsSite{newSite(t, "public", "servers", "heartbeat", "outside"), "n3"}, []string{"n1", "n2", "n3"}
	var boots sync.WaitGroup
	for _, name := range names {
		boots.Go(func() {
			n := name[1:]
			s.machine(vm.Spec{Name: name, Disk: 32, Memory: 320, Loadable: []string{"ip_vs*", "nf_tables*"}, Modules: []string{"ip_vs"},
				Links: []lab.Link{link("eth0", "public", "192.0.2."+n+"/24"), link("eth1", "servers", "10.0.0."+n+"/24"), link("eth2", "heartbeat", "10.0.1."+n+"/24")}})
		})
	}
	if boots.Wait(); t.Failed() {
		t.FailNow()
	}
	s.node("client", link("eth0", "public", "192.0.2.100/24"), link("eth1", "outside", "203.0.113.2/24"))
	ms := s.deadtime().Milliseconds()
	for _, name := range names {
		s.write(name, "/etc/ha.d/authkeys", authkeys)
		s.write(name, "/etc/ha.d/ha.cf", fmt.Sprintf("node n1 n2 n3\nucast eth2 10.0.1.1\nucast eth2 10.0.1.2\nucast eth2 10.0.1.3\n"+
			"keepalive %dms\ndeadtime %dms\ninitdead %dms\ncrm yes\n", ms/10, ms, 2*ms))
		s.start(name)
	}
	for _, n := range []string{"1", "2"} {
		name := "web" + n
		s.node(name, link("eth1", "servers", "10.0.0.1"+n+"/24"))
		s.write(name, "/var/lib/www/index.html", name+"\n")
		s.background(name, "busybox", "httpd", "-f", "-p", "80", "-h", "/var/lib/www")
		s.background(name, "busybox", "nc", "-ll", "-p", "7", "-e", "/bin/cat")
	}
	s.says("n1", "Online: [ n1 n2 n3 ]", "crm_mon", "-1")
	s.ok("n1", "quorate", "fence", "disable")
	return s
}

// survives has the client open 100 connections with a script like [holdConnections]. They
// stay idle while something happens.
func (s *lvsSite) survives(what, script string, happen func()) {
	s.step(what, func() {
		s.ok("client", "rm", "-f", "/tmp/again", "/tmp/held")
		s.background("client", "bash", "-c", "exec >/tmp/held 2>/dev/null; "+script)
		s.says("client", "before 100.", "cat", "/tmp/held")
		happen()
		s.ok("client", "touch", "/tmp/again")
		s.says("client", "after", "cat", "/tmp/held")
		out := s.ok("client", "cat", "/tmp/held")
		if s.t.Log("connections: ", strings.Fields(out)); !strings.Contains(out, "after 100.") && !strings.Contains(out, "after 99.") {
			s.t.Errorf("%s: fewer than 99 of 100 connections survived", what)
		}
	})
}

// TestFailback moves the address to directors that have never seen its connections.
func TestFailback(t *testing.T) {
	s := newThreeDirectors(t)
	s.lvs("add echo 192.0.2.10:7 --gateway 10.0.0.254"+bothServers, "web1", "web2")
	s.write("n3", "/tmp/home.xml", `<rsc_location id="home" rsc="echo" node="n1" score="1000"/>`)
	s.ok("n3", "cibadmin", "-C", "-o", "constraints", "-x", "/tmp/home.xml")
	on := func(name string) {
		s.says(name, "192.0.2.10/", "ip", "addr")
		s.says(name, "10.0.0.254/", "ip", "addr")
	}
	on("n1")
	s.stop("n1")
	s.says("n3", "192.0.2.10:7 on n", "quorate", "lvs", "status")
	s.survives("failback", holdConnections, func() {
		s.start("n1")
		on("n1")
	})
	s.ok("n3", "quorate", "node", "standby", "n2")
	s.survives("a move to a director that has just started", holdConnections, func() {
		s.ok("n3", "quorate", "node", "online", "n2", "--no-wait")
		t.Log(s.ok("n3", "quorate", "resource", "move", "echo", "n2"))
		on("n2")
	})
	s.survives("a move at once, and a restart in place", holdConnections, func() {
		s.ok("n3", "quorate", "resource", "move", "echo", "n3")
		on("n3")
		s.ok("n3", "ldirectord", "@cluster", "restart")
	})
	s.survives("a drain under dh", holdConnections, func() {
		s.lvs("add web 192.0.2.10:80 --scheduler dh" + bothServers)
		for server, other := range map[string]string{"10.0.0.11": "web2", "10.0.0.12": "web1"} {
			s.lvs("drain web " + server)
			if got := s.ok("client", "curl", "-sm", "30", "http://192.0.2.10/"); got != other+"\n" {
				t.Errorf("with %s drained, the answer is %q", server, got)
			}
			s.lvs("enable web " + server)
		}
	})
	for _, name := range []string{"n1", "n2", "n3"} {
		if log := s.ok(name, "cat", "/var/log/ldirectord.log"); strings.Contains(log, "takes addresses after") || strings.Contains(log, "unfit") {
			t.Errorf("%s gave up waiting, or took itself for unfit:\n%s", name, log)
		}
	}
}

// TestAnycastWithMaglev loses one of three active directors. Without connection sync, only the
// hash can lead its connections to their servers again. The test stands in for the routing
// daemons, which pkg/test/e2e covers.
func TestAnycastWithMaglev(t *testing.T) {
	const address = "198.51.100.10"
	s := newThreeDirectors(t)
	s.node("router", link("eth0", "public", "192.0.2.254/24"), link("eth1", "servers", "10.0.0.254/24"), link("eth2", "outside", "203.0.113.1/24"))
	s.ok("router", "sh", "-ec", "cd /proc/sys/net/ipv4; echo 1 >ip_forward; for f in conf/*/rp_filter; do echo 0 >$f; done")
	s.lvs("add echo "+address+":7 --anycast --sync off"+bothServers, "web1", "web2")
	for _, name := range []string{"web1", "web2"} {
		s.ok(name, "ip", "route", "add", "default", "via", "10.0.0.254")
	}
	route := func(directors ...string) {
		hops := ""
		for _, name := range directors {
			s.says(name, address+"/32", "ip", "addr", "show", "dev", "lo")
			hops += " nexthop via 192.0.2." + name[1:]
		}
		s.ok("router", "sh", "-c", "ip route replace "+address+hops)
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		s.ok(name, "ip", "route", "add", "default", "via", "192.0.2.254")
	}
	route("n1", "n2", "n3")
	fromEach := strings.NewReplacer("192.0.2.10", address,
		"do exec", "do a=203.0.113.$((i+100)); ip address add $a/24 dev eth1; ip route replace default via 203.0.113.1 src $a; exec")
	s.survives("the loss of a director", fromEach.Replace(holdConnections), func() {
		for _, name := range []string{"n1", "n2", "n3"} {
			n := strings.Count(s.ok(name, "ipvsadm", "-Lnc"), "ESTABLISHED")
			if t.Logf("%s has %d connections", name, n); n == 0 {
				t.Fail()
			}
		}
		if err := s.machines["n1"].Kill(); err != nil {
			t.Fatal(err)
		}
		route("n2", "n3")
	})
}
