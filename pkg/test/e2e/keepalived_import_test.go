package e2e

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// These tests run one keepalived.conf under Debian's keepalived and, imported, under Quorate.
// n1 has the highest priority. The script of n3 always fails, which leaves no choice of a successor.

const (
	comparedFile = "/var/lib/keepalived.conf"
	comparedLog  = "/var/lib/notified"
	// comparedHead defines what an instance may track, and $NOTIFY.
	comparedHead = `global_defs {
	script_user root
}
vrrp_script healthy {
	script "/var/lib/probe 'two words' a&b"
	timeout 20
}
vrrp_script light {
	script "/usr/bin/test ! -e /run/slow"
	timeout 20
	weight -60
}
vrrp_track_process proxy {
	process proxy
}
vrrp_script proxy {
	script "/usr/bin/pgrep -x proxy"
	timeout 20
}
track_file drained {
	file /run/drained
	weight 0
}
$NOTIFY= \
notify_master "/var/lib/record master 'a b' c&d" \
notify_backup "/var/lib/record backup" \
notify_fault "/var/lib/record fault" \
notify_stop "/var/lib/record stop" \
notify "/var/lib/record any"
$COMMON= \
interface eth0 \
@n1 priority 250 \
@n2 priority 200 \
@n3 priority 150
`
	comparedAddress = "virtual_ipaddress {\n192.0.2.10/24\n}\n"
	comparedMaster  = "@n1 state MASTER\n"
)

func comparedInstance(name string, id int, body ...string) string {
	return fmt.Sprintf("vrrp_instance %s {\nvirtual_router_id %d\n$COMMON\n$NOTIFY\ntrack_script {\nhealthy\n}\n%s}\n", name, id, strings.Join(body, ""))
}

// comparedStep is a fault or its repair, and the states of n1 and n2 that follow. A node that is down has none.
type comparedStep struct {
	name   string
	do     func(*comparison)
	n1, n2 string
}

func onFirst(line string) func(*comparison) {
	return func(c *comparison) { c.ok("n1", "sh", "-c", line) }
}

var (
	scriptFails    = comparedStep{"script fails", onFirst("touch /var/lib/sick"), "FAULT", "MASTER"}
	scriptRecovers = comparedStep{"script recovers", onFirst("rm /var/lib/sick"), "MASTER", "BACKUP"}
	ownerCrashes   = comparedStep{"owner crashes", func(c *comparison) { c.powerCycle("n1") }, "", "MASTER"}
	ownerReturns   = comparedStep{"owner returns", func(c *comparison) { c.startProxy("n1"); c.startProduct("n1") }, "MASTER", "BACKUP"}
	ownerStops     = comparedStep{"owner stops", func(c *comparison) { c.signal("n1", syscall.SIGTERM); c.ended("n1") }, "STOP", "MASTER"}
)

func TestImportActsAsKeepalived(t *testing.T) {
	t.Parallel()
	compareWithKeepalived(t, comparedInstance("web", 1, comparedMaster, comparedAddress), scriptFails, scriptRecovers)
}

