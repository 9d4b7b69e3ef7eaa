package e2e

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/test/lab"
)

// trial watches a cluster with fencing on while mistakes are made in it.
type trial struct {
	*cluster
	mutator
	sampler *lab.Sampler
	// made counts the mistakes; some were refused, others accepted with a finding.
	made, refused, named int
}

// mistakeCount is how many mistakes a test makes: QUORATE_LONG=1 makes 500 in all.
func mistakeCount(short, long int) int {
	if os.Getenv("QUORATE_LONG") != "" {
		return long
	}
	return short
}

// newTrial pings the bystander from a client until the test ends. QUORATE_SEED chooses
// other mistakes.
func newTrial(c *cluster, client string, bystander netip.Addr) *trial {
	seed, _ := strconv.ParseUint(os.Getenv("QUORATE_SEED"), 10, 64)
	c.ownedByOther(bystander, "")
	probe, err := c.nodes[client].NewProbe(bystander, 20*time.Millisecond)
	if err != nil {
		c.t.Fatal(err)
	}
	x := &trial{cluster: c, mutator: mutator{rand.New(rand.NewPCG(seed, 22))}, sampler: c.lab.NewSampler(bystander, 50*time.Millisecond)}
	c.t.Cleanup(func() {
		defer probe.Stop()
		x.sampler.Stop()
		lost, pending, echoes := 0, 0, probe.Echoes()
		for _, e := range echoes {
			if pending++; !e.Answered.IsZero() {
				lost, pending = lost+pending-1, 0
			}
		}
		c.t.Logf("%d mistakes, %d refused, %d accepted with a finding; %d of %d pings lost", x.made, x.refused, x.named, lost, len(echoes))
		if lost > 0 || pending == len(echoes) {
			c.t.Error("the bystander did not answer every ping")
		}
	})
	return x
}

// note counts how the command that made a mistake ended, and reports whether it succeeded.
func (x *trial) note(what string, r result) bool {
	x.t.Logf("%s: %d %.300s", what, r.code, strings.TrimSpace(r.err))
	x.made++
	if r.code != 0 {
		x.refused++
	} else if r.err != "" {
		x.named++
	}
	return r.code == 0
}

// unharmed waits until the cluster is idle with all members. Nobody was fenced, and the
// bystander has not moved.
func (x *trial) unharmed() {
	x.t.Helper()
	names := x.members()
	x.until("an idle cluster with all members", func() (bool, string) {
		for _, n := range names {
			if request, err := os.ReadFile(x.nodes[n].Disk(switchDir, "request")); err == nil {
				x.t.Fatalf("%s fences: %s", n, request)
			}
		}
		if h := x.sampler.History(); len(h) > 1 {
			x.t.Fatalf("the bystander has moved: %v", h)
		}
		r := x.sh(names[0], "for n in "+strings.Join(names, " ")+"; do crmadmin -S $n; done 2>&1")
		return strings.Count(r.out, "S_IDLE") == 1 && strings.Count(r.out, "S_NOT_DC") == len(names)-1, r.String()
	})
}

const trialHaCf = `cluster trial
node litsha21 litsha22
node litsha23
keepalive 500ms
warntime 5
deadtime 10
initdead 30
udpport 694
ucast eth1 192.168.68.201
ucast eth1 192.168.68.202
ucast eth1 192.168.68.203
env quorum=majority
crm yes
`

func nvSet(tag, id, pairs string) string {
	s := fmt.Sprintf("<%s id=%q>", tag, id)
	for p := range strings.FieldsSeq(pairs) {
		name, value, _ := strings.Cut(p, "=")
		s += fmt.Sprintf("<nvpair id=%q name=%q value=%q/>", id+"-"+name, name, value)
	}
	return s + "</" + tag + ">"
}

func trialResource(id, provider, agent, params string) string {
	return fmt.Sprintf(`<primitive id="%[1]s" class="ocf" provider=%[2]q type=%[3]q>%[4]s<operations><op id="%[1]s-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>`,
		id, provider, agent, nvSet("instance_attributes", id+"-p", params))
}

// trialConfig is the bystander and a fence device, with more resources and constraints.
func trialConfig(resources, constraints string) string {
	return `<configuration><crm_config>` +
		nvSet("cluster_property_set", "cib-bootstrap-options", "stonith-enabled=true no-quorum-policy=stop cluster-delay=60s batch-limit=30 stonith-timeout=60s") +
		`</crm_config><nodes><node id="1" uname="litsha21"/><node id="2" uname="litsha22"/><node id="3" uname="litsha23"/></nodes><resources>` +
		trialResource("bystander", "heartbeat", "IPaddr", "ip="+floating.String()) +
		`<primitive id="power" class="stonith" type="` + switchAgent + `">` + nvSet("instance_attributes", "power-p", "switch="+switchDir) + `</primitive>` +
		resources + `</resources><constraints><rsc_location id="bystander-l" rsc="bystander" node="litsha21" score="100"/>` + constraints + `</constraints>` +
		`<op_defaults>` + nvSet("meta_attributes", "ops", "timeout=20s") + `</op_defaults></configuration>`
}

