package e2e

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/workload"
)

// The service is renamed while its node is partitioned and still stopping it.
func (c *racked) renamedDuringAPartition() {
	c.disconnect(holder)
	for _, name := range directors[1:] {
		c.says(name, []string{"crm_mon", "-1"}, "is lost and may still be stopping db", "Started "+holder+" (UNCLEAN)")
	}
	config := c.ok(bystander, "cibadmin", "-Q", "-o", "configuration")
	c.ok(bystander, "cibadmin", "-R", "-o", "configuration", "-X", strings.ReplaceAll(config, `id="db`, `id="shop`))
	c.takenOver("db")
	c.stoppedCleanly("db")
	for _, name := range directors[1:] {
		c.says(name, []string{"crm_mon", "-1"}, "OFFLINE: [ "+holder+" ]")
	}
}

// Restarts come faster than the hold passes, so it would never pass if each began it anew.
func (c *racked) restartsPostponeNothing() {
	c.check(c.nodes[holder].Crash())
	c.says(bystander, []string{"crm_mon", "-1"}, "is lost and may still be stopping db")
	for _, name := range directors[1:] { // no daemon is left that has seen the history
		c.says(name, []string{"quorate", "restart"})
		c.formed(directors[1:]...)
	}
	c.says(bystander, []string{"crm_mon", "-1"}, "Started "+holder+" (UNCLEAN)")
	last := time.Now()
	c.until("a takeover between restarts", func() (bool, string) {
		if time.Since(last) > 3*rackedDeadtime/2 {
			c.run(bystander, "quorate", "restart") // it is refused while the start is under way
			last = time.Now()
		}
		return len(c.runs("db")) > 1, "none"
	})
}

func (c *racked) unmanagedKeepsWhatItNeeds() {
	c.ok(bystander, "crm_resource", "-r", "db", "--meta", "-p", "is-managed", "-v", "false")
	c.until("the address has lost its lifetime", func() (bool, string) {
		r := c.sh(holder, "ip -o addr show to "+floating.String())
		return strings.Contains(r.out, "valid_lft forever"), r.String()
	})
	c.disconnect(holder)
	c.says(bystander, []string{"crm_mon", "-1"}, "is lost and may still be running db, ", "Started "+holder)
	holdFor(1)
	c.neverStopped("db")
	c.addressStayed()
}

// The copy that the init system starts writes to a file of its own here, under the same resource.
func (c *racked) startedAtBoot() {
	c.stop(bystander)
	c.disconnect(bystander)
	c.ok(bystander, "sh", "-c", "mount --bind /dev/null "+workload.DiskPath+" && "+workload.Agent+" db 0 start")
	c.start(bystander)
	c.until("the node stops what it has found", func() (bool, string) {
		r := c.run(bystander, workload.Agent, "db", "0", "status")
		return strings.Contains(r.out, "stopped"), r.String()
	})
	c.neverStopped("db")
}

func (c *racked) membersAgreeOnANodeThatLeft() {
	left := directors[2]
	c.stop(left)
	for _, name := range directors[:2] {
		c.says(name, []string{"cibadmin", "-Q", "--xpath", "//node_state[@uname='" + left + "']"}, `in_ccm="false"`, `expected="down"`)
	}
}

// The stop is longer than the deadline, which does not apply if the new daemon gets a lease.
func (c *racked) killedDuringAStop() {
	c.ok(bystander, "crm_resource", "--ban", "-r", "db", "-N", holder)
	c.firstRunIs("db", workload.Stopping)
	c.signal(holder, syscall.SIGKILL) // the rack starts it again
	c.takenOver("db")
	c.stoppedCleanly("db")
	c.addressStayed()
}

