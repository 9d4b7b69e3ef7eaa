package e2e

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// realServers are the web servers of the article, with the ends of their addresses.
var realServers = map[string]int{"litstat1": 220, "litstat2": 150, "litstat3": 121, "litstat4": 145, "litstat5": 185, "litstat6": 186}

// statPage is a server whose page is its name.
const statPage = `user root;
pid /run/nginx.pid;
error_log /dev/null;
master_process off;
events {}
http { access_log off; client_body_temp_path /tmp/a; proxy_temp_path /tmp/b; fastcgi_temp_path /tmp/c; uwsgi_temp_path /tmp/d; scgi_temp_path /tmp/e;
 server { listen 80; location / { return 200 "$hostname\n"; } } }
`

// directorsCIB has the floating address on one director and ldirectord on all.
const directorsCIB = `<configuration>` + executorOptions + `<resources>
<primitive id="IPaddr_1" class="ocf" provider="heartbeat" type="IPaddr">
 <instance_attributes id="ip-p"><nvpair id="ip-a" name="ip" value="192.168.71.205"/><nvpair id="ip-b" name="cidr_netmask" value="24"/><nvpair id="ip-n" name="nic" value="eth0"/></instance_attributes>
 <operations><op id="ip-m" name="monitor" interval="1s" timeout="10s"/></operations>
</primitive>
<clone id="directors"><primitive id="checks" class="ocf" provider="quorate" type="ldirectord">
 <operations><op id="checks-m" name="monitor" interval="2s" timeout="20s"/></operations>
</primitive></clone>
</resources><constraints><rsc_location id="home" rsc="IPaddr_1" node="litsha21" score="200"/></constraints></configuration>`

