package e2e

import (
	"regexp"
	"strings"
	"testing"
)

const withFencing = `<cluster_property_set id="cib-bootstrap-options"><nvpair id="fencing" name="stonith-enabled" value="true"/></cluster_property_set>`

// fenceDevice is a device whose agent answers, but which reaches no node.
const fenceDevice = `<primitive id="power" class="stonith" type="` + fenceAgent + `"><instance_attributes id="power-p"><nvpair id="power-a" name="ipaddr" value="10.9.8.7"/><nvpair id="power-h" name="pcmk_host_list" value="nobody"/></instance_attributes></primitive>`

// fenceAgent answers as a fence agent does: it reads what to do, and for which device.
const (
	fenceAgent  = "fence_lab"
	fenceScript = `#!/bin/sh
while read -r line; do case $line in action=*) action=${line#*=};; ipaddr=*) device=${line#*=};; esac; done
[ "$action" = monitor ] && [ "$device" = 10.9.8.7 ]
`
)

// Two nodes alone, where a cut would give quorum to both: with fencing on, what a
// dead node ran waits for the word of an administrator, and everybody who asks is
// told so. The word is for this death only.
func TestConfirmDown(t *testing.T) {
	t.Parallel()
	c := newCluster(t, "litsha21", "litsha22")
	for _, n := range []string{"litsha21", "litsha22"} {
		c.write(n, "/etc/ha.d/ha.cf", strings.Replace(hacf, "node litsha23\n", "", 1), 0o600)
	}
	c.form()
	c.ok("litsha22", "cibadmin", "-M", "-c", "-o", "crm_config", "-X", withFencing)
	c.ok("litsha22", "crm_attribute", "-t", "rsc_defaults", "-n", "resource-stickiness", "-v", "1000")
	c.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", fenceDevice)
	c.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", guarded)
	dead := c.ownedByOther(floating, "")
	alive := c.other(dead)
	refused := func(node, text string, code int) {
		t.Helper()
		if r := c.run(alive, "stonith_admin", "--confirm", node); r.code != code || !strings.Contains(r.err, text) {
			t.Errorf("want exit code %d and %q: %v", code, text, r)
		}
	}
	refused(dead, dead+" is alive: ", 107)
	refused(alive, "is this node", 107)
	refused("nobody", "no such node", 105)
	c.says(alive, []string{"crm_resource", "-W", "-r", "power"}, "resource power is running on: ")
	c.says(alive, []string{"stonith_admin", "-L"}, "power\n1 fence device found\n")
	c.ok(alive, "stonith_admin", "-Q", "power")
	for range 2 {
		c.kill(dead)
		c.says(alive, []string{"quorate", "why", "vip"}, "waits until "+dead+" is fenced: ", "silence proves nothing", "stonith_admin --confirm "+dead)
		c.says(alive, []string{"crm_mon", "-1"}, "Pending Fencing Actions:\n  * reboot of "+dead+" for crmd@"+alive+" last pending\n", "fencing of "+dead+" (reboot) waits: ")
		if r := c.sh(alive, "ip -o addr show to "+floating.String()); r.out != "" {
			t.Fatalf("%s has taken over without a proof: %v", alive, r)
		}
		c.ok(alive, "stonith_admin", "--confirm", dead)
		c.owned(floating, alive)
		event := regexp.MustCompile(`^turning off of ` + dead + ` successful: delegate=a human, client=stonith_admin\.\d+, origin=` + alive + `, last-successful='\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ'\n1 event found\n$`)
		if out := c.ok(alive, "stonith_admin", "--history", dead); !event.MatchString(out) {
			t.Errorf("history: %q", out)
		}
		c.start(dead)
		c.formed(dead, alive)
		c.says(dead, []string{"crm_mon", "-1", "-m2"}, "Fencing History:\n  * turning off of "+dead+" by a human for stonith_admin.")
		dead, alive = alive, dead // who has it now
	}
	c.ok(alive, "stonith_admin", "--history", "*", "--cleanup")
	c.says(dead, []string{"stonith_admin", "--history", "*", "-V"}, "0 events found")
}
