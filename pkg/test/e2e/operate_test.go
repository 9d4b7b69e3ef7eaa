package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

const operatedHaCf = `node litsha21 litsha22 litsha23
keepalive 200ms
deadtime 3
initdead 6
ucast eth1 192.168.68.201
ucast eth1 192.168.68.202
ucast eth1 192.168.68.203
metrics 0.0.0.0:9664
crm yes
`

// operatedCluster takes running daemons to an address on litsha21 in two commands.
func operatedCluster(t *testing.T, programs ...string) *cluster {
	t.Helper()
	for _, p := range programs {
		if _, err := exec.LookPath(p); err != nil {
			t.Skipf("SKIPPED: %s is not installed", p)
		}
	}
	c := newCluster(t)
	for _, n := range directors {
		c.write(n, "/etc/ha.d/ha.cf", operatedHaCf, 0o600)
		c.write(n, "/etc/ha.d/authkeys", strings.Replace(authkeys, "sha1", "aes-gcm", 1), 0o600)
		c.write(n, switchDir+"/here", "", 0o600)
	}
	c.form()
	c.eventuallyPrints("litsha22", "quorate events", "quorum formed")
	c.expectExit("litsha22", 0, "quorate fence disable")
	c.expectExit("litsha22", 0, "quorate resource add vip IPaddr ip="+floating.String()+" --prefer litsha21", "vip is running on litsha21")
	c.eventuallyPrints("litsha22", "quorate events", "vip started on litsha21 in ")
	return c
}

// expectExit runs a shell line once, and checks its exit code and what it prints.
func (c *cluster) expectExit(node string, code int, line string, texts ...string) {
	c.t.Helper()
	r := c.sh(node, line)
	for _, text := range append(texts, "") {
		if r.code != code || !strings.Contains(r.out+r.err, text) {
			c.t.Fatalf("want exit code %d and %q: %v", code, text, r)
		}
	}
}

// eventuallyPrints repeats a shell line until it prints all texts.
func (c *cluster) eventuallyPrints(node, line string, texts ...string) {
	c.t.Helper()
	c.says(node, []string{"sh", "-c", line}, texts...)
}

func TestEditCommands(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t, "ping")
	c.ok("litrout71", "ping", "-c", "1", "-W", "10", floating.String())
	run := func(code int, line string, texts ...string) {
		t.Helper()
		c.expectExit("litsha23", code, "quorate "+line, texts...)
	}

	before := c.ok("litsha23", "cibadmin", "-Q", "-o", "configuration")
	run(78, "resource add x IPaddr ipp=192.168.71.206", "did you mean ip?")
	run(78, "resource add x IPaddr ip="+floating.String(), "vip already manages")
	run(78, "resource set vip --avoid litsha21,litsha22,litsha23", "vip would be stopped")
	run(78, "fence enable", "no fence device")
	run(105, "resource add x IPadr", "did you mean IPaddr?")
	run(105, "resource move vpi litsha22", "did you mean vip?")
	run(65, "attrd_updater -n big -U $(printf %070000d 1)", "the limit is 65536")
	run(0, "node standby litsha21 --dry-run", "Move", "standby: ")
	run(0, "resource remove vip --dry-run", "would be removed")
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/podman"); err == nil {
		run(0, "resource add box podman image=box --dry-run", "release-timeout: 100s", "the takeover waits")
	} else {
		t.Log("SKIPPED: resource-agents is not installed")
	}
	if after := c.ok("litsha23", "cibadmin", "-Q", "-o", "configuration"); after != before {
		t.Fatalf("refusals and dry runs changed the configuration:\n%s", after)
	}

	run(0, "resource add slow Delay startdelay=1 stopdelay=0 mondelay=0 --group app --with vip --after vip --meta release-timeout=20s", "slow is running on litsha21")
	run(0, "resource add db Stateful --promotable", "promoted on")
	run(0, "resource move vip litsha22 --for 1h", "vip is running on litsha22", "slow is running on litsha22")
	run(0, "resource stop vip", "slow is disabled")
	run(0, "status", "HEALTHY")
	run(0, "resource start vip", "slow is running")
	run(78, "resource remove vip", "slow would be stopped")
	run(0, "resource remove slow")
	run(0, "node standby litsha22", "vip is running on litsha21")
	run(78, "resource move vip litsha22", "standby")
	run(0, "node online litsha22", "vip is running on litsha22")

	// Resources that are stuck in a loop do not hold up the edit of another.
	run(0, "resource add egg Dummy --meta target-role=Stopped")
	run(0, "resource add hen Dummy --after egg")
	run(0, "resource set egg --after hen --meta target-role= --force --no-wait")
	run(0, "resource set vip --op monitor.interval=4s --timeout 1m", "vip is running")
	run(0, "resource remove hen --force", "egg is running")

	run(1, "resource add far IPaddr ip=198.51.100.1", "198.51.100.1: ")
	run(2, "status", "DOWN", "far is stopped")
	run(0, "why far", "start of far failed on litsha21", "198.51.100.1: ")
	run(1, "crm_mon -s", "CLUSTER WARN: down: far")
	run(0, "resource set far ip=192.168.71.206 --no-wait")
	run(0, "resource retry far", "far is running")

	asked := c.power()
	run(0, "fence add pdu "+switchAgent+" switch="+switchDir, "pdu for litsha21", ": ok", "quorate fence enable")
	run(0, "fence enable")
	run(0, "doctor", "no problems found", "pdu for litsha23", "last success")
	run(78, "resource set pdu pcmk_host_list=litsha21,litsha22,litsha32", "no fence device can fence litsha23")
	run(78, "fence remove pdu", "no fence device")
	run(0, "stop --all", "has stopped")
	for _, n := range directors {
		if code := c.ended(n); code != 0 {
			t.Errorf("the daemon on %s ended with %d", n, code)
		}
	}
	if fenced, holders := asked(), c.lab.Sample(floating); len(fenced)+len(holders) > 0 {
		t.Errorf("fenced: %v; the address is still on %v", fenced, holders)
	}
	run(2, "status --json", `"daemon-down"`)
	run(0, "events", "vip started on litsha21", "stopped the cluster")
}

