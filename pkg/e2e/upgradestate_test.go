package e2e

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/internal/released"
)

// TestUpgradeStoredState has this build read each kind of file that the last release writes.
// Unlike in a rolling upgrade, no running member can make up for a file that was not understood.
func TestUpgradeStoredState(t *testing.T) {
	t.Parallel()
	const backup, state = "/var/lib/saved.tar.gz", "/var/lib/heartbeat"
	a := directors[0]
	c := releasedCluster(t, released.Last, map[string]string{"ha.cf": upgradeHaCf + "crm yes\nrelease_timeout 15\n"})
	c.stop(directors[2]) // a running node gets no token
	c.formed(directors[:2]...)
	token := c.ok(a, upgradable, "node", "add", directors[2])
	c.startUpgradable(directors[2])
	c.formed(directors...)
	c.ok(a, "sh", "-c", "echo "+vaultPassword+" | "+upgradable+" cibsecret -C set vault 1")
	check := c.writeReleasedState()
	owner := c.ownedByOther(floating, "")
	checkSlow := c.addSlow(owner)
	c.ok(owner, upgradable, "attrd_updater", "-n", "uplink", "-U", "7")
	resources := c.ok(a, upgradable, "cibadmin", "-Q", "-o", "resources")
	history := c.ok(a, upgradable, "cib", "log")
	secret := func(name string) {
		t.Helper()
		c.says(name, []string{"cibsecret", "-C", "get", "vault", "1"}, vaultPassword)
	}
	events := map[string][]string{}
	for _, n := range directors {
		c.says(n, []string{upgradable, "events"}, "slow started")
		events[n] = strings.Split(c.ok(n, upgradable, "events"), "\n")
		c.says(n, []string{upgradable, "cibsecret", "-C", "get", "vault", "1"}, vaultPassword)
		c.says(n, []string{"cat", state + "/crm/cib.xml"}, `id="slow"`)
	}
	c.ok(a, upgradable, "backup", backup)
	saved := c.diskFile(a, backup)

	if got := c.ok(a, "env", "CIB_file="+state+"/crm/cib.xml", "cibadmin", "-Q", "-o", "resources"); got != resources {
		t.Errorf("got %s, want %s", got, resources)
	}

	// After a crash, the journal, the attributes and the guard's plan are all that is handed over.
	s := c.lab.NewSampler(floating, 2*time.Millisecond)
	defer s.Stop()
	c.installBinary(owner, program(t)["/lab/bin/quorate"])
	c.kill(owner)
	c.startUpgradable(owner)
	c.logged(owner, "an earlier daemon left", "slow", "it stays")
	c.formed(directors...)
	c.undisturbed(s, owner)
	c.startedOnce(owner, "slow")
	c.says(owner, []string{"attrd_updater", "-n", "uplink", "-Q"}, `value="7"`)
	checkSlow(owner)

	// release_timeout applies with crm, and both versions compute the same digest of ha.cf.
	c.says(owner, []string{"quorate", "why", "counted"}, "its stop gets 12s")
	if out := c.ok(owner, "crm_mon", "-1"); strings.Contains(out, "ha.cf of") {
		t.Errorf("the versions disagree about one file:\n%s", out)
	}

	// After a power cut, start the two nodes whose files only the release has written.
	// Without cib.xml, the configuration must come from cluster.db.
	c.powerCycle(directors...)
	first := c.other(owner)
	old := []string{first, c.other(owner, first)}
	for _, n := range old {
		c.installBinary(n, program(t)["/lab/bin/quorate"])
		c.ok(n, "rm", state+"/crm/cib.xml")
	}
	c.startUpgradable(old...)
	c.formed(old...)
	c.ok(first, "crm_ticket", "-t", "site", "--grant", "--force") // grants end when the whole cluster is down
	for _, n := range old {
		check(n)
		secret(n)
		c.says(n, []string{"quorate", "events", "-n", "1000"}, events[n]...)
		if damaged := c.ok(n, "find", state+"/", "-name", "*.damaged*"); damaged != "" {
			t.Errorf("set aside on %s: %s", n, damaged)
		}
	}

	// New machines, from the backup and the join token.
	c.powerCycle(directors...)
	files := c.ok(a, "cat", "/etc/ha.d/ha.cf", "/etc/ha.d/authkeys")
	for _, n := range directors {
		c.eraseDisk(n)
		c.write(n, backup, saved, 0o600)
	}
	c.ok(directors[0], "quorate", "restore", backup)
	c.ok(directors[1], "quorate", "restore", backup)
	c.write(directors[2], "/var/lib/token", token, 0o600)
	c.ok(directors[2], "sh", "-c", "quorate join </var/lib/token")
	c.form()
	for _, n := range directors {
		c.becomes(n, 0, resources, "cibadmin", "-Q", "-o", "resources")
		c.want(n, 0, files, "cat", "/etc/ha.d/ha.cf", "/etc/ha.d/authkeys")
		secret(n)
	}
	c.says(a, []string{"quorate", "cib", "log"}, strings.Split(history, "\n")...)
}
