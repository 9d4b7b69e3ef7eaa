package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

// switchScript is a fence agent that does what its power switch is told: the test is the
// switch, reads the request on the disk of the node and writes the answer beside it.
const switchScript = `#!/bin/sh
while read -r line; do case $line in action=*) action=${line#*=};; plug=*) plug=${line#*=};; switch=*) switch=${line#*=};; esac; done
case $action in
metadata) echo '<resource-agent name="fence_switch"><parameters><parameter name="plug"/><parameter name="switch"/></parameters><actions><action name="on"/><action name="off"/><action name="reboot"/><action name="list"/><action name="monitor"/></actions></resource-agent>'; exit 0;;
monitor) test -d "$switch"; exit;;
list) printf 'litsha21,\nlitsha22,\nlitsha23,\n'; exit 0;;
esac
rm -f "$switch/answer"
echo "$action $plug" >"$switch/new" && mv "$switch/new" "$switch/request"
until test -s "$switch/answer"; do sleep 0.02; done
read -r answer <"$switch/answer"
test "$answer" = ok || { echo "the switch says: $answer" >&2; exit 1; }
`

const (
	switchAgent = "fence_switch"
	switchDir   = "/var/lib/switch"
)

// power is the power switch of all nodes. The function that it returns ends it and
// tells what was asked for, by whom.
func (c *cluster) power() (done func() []string) {
	for _, n := range c.members() {
		c.write(n, switchDir+"/here", "", 0o600)
	}
	stop, ended := make(chan struct{}), make(chan struct{})
	var log []string
	once := func() {
		for _, n := range c.members() {
			dir := c.nodes[n].Disk(switchDir)
			b, err := os.ReadFile(filepath.Join(dir, "request"))
			if err != nil {
				continue
			}
			_ = os.Remove(filepath.Join(dir, "request"))
			action, plug, _ := strings.Cut(strings.TrimSpace(string(b)), " ")
			log = append(log, n+": "+action+" "+plug)
			answer := "ok"
			if !c.nodes[plug].Up() {
				log = append(log, "which is off already")
			} else if err := c.nodes[plug].Crash(); err != nil {
				answer = err.Error()
			}
			if err := os.WriteFile(filepath.Join(dir, "answer"), []byte(answer+"\n"), 0o600); err != nil {
				log = append(log, err.Error())
			}
		}
	}
	go func() {
		defer close(ended)
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-stop:
				return
			case <-tick.C:
				once()
			}
		}
	}()
	return func() []string {
		close(stop)
		<-ended
		return log
	}
}

// powered is a configuration with the power switch and an address.
const powered = `<configuration><crm_config>` + withFencing + `</crm_config>NODES<resources>
<primitive id="power" class="stonith" type="` + switchAgent + `"><instance_attributes id="power-p"><nvpair id="power-s" name="switch" value="` + switchDir + `"/><nvpair id="power-d" name="pcmk_delay_base" value="litsha21:5s"/></instance_attributes></primitive>
` + guarded + `</resources><constraints/>
<rsc_defaults><meta_attributes id="d"><nvpair id="d-s" name="resource-stickiness" value="1000"/></meta_attributes></rsc_defaults></configuration>`

// stuckScript is an agent that cannot stop what it has started.
const stuckScript = `#!/bin/sh
case $1 in meta-data) exit 3;; start) touch /run/stuck;; stop) test ! -e /run/stuck;; monitor) test -e /run/stuck || exit 7;; esac
`

