package machines

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// lvsSite has the directors n1 and n2 with real IPVS, an arbiter, two real servers and a client.
type lvsSite struct {
	*site
	// at is the director on which commands run.
	at string
}

const (
	// holdConnections opens 100 connections to the echo service, and counts those that
	// answer before and after /tmp/again appears.
	holdConnections = `trap '' PIPE
for i in $(seq 100); do exec {fd}<>/dev/tcp/192.0.2.10/7 && fds+=($fd); done
count() { n=0; for fd in ${fds[@]}; do echo $1 >&$fd; done; for fd in ${fds[@]}; do read -rt 20 -u $fd x && [ $x = $1 ] && ((n++)); done; echo "$1 $n."; }
count before; until [ -e /tmp/again ]; do sleep 0.2; done; count after`
	// requestLoad makes requests, each of which takes a while, until /tmp/enough appears.
	requestLoad = `for i in 1 2 3 4; do until [ -e /tmp/enough ]; do curl -sfm 30 http://192.0.2.10/cgi-bin/slow || echo failed; done & done; wait; echo end`
	udpServer   = `$s = IO::Socket::INET->new(LocalPort => 53, Proto => "udp"); $s->send("$ARGV[0]\n") while $s->recv($b, 99)`
)

func newLVSSite(t *testing.T) *lvsSite {
	s := &lvsSite{newSite(t, "public", "servers", "heartbeat"), "n1"}
	var boots sync.WaitGroup
	for _, n := range []string{"1", "2"} {
		boots.Go(func() {
			s.machine(vm.Spec{Name: "n" + n, Disk: 32, Memory: 320, Loadable: []string{"ip_vs*", "nf_tables*"}, Modules: []string{"ip_vs"},
				Links: []lab.Link{link("eth0", "public", "192.0.2."+n+"/24"), link("eth1", "servers", "10.0.0."+n+"/24"), link("eth2", "heartbeat", "10.0.1."+n+"/24")}})
		})
	}
	if !testing.Short() { // the end of a tunnel needs a kernel module
		boots.Go(func() {
			s.machine(vm.Spec{Name: "web3", Loadable: []string{"ipip"}, Links: []lab.Link{link("eth0", "servers", "10.0.0.13/24")}})
		})
	}
	if boots.Wait(); t.Failed() {
		t.FailNow()
	}
	s.node("arbiter", link("eth2", "heartbeat", "10.0.1.3/24"))
	s.node("client", link("eth0", "public", "192.0.2.100/24"))
	ms := s.deadtime().Milliseconds()
	for _, name := range []string{"n1", "n2", "arbiter"} {
		s.write(name, "/etc/ha.d/authkeys", authkeys)
		s.write(name, "/etc/ha.d/ha.cf", fmt.Sprintf("node n1 n2\narbiter arbiter\nucast eth2 10.0.1.1\nucast eth2 10.0.1.2\nucast eth2 10.0.1.3\n"+
			"keepalive %dms\ndeadtime %dms\ninitdead %dms\ncrm yes\nmetrics 0.0.0.0:9664\n", ms/10, ms, 2*ms))
	}
	s.background("arbiter", "/lab/bin/quorate", "arbiter")
	for _, n := range []string{"1", "2"} {
		s.start("n" + n)
		name := "web" + n
		s.node(name, link("eth1", "servers", "10.0.0.1"+n+"/24"))
		s.write(name, "/var/lib/www/index.html", name+"\n")
		s.write(name, "/var/lib/www/cgi-bin/slow", "#!/bin/sh\nsleep 0.2\nprintf 'Content-Type: text/plain\\r\\n\\r\\n"+name+"\\n'\n")
		s.background(name, "busybox", "httpd", "-f", "-p", "80", "-h", "/var/lib/www")
		s.background(name, "busybox", "nc", "-ll", "-p", "7", "-e", "/bin/cat")
		s.background(name, "perl", "-MIO::Socket::INET", "-e", udpServer, name)
	}
	s.says("n1", "Online: [ n1 n2 ]", "crm_mon", "-1")
	s.ok("n1", "quorate", "fence", "disable")
	return s
}

// background starts a program on a node, and returns a function that waits until its
// output has a text so many times.
func (s *lvsSite) background(name string, argv ...string) func(text string, times int) string {
	p, err := s.nodes[name].Start(argv...)
	if err != nil {
		s.t.Fatal(err)
	}
	return func(text string, times int) (out string) {
		s.t.Helper()
		s.until(text+" from "+name, func() (bool, string) {
			b, _ := os.ReadFile(p.Log)
			out = string(b)
			return strings.Count(out, text) >= times, out
		})
		return out
	}
}

// lvs runs quorate lvs, and then on the real servers the commands that it prints for them.
func (s *lvsSite) lvs(args string, servers ...string) {
	s.t.Helper()
	out := s.ok(s.at, append([]string{"quorate", "lvs"}, strings.Fields(args)...)...)
	for _, name := range servers {
		s.ok(name, "sh", "-ec", strings.Join(regexp.MustCompile(`(?m)^    .*\n`).FindAllString(out, -1), ""))
	}
}

// gets waits until a client's command, run once for each name, prints those names.
func (s *lvsSite) gets(client, command string, names ...string) {
	s.t.Helper()
	s.until(fmt.Sprint(names, " from ", command), func() (bool, string) {
		out, _ := s.run(client, "bash", "-c", strings.Repeat(command+";", len(names)))
		return slices.Equal(slices.Sorted(strings.FieldsSeq(out)), names), out
	})
}

const bothServers = " --real 10.0.0.11 --real 10.0.0.12 --check-timeout 10s"