// TestEventsAndMetrics loses the DC, which has the address, and then the quorum, while
// Prometheus and "events --follow" watch.
func TestEventsAndMetrics(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t, "prometheus", "promtool", "curl")
	dc := c.dc(directors...)
	witness := c.other(dc)
	c.expectExit(witness, 0, "quorate resource set vip --prefer "+dc+"=200")
	c.eventuallyPrints(witness, "quorate events -n 1", dc+" in ")
	c.write("litrout71", "/var/lib/prometheus.yml", `scrape_configs:
  - {job_name: quorate, scrape_interval: 1s, static_configs: [{targets: ["192.168.71.201:9664", "192.168.71.202:9664", "192.168.71.203:9664"]}]}
`, 0o644)
	for node, line := range map[string]string{
		"litrout71": "prometheus --config.file=/var/lib/prometheus.yml --storage.tsdb.path=/tmp/data --web.listen-address=127.0.0.1:9090",
		witness:     "quorate events --follow >/tmp/followed",
	} {
		if _, err := c.nodes[node].Start("sh", "-c", "exec "+line); err != nil {
			t.Fatal(err)
		}
	}
	scraped := func(query string, want int) {
		t.Helper()
		c.says("litrout71", []string{"curl", "-s", "--data-urlencode", "query=" + query, "http://127.0.0.1:9090/api/v1/query"}, fmt.Sprintf(`,"%d"]`, want))
	}
	const healthz = "curl -s -w %{http_code} http://127.0.0.1:9664/healthz"
	scraped(`count(quorate_lease_margin_seconds > 0 and on (instance) quorate_health{state="healthy"} == 1)`, 3)
	c.expectExit(witness, 0, "curl -s http://127.0.0.1:9664/metrics | promtool check metrics")
	c.eventuallyPrints(witness, healthz, "healthy\n200")
	const active = "curl -s -w %{http_code} http://127.0.0.1:9664/active/vip"
	c.eventuallyPrints(dc, active, "active\n200")
	c.eventuallyPrints(witness, active, "not active here\n503")
	scraped(`count(quorate_failover_possible{lost="`+dc+`"} == 1)`, 3)

	if err := c.nodes[dc].Crash(); err != nil {
		t.Fatal(err)
	}
	delete(c.daemons, dc)
	owner := c.ownedByOther(floating, dc)
	moved, cause := fmt.Sprintf("vip moved %s -> %s in ", dc, owner), " s: "+dc+" stopped answering"
	c.eventuallyPrints(witness, "cat /tmp/followed", moved, cause)
	c.logged(witness, moved, cause)
	scraped(`quorate_resource_active{resource="vip",node="`+owner+`"}`, 1)
	c.expectExit(witness, 1, "quorate status", dc+" is offline: no member hears it")

	c.expectExit(witness, 107, "quorate stop", "would lose quorum")
	c.expectExit(c.other(dc, witness), 0, "quorate stop --force")
	scraped(`max(quorate_quorum)`, 0)
	c.eventuallyPrints(witness, healthz, "down\n503")
	c.eventuallyPrints(witness, active, "503")

	// The node that was dead learns what it missed, once, and still has what it knew.
	if err := c.nodes[dc].Boot(); err != nil {
		t.Fatal(err)
	}
	c.start(dc)
	c.eventuallyPrints(dc, "quorate events", "vip started on", moved, witness+" lost quorum")
	var list []struct{ Text string }
	if err := json.Unmarshal([]byte(c.ok(dc, "quorate", "events", "--json")), &list); err != nil || strings.Count(fmt.Sprint(list), dc+" stopped answering") != 1 {
		t.Errorf("want one entry for the failover: %v, %v", list, err)
	}
}