// Two nodes and a power switch: whatever separates them, one goes off before the other has
// what it ran; so does a node that cannot stop a resource, and one that an administrator
// has fenced. Who comes back behind a cut cable does not shoot.
func TestPowerSwitch(t *testing.T) {
	t.Parallel()
	a, b := "litsha21", "litsha22"
	c := newCluster(t, a, b)
	both := func(f func(name string)) { f(a); f(b) }
	ready := func(n string) {
		c.agents(n, nil)
		c.write(n, "/var/lib/test-stuck", stuckScript, 0o755)
		c.ok(n, "cp", "/var/lib/test-stuck", "/usr/lib/ocf/resource.d/test/stuck")
	}
	both(func(n string) {
		c.write(n, "/etc/ha.d/ha.cf", strings.Replace(hacf, "node litsha23\n", "", 1), 0o600)
		ready(n)
	})
	c.form()
	done := c.power()
	c.replace(a, powered)
	c.says(a, []string{"crm_mon", "-1"}, "power\t(stonith:fence_switch):\t Started ")
	s := c.lab.NewSampler(floating, time.Millisecond)
	defer s.Stop()
	// off waits until a node is off, and has the other take over.
	off := func(dead, alive string) {
		t.Helper()
		c.until(dead+" is off", func() (bool, string) { return !c.nodes[dead].Up(), c.run(alive, "crm_mon", "-1", "-m2").String() })
		delete(c.daemons, dead)
		c.owned(floating, alive)
	}
	back := func(n string, then func() error) {
		t.Helper()
		if err := c.nodes[n].Boot(); err != nil {
			t.Fatal(err)
		}
		if err := then(); err != nil {
			t.Fatal(err)
		}
		ready(n)
		c.start(n)
	}

	// Both would shoot, and litsha21 is given five seconds.
	cut := func() error { return c.nodes[b].Cut("eth1") }
	if err := cut(); err != nil {
		t.Fatal(err)
	}
	off(b, a)
	back(b, cut)
	c.says(b, []string{"crm_mon", "-1"}, "has not been seen since the cluster started, so it is not shot")
	if err := c.nodes[b].Mend("eth1"); err != nil {
		t.Fatal(err)
	}
	c.formed(a, b)

	// The address goes with what cannot be stopped.
	c.ok(a, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="stuck" class="ocf" provider="test" type="stuck"><meta_attributes id="m"><nvpair id="m-r" name="target-role" value="Stopped"/></meta_attributes></primitive>`)
	c.ok(a, "cibadmin", "-C", "-o", "constraints", "-X", `<rsc_colocation id="with" rsc="stuck" with-rsc="vip" score="INFINITY"/>`)
	c.ok(a, "crm_resource", "-r", "stuck", "-m", "-p", "target-role", "-v", "Started")
	c.says(a, []string{"crm_mon", "-1"}, "stuck\t(ocf:test:stuck):\t Started "+a)
	c.ok(a, "crm_resource", "-r", "stuck", "-M", "-N", b)
	off(a, b)
	c.says(b, []string{"crm_mon", "-1"}, "stuck\t(ocf:test:stuck):\t Started "+b)
	c.says(b, []string{"stonith_admin", "--history", a}, "reboot of "+a+" successful: delegate="+b+", client=crmd, origin=")
	back(a, func() error { return nil })
	c.formed(a, b)

	c.ok(a, "stonith_admin", "--fence", b)
	c.ok(a, "quorate", "restart") // it must not forget the fencing
	off(b, a)
	c.says(a, []string{"stonith_admin", "--history", b}, "turning off of "+b+" successful: delegate="+a+", client=stonith_admin.")
	neverTwice(t, s)
	if got := strings.Join(done(), ", "); got != a+": reboot "+b+", "+b+": reboot "+a+", "+a+": off "+b {
		t.Errorf("the switch was asked for %s", got)
	}
}

// switchPlugin is the same switch as a plug-in of cluster-glue.
const switchPlugin = `#!/bin/sh
case $1 in
gethosts) echo "$hostlist"; exit 0;;
getconfignames) echo switch hostlist; exit 0;;
status) test -d "$switch"; exit;;
getinfo-*) echo "a power switch"; exit 0;;
reset|on|off) ;;
*) exit 1;;
esac
rm -f "$switch/answer"
echo "$1 $2" >"$switch/new" && mv "$switch/new" "$switch/request"
until test -s "$switch/answer"; do sleep 0.02; done
grep -q '^ok$' "$switch/answer"
`

// With haresources, too, nothing of a dead node is taken before the device that ha.cf
// names has reset it.
func TestStonithOfHaCf(t *testing.T) {
	if _, err := exec.LookPath("stonith"); err != nil {
		t.Skipf("SKIPPED: cluster-glue is needed: %v", err)
	}
	seedrow.Shows(t, "002-013", "002-020", "002-035", "002-057")
	t.Parallel()
	hacf := strings.Replace(lanHaCf, "ping 192.168.10.9\nrespawn hacluster /usr/lib/heartbeat/ipfail\n", "stonith external/switch /etc/ha.d/conf/stonith.switch\n", 1)
	p := newV1Pair(t, [2]string{slave5, slave6}, "192.168.10", hacf, "slave5 192.168.10.52\n", nil)
	for _, n := range p.members() {
		p.write(n, "/var/lib/switch.plugin", switchPlugin, 0o755)
		p.ok(n, "sh", "-ec", "cd /usr/lib/stonith/plugins; mount -t tmpfs plugins external; cp /var/lib/switch.plugin external/switch")
		p.write(n, "/etc/ha.d/conf/stonith.switch", "# switch and nodes\n"+switchDir+" slave5 slave6\n", 0o600)
	}
	done := p.power()
	p.form()
	p.owned(second52, slave5)
	p.kill(slave5) // its guard would let go, but the address may only move after the reset
	p.until(slave5+" is off", func() (bool, string) {
		return !p.nodes[slave5].Up(), p.run(slave6, "crm_mon", "-1", "-m2").String()
	})
	p.owned(second52, slave6)
	p.says(slave6, []string{"stonith_admin", "--history", slave5}, "reboot of slave5 successful: delegate=slave6, client=crmd")
	if got := strings.Join(done(), ", "); got != "slave6: reset slave5" {
		t.Errorf("the switch was asked for %s", got)
	}
}