func newCRMTrial(t *testing.T) *trial {
	c := newCluster(t)
	for _, n := range directors {
		c.write(n, "/etc/ha.d/ha.cf", trialHaCf, 0o600)
		c.write(n, switchDir+"/here", "", 0o600)
	}
	c.form()
	c.ok("litsha21", "cibadmin", "-R", "-o", "configuration", "-X", trialConfig("", ""))
	return newTrial(c, "litrout71", floating)
}

func TestMistakesInTheCIB(t *testing.T) {
	t.Parallel()
	x := newCRMTrial(t)
	good := trialConfig(trialResource("ip", "heartbeat", "IPaddr", "ip=192.168.71.77 cidr_netmask=24 nic=eth0")+
		`<group id="g">`+nvSet("meta_attributes", "g-meta", "target-role=Started migration-threshold=3 resource-stickiness=10")+
		trialResource("fs", "quorate", "Filesystem", "device=tmpfs directory=/run/trial fstype=tmpfs")+
		trialResource("ip2", "heartbeat", "IPaddr2", "ip=192.168.71.88 cidr_netmask=24")+`</group>`+
		`<clone id="c">`+nvSet("meta_attributes", "c-meta", "promotable=true clone-max=2 clone-node-max=1")+trialResource("db", "quorate", "Stateful", "")+`</clone>`,
		`<rsc_order id="o" first="ip" then="g"/><rsc_location id="l" rsc="ip" node="litsha21" score="50"/>`)
	config, err := cib.ParseText(good, "configuration")
	if err != nil {
		t.Fatal(err)
	}
	dc := x.dc(directors...)
	load := func(text string) result { return x.run(dc, "cibadmin", "-R", "-o", "configuration", "-X", text) }
	reset := func(text string) {
		if r := load(text); r.code != 0 || r.err != "" {
			t.Fatalf("a good configuration: %v", r)
		}
		x.unharmed()
		x.ok(dc, "crm_resource", "--cleanup")
		x.unharmed()
	}
	allRun := func() {
		x.owned(netip.MustParseAddr("192.168.71.77"), "litsha21")
		x.ownedByOther(netip.MustParseAddr("192.168.71.88"), "")
	}

	// A typo is named at once and on every node, and correcting it is all that it takes.
	if r := load(strings.Replace(good, `name="ip" value="192.168.71.77"`, `name="ipp" value="192.168.71.77"`, 1)); r.code != 0 || !strings.Contains(r.err, "did you mean ip?") {
		t.Fatal(r)
	}
	x.unharmed()
	x.says(x.other(dc), []string{"crm_mon", "-1"}, "configuration: resource ip: required parameter ip")
	if r := x.run(dc, "crm_verify", "-L", "--strict"); r.code != 78 || !strings.Contains(r.err, "did you mean ip?") {
		t.Error(r)
	}
	load(good)
	allRun()

	for _, before := range []string{good, trialConfig("", "")} { // in running resources, then in new ones
		reset(before)
		for range mistakeCount(8, 150) {
			bad, what := x.config(config, "bystander")
			if x.note(what, load(string(cib.PrintCompact(bad)))) {
				x.unharmed()
				reset(before)
			}
		}
	}
	reset(good)
	allRun()
}

// No built-in agent fails to stop because its parameters are nonsense.
func TestNonsenseForEveryAgent(t *testing.T) {
	t.Parallel()
	x := newCRMTrial(t)
	var resources string
	for _, typ := range agents.Types() {
		meta, err := new(agentmeta.Catalog).Load(t.Context(), agentmeta.Name{Class: "ocf", Provider: "quorate", Type: typ})
		if err != nil {
			t.Fatal(err)
		}
		for i, value := range []string{"?", "nonsense", "/proc/no/such"} {
			params := ""
			for _, p := range meta.Params {
				if i == 0 || p.Required {
					params += p.Name + "=" + value + " "
				}
			}
			if params != "" {
				resources += trialResource(fmt.Sprint(typ, "-", i), "quorate", typ, params)
			}
		}
	}
	x.write("litsha21", "/var/lib/nonsense.xml", trialConfig(resources, ""), 0o600)
	x.note("nonsense", x.run("litsha21", "cibadmin", "-R", "-o", "configuration", "-x", "/var/lib/nonsense.xml"))
	x.says("litsha21", []string{"crm_mon", "-1"}, "Failed Resource Actions")
	x.unharmed()
	if status := x.ok("litsha21", "crm_mon", "-1"); strings.Contains(status, "blocked") {
		t.Error(matching(status, "stop"))
	}
}