func TestStopNamesWhatKeepsRunning(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.form()
	owner := c.members()[1]
	c.ok(owner, "quorate", "fence", "disable")
	c.ok(owner, "quorate", "resource", "add", "db", "ocf:quorate:Dummy", "--prefer", owner)
	c.ok(owner, "crm_resource", "-r", "db", "--meta", "-p", "is-managed", "-v", "false")
	if r := c.run(owner, "quorate", "stop", "--all"); r.code != 0 || !strings.Contains(r.err, "db is unmanaged, and keeps running on "+owner) {
		t.Errorf("want success with a warning: %v", r)
	}
	c.ended(owner)
	c.start(owner)
	c.until("the warning without a probe", func() (bool, string) {
		r := c.run(owner, "quorate", "stop", "--dry-run")
		return strings.Contains(r.err, "db is unmanaged, and may keep running on "+owner), r.err
	})
}

func TestStopOfAllWithALostOwner(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.form()
	owner, other := c.members()[1], c.members()[2]
	c.ok(owner, "quorate", "fence", "disable")
	c.ok(owner, "quorate", "resource", "add", "db", "ocf:quorate:Dummy", "--prefer", owner, "--meta", "release-timeout=1h")
	c.powerCycle(owner)
	c.says(other, []string{"crm_mon", "-1"}, "Started "+owner+" (UNCLEAN)")
	c.ok(other, "crm_resource", "-r", "db", "--meta", "-p", "is-managed", "-v", "false")
	c.refuses(other, "db has not stopped", "quorate", "resource", "stop", "db")
	c.refuses(other, "db may still run on "+owner, "quorate", "stop", "--all")
}

func TestStopOfAllJustAfterAConfirmation(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.form()
	dc := c.dc(c.members()...)
	owner := c.other(dc)
	other := c.other(dc, owner)
	c.ok(owner, "quorate", "fence", "disable")
	c.ok(owner, "quorate", "resource", "add", "db", "ocf:quorate:Dummy", "--prefer", owner, "--meta", "release-timeout=1h")
	c.powerCycle(owner)
	c.says(other, []string{"crm_mon", "-1"}, "Started "+owner+" (UNCLEAN)")
	c.ok(other, "sh", "-c", "until stonith_admin --confirm "+owner+"; do sleep 0.2; done; quorate stop --all")
}

func TestNightlyMonitorHoldsNothingUp(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(noLossDeadtime)
	c.form()
	owner := c.members()[1]
	c.ok(owner, "quorate", "fence", "disable")
	c.ok(owner, "sh", "-c", `cibadmin -C -o resources -X "<primitive id='db' class='ocf' provider='quorate' type='Dummy'><operations>
<op id='nightly' name='monitor' interval='24h' interval-origin='$(date -ud 5hours +%FT%TZ)'/></operations></primitive>"`)
	c.ok(owner, "crm_resource", "--wait")
	c.ok(owner, "quorate", "resource", "move", "db", owner)
	c.says(owner, []string{"quorate", "restart"})
}
