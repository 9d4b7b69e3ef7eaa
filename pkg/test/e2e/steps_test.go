package e2e

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// TestArticleSteps is the way of the article from haresources to the cluster's
// configuration, and its trial of the address: it is moved again and again while
// somebody pings it.
func TestArticleSteps(t *testing.T) {
	seedrow.Shows(t, "003-008", "003-021", "003-040", "003-045", "003-103")
	t.Parallel()
	c := newCluster(t)
	c.add("client", lab.Link{Name: "eth0", Segment: "public", Addr: prefix("192.168.71.%d/24", 9)})
	for _, name := range directors {
		c.write(name, "/etc/ha.d/ha.cf", withDeadtime(hacf, noLossDeadtime), 0o600)
		// Its stop says something on standard error, as the article's does.
		c.agents(name, map[string]string{"loud": "touch /run/$OCF_RESOURCE_INSTANCE"})
		c.ok(name, "sed", "-i", "s/stop) /stop) echo SIOCDELRT: No such process >\\&2; /", "/usr/lib/ocf/resource.d/test/loud")
		c.write(name, "/etc/ha.d/haresources", "litsha21 192.168.71.205/24/eth0\n", 0o644)
	}
	c.ok("litsha22", "sh", "-ec", "mkdir -p /var/lib/heartbeat/crm; haresources2cib --stdout /etc/ha.d/haresources >"+cibFile+"; chown 7:7 "+cibFile)
	r := c.run("litsha22", "quorate", "run")
	oneSentence(t, r, 6, cibFile+" belongs to uid 7", "chown it")
	c.ok("litsha22", "chown", "0:0", cibFile)
	c.start()
	c.formed(directors...)
	c.owned(floating, "litsha21")
	c.logged("litsha22", "WARN: /etc/ha.d/haresources: ", "File exists and is not used because crm is enabled")

	const loud = `<primitive id="loud" class="ocf" provider="test" type="loud"/>`
	c.ok("litsha22", "cibadmin", "-C", "-o", "resources", "-X", loud)
	c.ok("litsha22", "cibadmin", "-C", "-o", "constraints", "-X", `<rsc_colocation id="with" rsc="loud" with-rsc="IPaddr_192_168_71_205" score="INFINITY"/>`)
	c.says("litsha22", []string{"crm_mon", "-1"}, "loud\t(ocf:test:loud):\t Started litsha21")
	const every, moves = 50 * time.Millisecond, 6
	ping, err := c.nodes["client"].Start("ping", "-q", "-i", fmt.Sprint(every.Seconds()), floating.String())
	if err != nil {
		t.Fatal(err)
	}
	s := c.lab.NewSampler(floating, time.Millisecond)
	for range moves / 2 {
		c.ok("litsha22", "crm_standby", "-v", "on", "-N", "litsha21")
		c.ownedByOther(floating, "litsha21")
		c.ok("litsha22", "crm_standby", "-v", "off", "-N", "litsha21")
		c.owned(floating, "litsha21")
	}
	s.Stop()
	neverTwice(t, s)
	if err := ping.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	var sent, received int
	c.until("the summary of ping", func() (bool, string) {
		b, err := os.ReadFile(ping.Log)
		_, rest, _ := strings.Cut(string(b), "ping statistics ---\n")
		n, _ := fmt.Sscanf(rest, "%d packets transmitted, %d received", &sent, &received)
		return n == 2, fmt.Sprint(string(b), err)
	})
	t.Logf("%d of %d answers were lost in %d moves", sent-received, sent, moves)
	// A dead owner would cost the deadtime of five seconds each time.
	if lost := time.Duration(sent-received) * every; lost > moves*5*time.Second/2 {
		t.Errorf("the address was gone for %v in %d planned moves", lost, moves)
	}
	c.logged("litsha21", "lrmd[", "RA output: (loud:stop:stderr) SIOCDELRT: No such process")
}