func TestImportActsAsKeepalivedInEveryFault(t *testing.T) {
	if os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: it takes some minutes, and needs QUORATE_LONG=1")
	}
	t.Run("master", func(t *testing.T) {
		compareWithKeepalived(t, comparedInstance("web", 1, comparedMaster, comparedAddress, "@n1 nopreempt\n"), ownerCrashes, ownerReturns, ownerStops)
	})
	t.Run("last node", func(t *testing.T) {
		compareWithKeepalived(t, comparedInstance("web", 1, comparedMaster, comparedAddress),
			comparedStep{"two of three crash", func(c *comparison) { c.powerCycle("n1", "n3") }, "", "MASTER"}, ownerReturns)
	})
	t.Run("tracking", func(t *testing.T) {
		compareWithKeepalived(t, comparedInstance("web", 1, comparedMaster, comparedAddress, "track_process {\nproxy\n}\ntrack_file {\ndrained\n}\ntrack_script {\nlight\n}\n"),
			comparedStep{"file says 1", onFirst("echo 1 >/run/drained"), "FAULT", "MASTER"},
			comparedStep{"file says 0", onFirst("echo 0 >/run/drained"), "MASTER", "BACKUP"},
			comparedStep{"weighted script fails", onFirst("touch /run/slow"), "BACKUP", "MASTER"},
			comparedStep{"weighted script fails everywhere", func(c *comparison) { c.ok("n2", "touch", "/run/slow") }, "MASTER", "BACKUP"},
			comparedStep{"weighted script recovers on n2", func(c *comparison) { c.ok("n2", "rm", "/run/slow") }, "BACKUP", "MASTER"},
			comparedStep{"weighted script recovers", onFirst("rm /run/slow"), "MASTER", "BACKUP"},
			comparedStep{"process dies", onFirst("kill $(pgrep -x proxy)"), "FAULT", "MASTER"},
			comparedStep{"process returns", func(c *comparison) { c.startProxy("n1") }, "MASTER", "BACKUP"})
	})
	t.Run("preempt_delay", func(t *testing.T) {
		compareWithKeepalived(t, comparedInstance("web", 1, comparedAddress, "@n1 preempt_delay 4\n"), scriptFails, scriptRecovers, ownerCrashes, ownerReturns)
	})
	t.Run("nopreempt", func(t *testing.T) {
		compareWithKeepalived(t, comparedInstance("web", 1, comparedAddress, "nopreempt\n"), scriptFails,
			comparedStep{"script recovers", scriptRecovers.do, "BACKUP", "MASTER"})
	})
	t.Run("no address", func(t *testing.T) {
		compareWithKeepalived(t, comparedInstance("role", 1, comparedMaster), scriptFails, scriptRecovers, ownerCrashes, ownerReturns)
	})
	t.Run("sync group", func(t *testing.T) {
		compareWithKeepalived(t, "vrrp_sync_group both {\ngroup {\nweb\ninside\n}\n$NOTIFY\n}\n"+comparedInstance("web", 1, comparedMaster, comparedAddress)+
			comparedInstance("inside", 2, comparedMaster, "virtual_ipaddress {\n10.0.0.254/24 dev eth1\n}\n"), scriptFails, scriptRecovers, ownerCrashes, ownerReturns)
	})
}

// comparison is the lab of one product.
type comparison struct {
	*guideLab
	conf       string
	keepalived bool
}

// comparedOutcome is who has the address after a step, and the calls of the scripts in it, by node and script.
type comparedOutcome struct {
	Step   string
	Owners []string
	Calls  map[string][]string
}

func compareWithKeepalived(t *testing.T, instances string, steps ...comparedStep) {
	if _, err := os.Stat("/usr/sbin/keepalived"); err != nil {
		t.Skipf("SKIPPED: keepalived is needed: %v", err)
	}
	var outcomes [2][]comparedOutcome
	for i, product := range []string{"keepalived", "quorate"} {
		if !t.Run(product, func(t *testing.T) {
			c := &comparison{newGuideLab(t, "192.0.2.%d/24"), comparedHead + instances, product == "keepalived"}
			if c.keepalived {
				// The kernel tells it of processes only in the first network namespace, so a script has to look.
				c.conf = strings.ReplaceAll(c.conf, "track_process {", "track_script {")
			}
			c.begin()
			for _, s := range steps {
				outcomes[i] = append(outcomes[i], c.step(s))
			}
		}) {
			return
		}
	}
	if diff := cmp.Diff(outcomes[0], outcomes[1]); diff != "" && outcomes[0] != nil && outcomes[1] != nil {
		t.Errorf("-keepalived +quorate:\n%s", diff)
	}
}

