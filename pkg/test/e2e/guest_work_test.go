package e2e

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/quorate/quorate/pengine"
)

const guestAgent = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="Guest"><version>1.0</version><parameters/><actions><action name="monitor" interval="5s" timeout="20s"/><action name="migrate_to" timeout="20s"/><action name="migrate_from" timeout="20s"/></actions></resource-agent>';;
start|migrate_from) echo $1 >>/run/guest-calls; touch /run/guest; while [ -e /run/guest-slow ]; do sleep 0.05; done;;
migrate_to) echo $1 >>/run/guest-calls; rm /run/guest;;
stop) rm -f /run/guest;;
monitor) [ -e /run/guest ] || exit 7;;
esac
`

// clusterWithGuest runs the guest vm on the first node.
func clusterWithGuest(t *testing.T) *cluster {
	c := newCluster(t)
	for _, name := range directors {
		c.agents(name, nil)
		c.addAgent(name, "Guest", guestAgent)
		c.ok(name, "touch", "/run/guest-calls")
	}
	c.form()
	c.ok(directors[0], "sh", "-ec", "quorate fence disable; quorate resource add vm ocf:test:Guest --meta allow-migrate=true --op migrate_to.timeout=2m --op migrate_from.timeout=2m --prefer "+directors[0])
	return c
}

func TestRestartWaitsOnTheSourceOfAMigration(t *testing.T) {
	t.Parallel()
	c := clusterWithGuest(t)
	source, target := directors[0], directors[1]
	c.ok(target, "touch", "/run/guest-slow")
	c.ok(source, "quorate", "resource", "move", "--no-wait", "vm", target)
	c.says(target, []string{"cat", "/run/guest-calls"}, "migrate_from")
	if r := c.run(source, "quorate", "restart"); r.code == 0 {
		t.Errorf("a restart during migrate_from: %v", r)
	}
	c.ok(target, "sh", "-ec", "rm /run/guest-slow; crm_resource --wait")
	c.says(source, []string{"cibadmin", "-Q", "-o", "status"}, pengine.AnnouncedAttribute+`="true"`)
	c.ok(source, "sh", "-ec", "quorate restart; crm_resource --wait")
	if calls := c.ok(target, "cat", "/run/guest-calls"); strings.TrimSpace(calls) != "migrate_from" {
		t.Errorf("the calls on the target:\n%s", calls)
	}
}

// Each kind of planned work erases a part of some node's history, in which earlier migrations have left entries.
func TestPlannedWorkBetweenMigrations(t *testing.T) {
	t.Parallel()
	const seed, moves = 1, 8
	c := clusterWithGuest(t)
	run := func(node, line string) { c.ok(node, "sh", "-ec", line+"; crm_resource --wait") }
	work := []string{
		"quorate restart",
		"quorate node maintenance NODE; quorate node online NODE",
		"crm_resource --refresh -r vm -N NODE",
	}
	r, host := rand.New(rand.NewPCG(seed, 0)), 0
	for move := range moves {
		former := host
		if host = 1 - min(host, 1); move > 1 { // there and back, then anywhere
			host = (former + 1 + r.IntN(2)) % len(directors)
		}
		run(directors[0], "quorate resource move vm "+directors[host])
		steps := [][2]int{{1, move}} // the first host restarts, and is in maintenance once the guest has left
		if move > 1 {
			steps = [][2]int{{host, r.IntN(len(work))}, {former, r.IntN(len(work))}}
		}
		for _, step := range steps {
			node := directors[step[0]]
			line := strings.ReplaceAll(work[step[1]], "NODE", node)
			run(node, line)
			if got := c.ok(node, "crm_resource", "--locate", "-Q", "-r", "vm"); strings.TrimSpace(got) != directors[host] {
				t.Fatalf("seed %d, move %d, after %q on %s: the guest is shown on %q, and runs on %s", seed, move, line, node, got, directors[host])
			}
		}
	}
	calls := ""
	for _, name := range directors {
		calls += c.ok(name, "cat", "/run/guest-calls")
	}
	if strings.Count(calls, "start") != 1 || strings.Count(calls, "migrate_to") != moves || strings.Count(calls, "migrate_from") != moves {
		t.Errorf("seed %d: %d moves gave these calls, by node:\n%s", seed, moves, calls)
	}
}