// The agent leaves no process, like one that hands a guest to a hypervisor.
func (c *racked) resetRiskIsShown() {
	for _, name := range directors {
		c.write(name, "/etc/ha.d/resource.d/guest", "#!/bin/sh\ncase $1 in start) touch /run/guest;; stop) rm -f /run/guest;; status) [ -e /run/guest ] && echo running || echo stopped;; esac\n", 0o755)
	}
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="guest" class="heartbeat" type="guest"/>`)
	const risk, remedy = "a loss of quorum may reset " + holder + ": force cannot release guest", "crm_resource --resource guest --meta --set-parameter release-timeout --parameter-value 25s"
	c.says(bystander, []string{"crm_mon", "-1"}, risk, remedy)
	c.ok(bystander, strings.Fields(remedy)...)
	c.until("the warning ends", func() (bool, string) {
		r := c.run(bystander, "crm_mon", "-1")
		return r.code == 0 && !strings.Contains(r.out, risk), r.String()
	})
}

// The survivor of a pair keeps its evidence, its quorum and its resources over a restart.
func TestSurvivorOfAPairRestarts(t *testing.T) {
	t.Parallel()
	c := newCluster(t, holder, bystander)
	c.names = []string{holder, bystander}
	for _, name := range c.names {
		c.write(name, "/etc/ha.d/ha.cf", "node litsha21 litsha22\nbcast eth1\ninitdead 120\ncrm yes\n"+rackedTimers, 0o600)
	}
	c.form()
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="power" class="stonith" type="fence_absent"/>`, "--force")
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", guarded)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", `<clone id="caches"><primitive id="cache" class="ocf" provider="quorate" type="Dummy"/></clone>`)
	c.ownedByOther(floating, "")
	c.says(holder, []string{"crm_resource", "--locate", "-r", "caches"}, bystander)
	if err := c.nodes[bystander].Crash(); err != nil {
		t.Fatal(err)
	}
	delete(c.daemons, bystander)
	c.says(holder, []string{"crm_mon", "-1"}, bystander+": UNCLEAN")
	c.says(holder, []string{"sh", "-c", "crm_resource --wait --timeout 1s 2>&1; true"}, "May still run: cache")
	const single = "crm_resource -r caches --meta -p clone-max -v 1 2>&1; true"
	if out := c.ok(holder, "sh", "-c", single); !strings.Contains(out, "may still run its instance") {
		t.Errorf("a clone was made single beside a lost node: %s", out)
	}
	c.says(holder, []string{"stonith_admin", "--confirm", bystander})
	c.says(holder, []string{"sh", "-c", single}, "name=clone-max")
	c.says(holder, []string{"crm_mon", "-1"}, "Started "+holder)
	c.says(holder, []string{"crmadmin", "-S", holder}, "S_IDLE")
	s := c.lab.NewSampler(floating, 5*time.Millisecond)
	defer s.Stop()
	c.ok(holder, "quorate", "restart")
	holdFor(1.5)
	c.says(holder, []string{"crm_mon", "-1"}, "OFFLINE: [ "+bystander+" ]", "Started "+holder)
	if h := s.History(); len(h) != 1 {
		t.Errorf("the address did not stay: %v", h)
	}
}

// The survivor of a pair is stopped, confirmed on its peer and started as soon as that command returns.
// It must not act on what it knew of the peer.
func TestConfirmedSurvivorForgetsItsEvidence(t *testing.T) {
	t.Parallel()
	c := newCluster(t, holder, bystander)
	c.names = []string{holder, bystander}
	for _, name := range c.names {
		c.write(name, "/etc/ha.d/ha.cf", "node litsha21 litsha22\nbcast eth1\ninitdead 4\ncrm yes\n"+rackedTimers, 0o600)
	}
	c.form()
	c.ok(holder, "cibadmin", "-M", "-c", "-o", "crm_config", "-X", withFencing)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", fenceDevice)
	c.ok(holder, "cibadmin", "-C", "-o", "resources", "-X", guarded)
	c.ownedByOther(floating, "")
	c.stop(bystander)
	c.owned(floating, holder)
	must(t, c.nodes[bystander].CutOneWay(lab.Inbound))
	must(t, c.nodes[holder].CutOneWay(lab.Inbound))
	c.start(bystander)
	why := []string{"quorate", "why", "vip"}
	c.says(bystander, why, "stonith_admin --confirm "+holder)
	c.stop(holder)
	c.ok(bystander, "stonith_admin", "--confirm", holder)
	c.start(holder)
	c.says(holder, why, "stonith_admin --confirm "+bystander)
	c.owned(floating, bystander)
}
