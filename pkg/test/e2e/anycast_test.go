package e2e

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
)

// startFRR runs Debian's zebra and bgpd as root, with their files in /run/frr.
func (g *guideLab) startFRR(name, conf string) {
	g.write(name, "/var/lib/bgpd.conf", conf, 0o644)
	g.ok(name, "sh", "-ec", `mkdir -p /run/frr /var/tmp; printf 'root:x:0:\nfrrvty:x:0:root\n' >/run/frr/group; mount --bind /run/frr/group /etc/group`)
	for _, daemon := range [][2]string{{"zebra", "/dev/null"}, {"bgpd", "/var/lib/bgpd.conf"}} {
		if _, err := g.nodes[name].Start("/usr/lib/frr/"+daemon[0], "-u", "root", "-g", "root", "-P", "0", "--log", "stdout", "-f", daemon[1]); err != nil {
			g.t.Fatal(err)
		}
		g.says(name, []string{"ls", "/run/frr"}, "zserv.api")
	}
}

// TestAnycast follows docs/anycast.md, and reads the routes of a router.
func TestAnycast(t *testing.T) {
	if _, err := os.Stat("/usr/lib/frr/bgpd"); err != nil || os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: it takes twelve minutes; it needs QUORATE_LONG=1 and frr")
	}
	t.Parallel()
	const address = "198.51.100.10"
	page, err := os.ReadFile("../../../docs/anycast.md")
	must(t, err)
	g := newLVSLab(t)
	g.add("router", lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.0.2.254/24")})
	g.follow(guideBlocks(t, "lvs-directors.md", 6)[:4])
	router := "router bgp 65000\n no bgp ebgp-requires-policy\n neighbor directors peer-group\n neighbor directors remote-as 65001\n bgp listen range 192.0.2.0/24 peer-group directors\n"
	g.startFRR("router", router)
	for _, name := range g.names {
		g.ok(name, "ip", "route", "add", "default", "via", "192.0.2.254")
		g.startFRR(name, strings.Split(string(page), "```\n")[1])
	}
	paths := func(want ...string) {
		t.Helper()
		g.until("paths through "+strings.Join(want, " "), func() (bool, string) {
			out := g.ok("router", "ip", "route", "show", address)
			var got []string
			for _, m := range regexp.MustCompile(`via 192\.0\.2\.(\d)`).FindAllStringSubmatch(out, -1) {
				got = append(got, "n"+m[1])
			}
			return slices.Equal(slices.Sorted(slices.Values(got)), want), out
		})
	}
	g.quorate("fence disable", 0, "")
	g.quorate("lvs add near 192.0.2.10:80 --anycast --real 10.0.0.11", 78, "must be outside")
	g.quorate(regexp.MustCompile(`quorate (lvs add .*)`).FindStringSubmatch(string(page))[1]+" --interval 200ms", 0, "network "+address+"/32")
	paths("n1", "n2", "n3")
	g.says("router", []string{"curl", "-sm2", "http://" + address + "/"}, "web")
	g.says("n1", []string{"quorate", "lvs", "status"}, "on n1 on n2 on n3")
	g.noFinding()

	g.ok("n1", "ip", "route", "add", "unreachable", "10.0.0.8/29")
	paths("n2", "n3")
	g.ok("n1", "ip", "route", "del", "unreachable", "10.0.0.8/29")
	g.quorate("node standby n2", 0, "")
	paths("n1", "n3")
	g.quorate("node online n2", 0, "")
	paths("n1", "n2", "n3")

	// In maintenance nothing replaces a director, so the kernel alone withdraws.
	g.ok("n3", "crm_attribute", "-n", "maintenance-mode", "-v", "true")
	const pid = " $(cat /run/ldirectord.@cluster.pid)"
	g.ok("n3", "ldirectord", "@cluster", "restart")
	g.ok("n1", "sh", "-c", "kill -STOP"+pid)
	g.ok("n2", "sh", "-c", "kill -KILL"+pid)
	paths("n3")
	if log := g.ok("n3", "cat", "/var/log/ldirectord.log"); strings.Contains(log, "Withdrew") {
		t.Errorf("a restart in place withdrew the address:\n%s", log)
	}
	g.ok("n3", "crm_attribute", "-n", "maintenance-mode", "-v", "false")
	paths("n1", "n2", "n3")
	g.quorate("lvs remove web", 0, "")
	paths()
}