func TestMistakesInHaCf(t *testing.T) {
	t.Parallel()
	x := newCRMTrial(t)
	for range mistakeCount(10, 100) {
		bad, what := x.text(trialHaCf)
		node := oneOf(x.mutator, directors...)
		x.write(node, "/etc/ha.d/ha.cf", bad, 0o600)
		r := x.run(node, "quorate", "reload")
		accepted := x.note(node+": "+what, r)
		if !accepted && !strings.Contains(r.err, "/etc/ha.d/ha.cf") {
			t.Errorf("the refusal names no file: %v", r)
		}
		x.unharmed()
		if x.write(node, "/etc/ha.d/ha.cf", trialHaCf, 0o600); accepted {
			x.ok(node, "quorate", "reload")
			x.unharmed()
		}
	}
}

func TestMistakesInHaresources(t *testing.T) {
	if _, err := exec.LookPath("stonith"); err != nil {
		t.Skipf("SKIPPED: cluster-glue is needed: %v", err)
	}
	t.Parallel()
	const (
		conf      = "node slave5 slave6\nkeepalive 500ms\ndeadtime 10\ninitdead 30\nbcast eth1\nauto_failback on\nstonith_host * external/switch " + switchDir + " slave5 slave6\n"
		bystander = "slave5 192.168.10.52\n"
		good      = "slave5 IPaddr::192.168.10.77/24/eth0 SendArp::192.168.10.77/eth0\nslave6 192.168.10.88/24 Filesystem::tmpfs::/run/trial::tmpfs\n"
	)
	p := newV1Pair(t, [2]string{slave5, slave6}, "192.168.10", conf, bystander+good, nil)
	for _, n := range p.members() {
		p.write(n, switchDir+"/plugin", switchPlugin, 0o755)
		p.ok(n, "sh", "-ec", "cd /usr/lib/stonith/plugins; mount -t tmpfs plugins external; cp "+switchDir+"/plugin external/switch")
	}
	p.form()
	p.owned(second52, slave5)
	x := newTrial(p.cluster, "client", second52)
	digest := func() string { return x.ok(slave5, "crm_attribute", "-q", "-G", "-n", "haresources-digest") }
	load := func(lines string) (r result) {
		for _, n := range x.members() {
			x.write(n, "/etc/ha.d/haresources", bystander+lines, 0o644)
			r = x.run(n, "quorate", "reload")
		}
		return r
	}
	original := digest()
	for range mistakeCount(8, 100) {
		bad, what := x.text(good)
		if r := load(bad); !x.note(what, r) {
			if !strings.Contains(r.err, "/etc/ha.d/haresources:") || digest() != original {
				t.Errorf("want file and line, and no change: %v", r)
			}
			continue
		}
		sameMeaning := strings.ReplaceAll(bad, "SLAVE", "slave") == good
		x.until("the mistake in force", func() (bool, string) { return sameMeaning || digest() != original, what })
		x.unharmed()
		load(good)
		x.until("the good file in force", func() (bool, string) { return digest() == original, what })
		x.unharmed()
	}
	x.unharmed()
}

// A node with damaged databases rejoins. If all are damaged, cib.xml brings the
// configuration back.
func TestDamagedState(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for _, n := range directors {
		c.write(n, "/etc/ha.d/ha.cf", trialHaCf, 0o600)
		c.write(n, switchDir+"/here", "", 0o600)
	}
	c.form()
	c.ok("litsha21", "cibadmin", "-R", "-o", "configuration", "-X", trialConfig("", ""))
	c.owned(floating, "litsha21")
	for _, damaged := range [][]string{{"litsha21"}, directors} {
		for _, n := range damaged {
			c.stop(n)
			c.ok(n, "truncate", "-s", "10000", "/var/lib/heartbeat/cluster.db", "/var/lib/heartbeat/crm/history.db", "/var/lib/heartbeat/hb_uuid")
		}
		c.start(damaged...)
		c.formed(directors...)
		c.owned(floating, "litsha21")
	}
	c.logged("litsha22", "cluster.db: the file is damaged", "cluster.db.damaged-")
	c.logged("litsha22", "history.db: the file is damaged", "history.db.damaged-")
	c.logged("litsha22", "hb_uuid: the file is damaged", "hb_uuid.damaged-")
}