// begin brings n1 to serve. The script of n2 fails until then, so that no race decides.
func (c *comparison) begin() {
	for _, name := range c.names {
		c.write(name, comparedFile, c.conf, 0o644)
		c.write(name, "/var/lib/probe", "#!/bin/sh\n[ \"$1,$2\" = 'two words,a&b' ] && [ ! -e /var/lib/sick ]\n", 0o755)
		c.write(name, "/var/lib/record", "#!/bin/sh\nIFS=,; echo \"$*\" >>"+comparedLog+"\n", 0o755)
		c.ok(name, "sh", "-c", "cp /bin/sleep /var/lib/proxy; echo 0 >/run/drained; touch "+comparedLog+" /var/lib/sick")
		c.startProxy(name)
	}
	c.ok("n1", "rm", "/var/lib/sick")
	if c.keepalived {
		for _, name := range c.names {
			c.startProduct(name)
		}
	} else {
		for _, name := range c.names {
			c.write(name, "/etc/ha.d/ha.cf", "node n1 n2 n3\nucast eth2 10.0.1.1\nucast eth2 10.0.1.2\nucast eth2 10.0.1.3\nkeepalive 500ms\ndeadtime 5\ninitdead 10\ncrm yes\n", 0o600)
			c.write(name, "/etc/ha.d/authkeys", authkeys, 0o600)
		}
		c.form()
		c.quorate("fence disable", 0, "")
		c.expectExit("n1", 0, "quorate import keepalived "+comparedFile+" --apply")
	}
	c.await("MASTER", "FAULT")
	c.ok("n2", "rm", "/var/lib/sick")
	c.await("MASTER", "BACKUP")
}

func (c *comparison) startProduct(name string) {
	if !c.keepalived {
		c.start(name)
		return
	}
	p, err := c.nodes[name].Start("/usr/sbin/keepalived", "--vrrp", "--dont-fork", "--log-console", "--no-syslog", "-f", comparedFile)
	must(c.t, err)
	c.daemons[name] = p
}

func (c *comparison) startProxy(name string) {
	_, err := c.nodes[name].Start("/var/lib/proxy", "infinity")
	must(c.t, err)
	c.says(name, []string{"ps", "-eo", "comm"}, "proxy")
}

// calls returns the lines that the scripts of a node have written.
func (c *comparison) calls(name string) []string {
	return strings.FieldsFunc(c.diskFile(name, comparedLog), func(r rune) bool { return r == '\n' })
}

// await waits until both kinds of script have told every instance and group of the states, and the address is with the master.
func (c *comparison) await(n1, n2 string) {
	c.t.Helper()
	blocks := strings.Count(c.conf, "\n$NOTIFY\n")
	for name, state := range map[string]string{"n1": n1, "n2": n2, "n3": "FAULT"} {
		c.until(name+" in state "+state, func() (bool, string) {
			told, entered, own := map[string]string{}, 0, 0
			for _, line := range c.calls(name) {
				if words := strings.Split(line, ","); words[0] == "any" {
					if told[words[2]] = words[3]; words[3] == state {
						entered++
					}
				} else if words[0] == strings.ToLower(state) {
					own++
				}
			}
			states := slices.Collect(maps.Values(told))
			return state == "" || own == entered && slices.Equal(states, slices.Repeat([]string{state}, blocks)), strings.Join(c.calls(name), "\n")
		})
		if state == "MASTER" && strings.Contains(c.conf, comparedAddress) {
			c.owned(virtualAddress, name)
		}
	}
}

func (c *comparison) step(s comparedStep) comparedOutcome {
	c.t.Helper()
	before := map[string]int{}
	for _, name := range c.names {
		before[name] = len(c.calls(name))
	}
	s.do(c)
	c.await(s.n1, s.n2)
	out := comparedOutcome{s.name, c.lab.Sample(virtualAddress), map[string][]string{}}
	for _, name := range c.names {
		for _, line := range c.calls(name)[before[name]:] {
			// keepalived starts scripts at once, so only the calls of one script have an order.
			words := strings.Split(line, ",")
			key := name + " " + words[0]
			if words[0] == "any" {
				// The import knows one priority: that of n1, without weights.
				if key += " " + words[2]; name != "n1" || strings.HasPrefix(s.name, "weighted") {
					words[len(words)-1] = "PRIORITY"
				}
			}
			out.Calls[key] = append(out.Calls[key], strings.Join(words, ","))
		}
	}
	c.t.Logf("%+v", out)
	return out
}
