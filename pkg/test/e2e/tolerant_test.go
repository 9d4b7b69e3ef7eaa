package e2e

import (
	"strings"
	"testing"
)

func TestRestartKeepsToleratedFailures(t *testing.T) {
	t.Parallel()
	c := newCluster(t).deadtime(noLossDeadtime)
	for _, name := range c.members() {
		c.agents(name, nil)
		c.addAgent(name, "Counted", strings.Replace(countedStops, "|| exit 7;;", "|| exit 7; touch $state.asked; [ ! -e /run/failing ];;", 1))
	}
	c.form()
	node := c.members()[1]
	c.ok(node, "quorate", "fence", "disable")
	for id, setting := range map[string]string{"ignored": `on-fail="ignore"`, "blocked": `on-fail="block"`, "disabled": `enabled="false"`, "usual": `on-fail="restart"`} {
		c.ok(node, "cibadmin", "-C", "-o", "resources", "-X", `<primitive id="`+id+`" class="ocf" provider="test" type="Counted"><operations><op id="`+id+`-m" name="monitor" interval="1h" `+setting+`/></operations></primitive>`)
		c.ok(node, "cibadmin", "-C", "-o", "constraints", "-X", `<rsc_location id="`+id+`-home" rsc="`+id+`" node="`+node+`" score="INFINITY"/>`)
	}
	c.ok(node, "crm_resource", "--wait")
	c.ok(node, "sh", "-c", ": >/run/stops; rm -f /run/*.asked; touch /run/failing")
	c.ok(node, "quorate", "restart")
	c.says(node, []string{"ls", "/run"}, "disabled.asked")
	c.says(node, []string{"cat", "/run/stops"}, "usual")
	c.says(node, []string{"crm_mon", "-1"}, "ignored 60m-interval monitor")
	c.says(node, []string{"crm_mon", "-1"}, "blocked 60m-interval monitor")
	c.ok(node, "quorate", "resource", "stop", "usual")
	c.ok(node, "crm_resource", "--wait")
	if stopped := strings.TrimSpace(c.ok(node, "sort", "-u", "/run/stops")); stopped != "usual" {
		t.Errorf("stopped: %s", stopped)
	}
}
