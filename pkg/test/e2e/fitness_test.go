package e2e

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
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

// TestAddingManyServices is a benchmark: it logs how long quorate lvs add takes for each of
// 50 services, from the start of the command until all directors have checked the servers.
func TestAddingManyServices(t *testing.T) {
	if os.Getenv("QUORATE_LONG") == "" {
		t.Skip("SKIPPED: a measurement of some minutes; it needs QUORATE_LONG=1")
	}
	for _, shared := range []bool{true, false} {
		t.Run(fmt.Sprint("shared servers=", shared), func(t *testing.T) {
			g := newLVSLab(t)
			g.follow(guideBlocks(t, "lvs-directors.md", 6)[:4])
			g.quorate("fence disable", 0, "")
			g.ok("web1", "ip", "route", "add", "local", "10.1.0.0/16", "dev", "lo")
			for _, name := range g.names {
				g.ok(name, "ip", "route", "add", "10.1.0.0/16", "via", "10.0.0.11")
			}
			var took []time.Duration
			for n := range 50 {
				args, network := fmt.Sprintf("lvs add s%d 192.0.2.%d:80 --gateway 10.0.0.254", n, 101+n), n
				if shared {
					network = 0
				}
				for host := range 20 {
					args += fmt.Sprintf(" --real 10.1.%d.%d", network, 1+host)
				}
				begin := time.Now()
				g.quorate(args, 0, ".20:80: up [ n1 n2 n3 ]")
				took = append(took, time.Since(begin).Round(10*time.Millisecond))
			}
			load, _ := os.ReadFile("/proc/loadavg")
			t.Logf("first %v, 50th %v, at load %.4s; all: %v", took[0], took[49], load, took)
		})
	}
}
