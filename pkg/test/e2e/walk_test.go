package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// installed is where make install puts the examples.
const installed = "/usr/local/share/doc/quorate/examples"

// guideLab is the network of the director guides: n1 to n3 without any configuration.
type guideLab struct {
	*cluster
	servers []string
	token   string
}

// newGuideLab puts eth0 of the directors at the addresses of a format.
func newGuideLab(t *testing.T, public string) *guideLab {
	t.Helper()
	if _, err := os.Stat("/usr/sbin/nginx"); err != nil {
		t.Skipf("SKIPPED: nginx is needed: %v", err)
	}
	c := newLab(t, program(t), "public", "servers", "heartbeat")
	c.names, c.slow = []string{"n1", "n2", "n3"}, 3
	for i, name := range c.names {
		c.add(name, lab.Link{Name: "eth0", Segment: "public", Addr: prefix(public, i+1)},
			lab.Link{Name: "eth1", Segment: "servers", Addr: prefix("10.0.0.%d/24", i+1)},
			lab.Link{Name: "eth2", Segment: "heartbeat", Addr: prefix("10.0.1.%d/24", i+1)})
		c.ok(name, "sysctl", "-w", "net.ipv4.ip_forward=0")
	}
	return &guideLab{cluster: c}
}

// addServer adds a real server that serves /var/www/html.
func (g *guideLab) addServer(name string, link lab.Link) {
	g.t.Helper()
	g.add(name, link)
	g.write(name, "/var/lib/www/nginx.conf", regexp.MustCompile(`location.*; }`).ReplaceAllString(statPage, "root /var/www/html;"), 0o644)
	g.ok(name, "mkdir", "-p", "/var/log/nginx", "/var/lib/nginx", "/var/www/html")
	g.serve(name)
	g.servers = append(g.servers, name)
}

// guideBlocks returns the command blocks of a document that follow a line "On MACHINES:".
func guideBlocks(t *testing.T, name string, want int) [][]string {
	t.Helper()
	b, err := os.ReadFile("../../../docs/" + name)
	blocks := regexp.MustCompile(`(?m)^On (.*):\n\n((?:    .*\n)+)`).FindAllStringSubmatch(string(b), -1)
	if len(blocks) != want {
		t.Fatalf("%s has %d blocks, want %d (%v)", name, len(blocks), want, err)
	}
	return blocks
}

// follow runs blocks as they are written. The client must get one answer from each server.
func (g *guideLab) follow(blocks [][]string) {
	g.t.Helper()
	for _, m := range blocks {
		block := strings.NewReplacer(installed, "/var/lib/examples", "TOKEN", g.token).Replace(m[2])
		if strings.TrimSpace(block) == "systemctl enable --now quorate" { // a lab has no systemd
			g.form()
			continue
		}
		where := map[string][]string{"every real server": g.servers, "every director": g.names, "the client": {"client"}}[m[1]]
		if where == nil {
			where = strings.Split(m[1], " and ")
		}
		for _, name := range where {
			r := g.runWithin(3*patience, name, "bash", "-ec", block)
			if r.code != 0 {
				g.t.Fatalf("must succeed: %v", r)
			}
			if token := regexp.MustCompile(`quorate join (\S{20,})`).FindStringSubmatch(r.out); token != nil {
				g.token = token[1]
			}
			if name == "client" {
				g.until("one answer from each server", func() (bool, string) {
					r := g.run(name, "bash", "-ec", block)
					return slices.Equal(slices.Sorted(strings.FieldsSeq(r.out)), g.servers), r.String()
				})
			}
		}
	}
}

// TestDirectorsDocument follows docs/lvs-files.md.
func TestDirectorsDocument(t *testing.T) {
	seedrow.Shows(t, "003-003", "003-004", "003-006", "003-007", "003-048", "003-049", "003-056", "003-068")
	t.Parallel()
	g := newGuideLab(t, "192.168.71.20%d/24")
	for i, host := range []int{220, 150, 121, 145, 185, 186} {
		g.addServer("web"+string(rune('1'+i)), lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.%d/24", host)})
	}
	g.add("client", lab.Link{Name: "eth0", Segment: "public", Addr: prefix("10.9.0.2/24")})
	g.ok("client", "ip", "route", "add", "default", "dev", "eth0")
	files, _ := filepath.Glob("../../../docs/examples/*.*")
	for _, name := range g.names {
		g.ok(name, "ip", "route", "add", "10.9.0.0/24", "dev", "eth0")
		for _, f := range files {
			if text, err := os.ReadFile(f); err == nil {
				g.write(name, "/var/lib/examples/"+filepath.Base(f), string(text), 0o644)
			}
		}
	}
	g.follow(guideBlocks(t, "lvs-directors.md", 6)[:3])
	g.follow(guideBlocks(t, "lvs-files.md", 8))
	g.owned(floating, "n1")
	g.says("n3", []string{"crm_mon", "-1"}, "web -> 192.168.71.186:80: up [ n1 n2 n3 ]")
	g.noFinding()

	// A director that cannot forward gives up the address, and gets it back when it can.
	g.ok("n1", "sysctl", "-w", "net.ipv4.ip_forward=0")
	g.ownedByOther(floating, "n1")
	g.says("n2", []string{"quorate", "why", "web-ip"}, "IP forwarding is off")
	g.says("n1", []string{"ldirectord", "status"}, "192.168.71.186:80  up", "IP forwarding is off")
	g.ok("n1", "sysctl", "-w", "net.ipv4.ip_forward=1")
	g.owned(floating, "n1")

	g.ok("n1", "cibadmin", "-M", "-c", "-o", "resources", "-x", "/var/lib/examples/directors-mon.xml")
	g.ok("n1", "cibadmin", "-M", "-c", "-o", "configuration", "-x", "/var/lib/examples/real-servers.xml")
	g.ok("n1", "crm_verify", "-L")
}
