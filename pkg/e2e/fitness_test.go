package e2e

import (
	"testing"

	"github.com/quorate/quorate/pkg/lab"
)

// TestDirectorsProveTheirFitness gives the active director faults that leave its process
// and its carrier as they are.
func TestDirectorsProveTheirFitness(t *testing.T) {
	t.Parallel()
	g := newLVSLab(t)
	g.follow(guideBlocks(t, "lvs-directors.md", 6))
	first, status := g.ownedByOther(virtualAddress, ""), []string{"quorate", "lvs", "status"}
	g.quorate("lvs set web --interval 200ms --scheduler wlc", 0, "scheduler wlc does not count connections")

	if err := g.nodes[first].CutOneWay(lab.Outbound, "eth0"); err != nil {
		t.Fatal(err)
	}
	second := g.ownedByOther(virtualAddress, first)
	g.says("n1", status, first+" is unfit for the address", "nobody answers on eth0")
	g.answeredBy("web1", "web2")

	g.ok(second, "nft", "flush", "ruleset")
	g.answeredBy("web1", "web2")

	const pidFile = "/run/ldirectord.@cluster.pid"
	g.ok(second, "sh", "-c", "kill -STOP $(cat "+pidFile+")")
	g.ok("web1", "rm", "/var/www/html/health")
	g.answeredBy("web2", "web2", "web2")
	g.owned(virtualAddress, second)

	// A move waits for a director that is starting, and is not refused.
	if err := g.nodes[first].Mend("eth0"); err != nil {
		t.Fatal(err)
	}
	g.quorate("node standby "+first, 0, "")
	g.quorate("node online "+first+" --no-wait", 0, "")
	g.quorate("resource move web "+first, 0, "web is running on "+first)
	g.answeredBy("web2", "web2")
}
