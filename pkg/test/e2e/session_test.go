package e2e

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"
)

// exchange is a line of the shell in a session and what it prints.
type exchange struct {
	line, want string
	// again lets it be asked until it answers so; ours leaves it out for Pacemaker.
	again, ours bool
}

var prompt = regexp.MustCompile(`^(quorate)?([$?]) (.*)`)

// session reads testdata/session.txt, whose head explains it.
func session(t *testing.T) (out []exchange) {
	t.Helper()
	for line := range strings.Lines(testdata(t, "session.txt")) {
		if m := prompt.FindStringSubmatch(line); m != nil {
			out = append(out, exchange{line: m[3], again: m[2] == "?", ours: m[1] != ""})
		} else if line != "\n" && line[0] != '#' {
			out[len(out)-1].want += line
		}
	}
	return out
}

func testdata(t *testing.T, name string) string {
	t.Helper()
	b, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// needs skips a test where Debian's programs are missing.
func needs(t *testing.T, programs ...string) {
	t.Helper()
	for _, p := range programs {
		if _, err := os.Stat(p); err != nil {
			t.Skipf("SKIPPED: a package of Debian is not installed: %v", err)
		}
	}
}

// ownSbin gives a node a /usr/sbin of its own, with these programs beside or in the
// place of the host's.
func (c *cluster) ownSbin(node, programs string) {
	c.t.Helper()
	c.ok(node, "sh", "-ec", "mkdir /run/usr /run/sbin; mount --rbind /usr /run/usr; ln -s /run/usr/sbin/* /run/sbin; ln -sf "+programs+" /run/sbin; mount --bind /run/sbin /usr/sbin")
}

// sessionCluster has the files of the session; no daemon runs yet.
func sessionCluster(t *testing.T, programs string) *cluster {
	t.Helper()
	needs(t, "/usr/lib/ocf/resource.d/pacemaker/Stateful", "/usr/lib/ocf/lib/heartbeat/ocf-shellfuncs", "/usr/bin/xmllint", "/usr/bin/ha_cluster_exporter", "/usr/bin/curl")
	t.Parallel()
	c := newCluster(t)
	for _, n := range directors {
		c.write(n, "/var/lib/session.xml", testdata(t, "session.xml"), 0o644)
		c.write(n, "/var/lib/fence_toy", testdata(t, "fence_toy"), 0o755)
		c.ownSbin(n, "/var/lib/fence_toy "+programs)
	}
	return c
}

// converse goes through the session on the first node.
func (c *cluster) converse(pacemaker bool) {
	c.t.Helper()
	done := 0
	for _, x := range session(c.t) {
		if x.ours && pacemaker {
			continue
		}
		ask := func() (bool, string) {
			r := c.run(directors[0], "bash", "-o", "pipefail", "-c", "cd /tmp; export PATH=/usr/sbin:/usr/bin OCF_ROOT=/usr/lib/ocf; "+x.line)
			got := r.out + r.err
			if r.code != 0 {
				got += fmt.Sprintf("[%d]\n", r.code)
			}
			return got == x.want, fmt.Sprintf("$ %s\n%swant:\n%s", x.line, got, x.want)
		}
		if x.again {
			c.until("the answer", ask)
		} else if ok, seen := ask(); !ok {
			c.t.Error(seen)
		}
		done++
	}
	c.t.Logf("%d exchanges", done)
}

// TestSession has the commands, from /usr/sbin, answer on a running cluster as
// Pacemaker's do on theirs.
func TestSession(t *testing.T) {
	c := sessionCluster(t, "/lab/bin/*")
	for _, n := range directors {
		c.write(n, "/etc/ha.d/ha.cf", calm, 0o600)
	}
	c.form()
	c.converse(false)

	c.sub("a shutdown lock is cleared", func(t *testing.T, c *cluster) {
		at := directors[0]
		c.ok(at, "sh", "-ec", "crm_attribute -n shutdown-lock -v true; crm_resource -M -r b -N litsha23; crm_resource --wait")
		c.stop("litsha23")
		c.formed("litsha21", "litsha22")
		c.says(at, []string{"crm_resource", "-Y", "-r", "b"}, "'b' is locked to node litsha23")
		if r := c.run(at, "crm_resource", "-R", "-r", "a", "-N", "litsha23"); r.code != 102 || !strings.Contains(r.err, "is not online") {
			t.Errorf("a has no lock: %v", r)
		}
		c.ok(at, "crm_resource", "-R", "-r", "b", "-N", "litsha23")
		c.says(at, []string{"crm_resource", "-W", "-r", "b"}, "running on: litsha21")
	})
	c.sub("the file of crm_mon does not outlive the daemon", func(t *testing.T, c *cluster) {
		c.ok("litsha22", "crm_mon", "-d", "-p", "/tmp/pid", "-h", "/tmp/page")
		c.says("litsha22", []string{"cat", "/tmp/page"}, "Current DC")
		c.kill("litsha22")
		c.says("litsha22", []string{"cat", "/tmp/page"}, "is unknown")
	})
}

// calm has timers that a busy machine does not disturb, for tests in which nobody dies.
var calm = withDeadtime(hacf, 10*time.Second)

// TestSessionOfPacemaker sees that the session is what Debian's Pacemaker and Corosync
// answer on the same three nodes. It says nothing about this program.
func TestSessionOfPacemaker(t *testing.T) {
	if os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: it checks testdata/session.txt, which \"make session-oracle\" does after a change of that")
	}
	needs(t, "/usr/sbin/corosync", "/usr/sbin/pacemakerd")
	c := sessionCluster(t, "")
	conf := "totem {\nversion: 2\ncluster_name: lab\ntransport: udpu\n}\nsystem {\nsched_rr: no\n}\nquorum {\nprovider: corosync_votequorum\n}\nnodelist {\n"
	for i, n := range directors {
		conf += fmt.Sprintf("node {\nname: %s\nnodeid: %d\nring0_addr: 192.168.68.%d\n}\n", n, i+1, 201+i)
	}
	for _, n := range directors {
		c.write(n, "/var/lib/corosync/conf", conf+"}\n", 0o644)
		c.ok(n, "sh", "-ec", "chmod 755 /var/lib /var/log; chmod 1777 /dev/shm; install -d -o hacluster -g haclient /var/log/pacemaker /var/lib/pacemaker; corosync -c /var/lib/corosync/conf >/dev/null 2>&1")
		if _, err := c.nodes[n].Start("/usr/sbin/pacemakerd", "-f"); err != nil {
			t.Fatal(err)
		}
	}
	c.says(directors[0], []string{"/usr/sbin/crm_mon", "-1"}, "Online: [ litsha21 litsha22 litsha23 ]")
	c.converse(true)
}
