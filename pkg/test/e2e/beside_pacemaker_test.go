package e2e

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

// contender is one cluster manager on a lab of its own, driven by its own commands.
type contender struct {
	*pacemakerLab
	// dir has the commands.
	dir string
}

func newContender(t *testing.T, product string, deadtime time.Duration) *contender {
	c := &contender{newPacemakerLab(t), "/usr/sbin"}
	c.slow = 15
	c.setToken(deadtime)
	if product == "pacemaker" {
		c.startPacemaker()
	} else {
		for _, name := range directors {
			c.write(name, "/etc/ha.d/authkeys", "auth 1\n1 aes-gcm "+strings.Repeat("5f", 32)+"\n", 0o600)
			c.write(name, "/etc/ha.d/ha.cf", fmt.Sprintf("node %s\nkeepalive %dms\ndeadtime %dms\nucast eth1 192.168.68.201\nucast eth1 192.168.68.202\nucast eth1 192.168.68.203\ncrm yes\n",
				strings.Join(directors, " "), deadtime.Milliseconds()/4, deadtime.Milliseconds()), 0o600)
		}
		c.dir = "/lab/bin"
		c.form()
	}
	c.do("crm_attribute", "-n", "stonith-enabled", "-v", "false")
	c.do("crm_attribute", "-t", "rsc_defaults", "-n", "resource-stickiness", "-v", "1")
	return c
}

func (c *contender) editCorosync(script string) {
	for _, name := range directors {
		c.ok(name, "sed", "-i", script, "/var/lib/corosync/corosync.conf")
	}
}

func (c *contender) setToken(token time.Duration) {
	c.editCorosync(fmt.Sprintf("/^cluster_name/a token: %d\\ntoken_coefficient: 0", token.Milliseconds()))
}

func (c *contender) do(command string, args ...string) string {
	r := c.runWithin(15*patience, directors[0], append([]string{c.dir + "/" + command}, args...)...)
	if r.code != 0 {
		c.t.Fatal(r)
	}
	return r.out + r.err
}

func (c *cluster) usageOf(name string) lab.Usage {
	u, err := c.nodes[name].Usage()
	must(c.t, err)
	return u
}

// usage is the CPU time of all nodes, agents and commands included, and the memory of the largest.
func (c *contender) usage() (cpu time.Duration, megabytes int64) {
	for _, name := range directors {
		u := c.usageOf(name)
		cpu, megabytes = cpu+u.CPU, max(megabytes, u.RSS>>20)
	}
	return cpu, megabytes
}

// measure logs the time until the DC is idle again, and the CPU time used by then.
func (c *contender) measure(what string, work func()) {
	dc := strings.TrimSpace(c.do("crmadmin", "-Dq"))
	before, _ := c.usage()
	began := time.Now()
	work()
	busy := time.Now()
	c.until("the DC idle for two seconds", func() (bool, string) {
		time.Sleep(time.Since(began) / 20) // asking costs CPU too
		r := c.run(dc, c.dir+"/crmadmin", "-S", dc)
		if !strings.Contains(r.out+r.err, "S_IDLE") {
			busy = time.Now()
		}
		return time.Since(busy) > 2*time.Second, r.String()
	})
	after, megabytes := c.usage()
	c.t.Logf("%s: %.1f s, %.1f CPU-s, %d MB", what, busy.Sub(began).Seconds(), (after - before).Seconds(), megabytes)
}

// TestBesidePacemaker gives Debian's Pacemaker and Quorate the same work in turn, with
// Debian's agents and equal timers, and logs what it costs.
func TestBesidePacemaker(t *testing.T) {
	if os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: a measurement of some minutes; it needs QUORATE_LONG=1")
	}
	for _, n := range []int{100, 1000} {
		for _, product := range []string{"pacemaker", "quorate"} {
			t.Run(fmt.Sprint(n, "/", product), func(t *testing.T) { newContender(t, product, 3*time.Second).work(n) })
		}
	}
}

func floatingPrimitive() string {
	return `<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="ip-a">` +
		`<nvpair id="ip-a1" name="ip" value="` + floating.String() + `"/></instance_attributes></primitive>`
}

// prefer brings the address to a node. crm_resource --move would refuse if it is there already.
func (c *contender) prefer(node string) {
	c.do("cibadmin", "-C", "-o", "constraints", "-X", `<rsc_location id="prefer" rsc="ip" score="INFINITY" node="`+node+`"/>`)
}

// crash returns how long another node takes to have the address.
func (c *contender) crash(victim string) time.Duration {
	sampler := c.lab.NewSampler(floating, 2*time.Millisecond)
	defer sampler.Stop()
	ctx, cancel := context.WithTimeout(c.t.Context(), 15*patience)
	defer cancel()
	crashed := time.Now()
	must(c.t, c.nodes[victim].Crash())
	at, err := sampler.Wait(ctx, func(owners []string) bool { return len(owners) == 1 && owners[0] != victim })
	must(c.t, err)
	return at.Sub(crashed).Round(time.Millisecond)
}

func (c *contender) work(n int) {
	victim := directors[2]
	resources := "<resources>" + floatingPrimitive()
	for i := range n {
		resources += fmt.Sprintf(`<primitive id="d%d" class="ocf" provider="pacemaker" type="Dummy"><operations><op id="d%[1]d-m" name="monitor" interval="1h" timeout="60s"/></operations></primitive>`, i)
	}
	c.write(directors[0], "/var/lib/resources.xml", resources+"</resources>", 0o644)
	c.measure("load", func() { c.do("cibadmin", "-R", "-o", "resources", "-x", "/var/lib/resources.xml") })
	c.measure("refresh", func() {
		if r := c.runWithin(15*patience, directors[0], c.dir+"/crm_resource", "--refresh"); r.code != 0 {
			c.t.Log(r) // Pacemaker's can lose its connection at 1,000 resources
		}
	})
	c.measure("move the address", func() { c.prefer(victim) })
	c.measure("standby", func() { c.do("crm_attribute", "-N", directors[1], "-n", "standby", "-v", "on") })

	c.owned(floating, victim)
	dc := strings.TrimSpace(c.do("crmadmin", "-Dq"))
	c.t.Logf("crash (of the DC: %v): the address is back after %v", dc == victim, c.crash(victim))
}