// TestVirtualServices runs quorate lvs on real IPVS.
func TestVirtualServices(t *testing.T) {
	s := newLVSSite(t)
	s.lvs("add web 192.0.2.10:80 --check http:/ --gateway 10.0.0.254"+bothServers, "web1", "web2")
	s.lvs("add echo 192.0.2.10:7" + bothServers)
	owner := "n2"
	if strings.Contains(s.ok("n1", "ip", "addr"), "192.0.2.10/") {
		owner, s.at = "n1", "n2"
	}
	held := s.background("client", "bash", "-c", holdConnections)
	held("before 100.", 1)

	s.step("a drain under load fails no request", func() {
		load := s.background("client", "sh", "-c", requestLoad)
		load("web1", 20)
		s.lvs("drain web 10.0.0.11 --wait")
		drained := load("", 0)
		load("web2", strings.Count(drained, "web2")+20)
		s.ok("client", "touch", "/tmp/enough")
		out := load("end", 1)
		failed, late := strings.Count(out, "failed"), strings.Count(out[len(drained):], "web1")
		t.Logf("%d requests answered, %d failed, %d by the server after its drain", strings.Count(out, "web"), failed, late)
		if failed+late > 0 {
			t.Fail()
		}
		if out, code := s.run(s.at, "quorate", "lvs", "drain", "echo", "10.0.0.12", "--wait", "--timeout", "5s"); code != 124 {
			t.Errorf("a drain does not wait for open connections: %s", out)
		}
	})
	s.step("probes, counters and a server without a way back", func() {
		s.says(s.at, `"verified"`, "quorate", "status", "--json")
		s.until("counted answers", func() (bool, string) {
			out, _ := s.run("client", "curl", "-sm", "20", "192.0.2."+owner[1:]+":9664/metrics")
			return regexp.MustCompile(`real_server_out_bytes_total\{.*"web"\} [1-9]`).MatchString(out), out
		})
		s.ok("web1", "sh", "-ec", "ip address add 10.0.0.21/24 dev eth1; ip rule add blackhole from 10.0.0.21 to 192.0.2.0/24")
		s.lvs("add mute 192.0.2.10:81 --real 10.0.0.21:80 --check-timeout 10s")
		s.ok("client", "sh", "-c", "for i in 1 2 3; do curl -sm 1 192.0.2.10:81 || :; done")
		s.says(s.at, "10.0.0.21:80 passes its check, but completes no connection", "quorate", "status")
		s.lvs("remove mute")
		if out := s.ok(owner, "cat", "/proc/net/ip_vs_conn"); len(regexp.MustCompile(` C000020A 0007 .* SYN_RECV`).FindAllString(out, -1)) > 9 {
			t.Errorf("probes count as active connections:\n%s", out)
		}
	})
	s.step("connections and the drain outlast a crash", func() {
		t.Log(s.ok(s.at, "quorate", "lvs", "status"))
		if err := s.machines[owner].Kill(); err != nil {
			t.Fatal(err)
		}
		s.gets("client", "curl -sm 1 http://192.0.2.10/", "web2", "web2", "web2", "web2")
		s.ok("client", "touch", "/tmp/again")
		out := held("after", 1)
		if t.Log("connections: ", strings.Fields(out)); !strings.Contains(out, "after 100.") && !strings.Contains(out, "after 99.") {
			t.Error("fewer than 99 of 100 connections survived")
		}
	})
	if !testing.Short() {
		s.otherKinds()
	}
}

func (s *lvsSite) otherKinds() {
	s.step("persistence and the fallback", func() {
		const get = "curl -sm 5 http://192.0.2.10/"
		s.lvs("set web --persistent 10m --fallback 127.0.0.1")
		s.gets("client", get, "web2")
		s.lvs("enable 10.0.0.11")
		s.gets("client", get, "web2", "web2", "web2")
		s.lvs("drain web 10.0.0.12")
		s.gets("client", get, "web1", "web1")
		s.ok(s.at, "sh", "-ec", "echo sorry >/tmp/index.html; httpd -h /tmp")
		s.lvs("drain web 10.0.0.11 --force")
		s.gets("client", get, "sorry")
	})
	s.step("UDP", func() {
		s.lvs("add dns 192.0.2.10:53 --protocol udp --check udp" + bothServers)
		s.gets("client", "exec 3<>/dev/udp/192.0.2.10/53; echo >&3; timeout 5 head -1 <&3", "web1", "web2")
	})
	s.step("IPv6", func() {
		for _, a := range [][3]string{{s.at, "eth0", ":1"}, {"client", "eth0", ":100"}, {s.at, "eth1", "1::1"}, {"web1", "eth1", "1::11"}} {
			s.ok(a[0], "sh", "-ec", "sysctl -w net.ipv6.conf.$1.accept_dad=0 net.ipv6.conf.$1.disable_ipv6=0; ip address add 2001:db8:$2/64 dev $1", "sh", a[1], a[2])
		}
		s.lvs("add six [2001:db8::10]:8080 --real [2001:db8:1::11]:80 --gateway 2001:db8:1::fe", "web1")
		s.gets("client", "curl -sm 5 'http://[2001:db8::10]:8080/'", "web1")
	})
	s.node("neighbour", link("eth1", "servers", "10.0.0.100/24"))
	s.step("direct routing", func() {
		s.lvs("add direct 10.0.0.200:80 --method dr"+bothServers, "web1", "web2")
		s.gets("neighbour", "curl -sm 5 http://10.0.0.200/", "web1", "web2")
	})
	s.step("a tunnel", func() {
		s.ok("web3", "sh", "-ec", "echo web3 >/tmp/index.html; httpd -h /tmp")
		s.lvs("add far 10.0.0.201:80 --method tunnel --real 10.0.0.13", "web3")
		s.gets("neighbour", "curl -sm 5 http://10.0.0.201/", "web3")
	})
}
