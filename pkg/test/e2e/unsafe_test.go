package e2e

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
)

// atOnce runs shell lines at the same moment, on the nodes in turn.
func (c *cluster) atOnce(lines ...string) []result {
	results := make([]result, len(lines))
	var wg sync.WaitGroup
	for i, line := range lines {
		wg.Go(func() { results[i] = c.sh(directors[i%len(directors)], line) })
	}
	wg.Wait()
	return results
}

// TestUnsafeChanges follows three nodes without fencing until they are a pair.
func TestUnsafeChanges(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t, "ip")
	a, b := directors[0], directors[1]

	var adds []string
	for i := range 20 {
		adds = append(adds, fmt.Sprintf("quorate resource add d%d Dummy --no-wait", i))
	}
	for _, r := range c.atOnce(adds...) {
		if r.code != 0 {
			t.Errorf("a simultaneous edit has failed: %v", r)
		}
	}
	c.until("all edits", func() (bool, string) {
		out := c.ok(a, "cibadmin", "-Q", "-o", "resources")
		return strings.Count(out, `type="Dummy"`) == len(adds), out
	})

	c.expectExit(b, 0, "ip address add 2001:db8:7::2/64 dev eth0 nodad")
	c.expectExit(a, 78, "quorate resource add own IPaddr2 ip=2001:db8:7::2 nic=eth0", "eth0 of "+b)
	own := strings.TrimSpace(c.sh(b, `ip -4 -o address show dev eth0 | awk 'NR == 1 { sub("/.*", "", $4); print $4 }'`).out)
	c.expectExit(a, 78, "quorate resource set vip ip="+own, "a floating address must be free")
	c.expectExit(a, 0, `cibadmin -C -o resources -X '<primitive id="own" class="ocf" provider="heartbeat" type="IPaddr2">
<instance_attributes id="own-p"><nvpair id="own-ip" name="ip" value="`+own+`"/></instance_attributes></primitive>'`, "warning: "+own)
	c.eventuallyPrints(a, "quorate status", "is the permanent address of "+b)
	c.expectExit(a, 0, "quorate resource remove own")
	c.expectExit(b, 0, "ip -4 -o address show dev eth0 permanent", own+"/")

	c.expectExit(a, 0, "quorate resource add db Stateful")
	stops := c.atOnce("quorate stop", "quorate stop")
	won := slices.IndexFunc(stops, func(r result) bool { return r.code == 0 })
	if won < 0 || stops[1-won].code != 107 {
		t.Fatalf("want one stop and one refusal: %v", stops)
	}
	gone, at := directors[won], directors[2]
	c.ended(gone)

	c.expectExit(at, 78, "quorate node remove "+gone, "both would run db,", "--arbiter", "fence add", "--force")
	c.expectExit(at, 0, "quorate node remove --force "+gone)
	c.expectExit(at, 0, "quorate resource set db --meta priority=1")
	c.expectExit(at, 78, "quorate resource add db2 Stateful", "both would run db2,")
	version := strings.Fields(c.ok(at, "quorate", "cib", "log", "-n", "1"))[0]
	c.expectExit(at, 0, "quorate export > /tmp/cluster.yaml && quorate resource remove db")
	c.expectExit(at, 78, "quorate cib rollback "+version, "both would run db,")
	c.expectExit(at, 78, "quorate apply /tmp/cluster.yaml", "both would run db,")
}