// addFarm adds the real servers, and a client beyond the router. The real servers
// send what is not for their own network to the floating address (LVS-NAT).
func (c *cluster) addFarm() {
	c.t.Helper()
	for name, host := range realServers {
		c.add(name, lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.%d/24", host)})
		c.write(name, "/var/lib/www/nginx.conf", statPage, 0o644)
		c.ok(name, "sh", "-ec", "mkdir -p /var/log/nginx /var/lib/nginx; ip route add default via 192.168.71.205")
		c.serve(name)
	}
	c.add("client", lab.Link{Name: "eth0", Segment: "public", Addr: prefix("10.9.0.%d/24", 2)})
	c.ok("client", "ip", "route", "add", "default", "via", "10.9.0.1")
	c.ok("litrout71", "sh", "-ec", "ip address add 10.9.0.1/24 dev eth0; echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects")
	for _, name := range c.members() {
		c.ok(name, "sh", "-ec", "ip route add default via 192.168.71.1; echo 1 >/proc/sys/net/ipv4/ip_forward; echo 0 | tee /proc/sys/net/ipv4/conf/*/send_redirects")
	}
}

func (c *cluster) serve(name string) {
	c.t.Helper()
	c.ok(name, "nginx", "-c", "/var/lib/www/nginx.conf")
}

// pages asks the floating address n times and returns the names that answer, and how
// many requests nobody answered.
func (c *cluster) pages(n int) (names []string, failed int) {
	c.t.Helper()
	r := c.sh("client", fmt.Sprintf("for i in $(seq %d); do curl -s -m 5 http://192.168.71.205/ || echo; done", n))
	for _, line := range strings.Split(strings.TrimSuffix(r.out, "\n"), "\n") {
		if line == "" {
			failed++
		} else {
			names = append(names, line)
		}
	}
	slices.Sort(names)
	return names, failed
}

// serving waits until as many requests as there are servers named are answered by
// each of them once.
func (c *cluster) serving(names ...string) {
	c.t.Helper()
	slices.Sort(names)
	c.until(fmt.Sprintf("answers of %v", names), func() (bool, string) {
		got, failed := c.pages(len(names))
		return failed == 0 && slices.Equal(got, names), fmt.Sprintf("%v, %d without an answer\n%s%s", got, failed, c.anywhere("ldirectord", "status"), c.anywhere("nft", "list", "ruleset"))
	})
}

// TestDirectors is the article's web cluster: three directors, six real servers, a
// client beyond a router.
func TestDirectors(t *testing.T) {
	seedrow.Shows(t, "002-001", "002-019", "003-001", "003-002", "003-005")
	if _, err := os.Stat("/usr/sbin/nginx"); err != nil {
		t.Skipf("SKIPPED: nginx is needed: %v", err)
	}
	t.Parallel()
	c := newCluster(t)
	c.addFarm()
	conf := "checktimeout = 2\ncheckinterval = 1\nquiescent = no\nvirtual = 192.168.71.205:80\n\tservice = http\n\trequest = \"/index.html\"\n\treceive = \"litstat\"\n\tscheduler = rr\n"
	for _, host := range realServers {
		conf += fmt.Sprintf("\treal = 192.168.71.%d:80 masq\n", host)
	}
	for _, name := range directors {
		c.write(name, "/etc/ha.d/ldirectord.cf", conf, 0o644)
	}
	c.form()
	c.replace("litsha22", directorsCIB)
	c.owned(floating, "litsha21")
	all := slices.Collect(maps.Keys(realServers))
	without := func(name string) []string {
		return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == name })
	}
	c.sub("port 80 of each real server is open, and no other", func(_ *testing.T, c *cluster) {
		for _, host := range realServers {
			c.ok("litsha21", "bash", "-c", fmt.Sprintf("</dev/tcp/192.168.71.%[1]d/80 && ! </dev/tcp/192.168.71.%[1]d/81", host))
		}
	})
	c.sub("six requests are answered by six servers", func(_ *testing.T, c *cluster) { c.serving(all...) })
	c.sub("a server that stops disappears everywhere, and returns", func(_ *testing.T, c *cluster) {
		c.ok("litstat3", "nginx", "-c", "/var/lib/www/nginx.conf", "-s", "stop")
		c.serving(without("litstat3")...)
		for _, name := range directors {
			c.until("no trace of litstat3 on "+name, func() (bool, string) {
				out := c.ok(name, "nft", "list", "ruleset")
				return !strings.Contains(out, "192.168.71.121") && strings.Contains(out, "192.168.71.220"), out
			})
			// The reason is that of the first check that failed: the end may have cut one short.
			c.until("a reason on "+name, func() (bool, string) {
				out := c.ok(name, "ldirectord", "status")
				return regexp.MustCompile(`192\.168\.71\.121:80 +down +since \S+ \S+ +\S`).MatchString(out), out
			})
		}
		c.serve("litstat3")
		c.serving(all...)
	})
	c.sub("what somebody changes in the kernel is repaired", func(_ *testing.T, c *cluster) {
		c.ok("litsha21", "nft", "flush", "ruleset")
		c.says("litsha21", []string{"ldirectord", "status"}, "repaired 1 times")
		c.serving(all...)
	})
	c.sub("a new configuration and a new daemon interrupt nothing", func(t *testing.T, c *cluster) {
		p, err := c.nodes["client"].Start("sh", "-c", "while :; do curl -s -m 10 http://192.168.71.205/ || echo failed; done")
		if err != nil {
			t.Fatal(err)
		}
		c.until("the client has pages", func() (bool, string) {
			b, err := os.ReadFile(p.Log)
			return len(b) > 0, fmt.Sprint(err)
		})
		c.write("litsha21", "/etc/ha.d/ldirectord.cf", strings.Replace(conf, "rr", "wrr", 1), 0o644)
		c.ok("litsha21", "ldirectord", "reload")
		c.says("litsha21", []string{"ldirectord", "status"}, "192.168.71.205:80 wrr")
		c.ok("litsha21", "ldirectord", "restart")
		_ = p.Signal(9)
		b, err := os.ReadFile(p.Log)
		if err != nil || strings.Contains(string(b), "failed") || len(b) == 0 {
			t.Errorf("%v: %d requests failed of %d", err, strings.Count(string(b), "failed"), strings.Count(string(b), "\n"))
		}
		c.serving(all...)
	})
	c.sub("the owner dies: address, table and health are on another director", func(t *testing.T, c *cluster) {
		c.ok("litstat5", "nginx", "-c", "/var/lib/www/nginx.conf", "-s", "stop")
		c.serving(without("litstat5")...)
		begin := time.Now()
		if err := c.nodes["litsha21"].Crash(); err != nil {
			t.Fatal(err)
		}
		delete(c.daemons, "litsha21")
		c.until("an answer", func() (bool, string) {
			r := c.run("client", "curl", "-s", "-m", "0.5", "http://192.168.71.205/")
			return r.code == 0, r.String()
		})
		t.Logf("requests are answered again %v after the crash (deadtime %v)", time.Since(begin).Round(10*time.Millisecond), usualDeadtime)
		names, failed := c.pages(5)
		if slices.Sort(names); failed > 0 || slices.Contains(names, "litstat5") {
			t.Errorf("%d requests failed, answers of %v: the new owner does not know who works", failed, names)
		}
	})
}
