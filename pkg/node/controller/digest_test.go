package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// A changed parameter that the agent can reload reloads the resource, another
// restarts it (Pacemaker Explained, "Advanced Configuration").
func TestReloadableParameter(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.traits = &lrmcore.Traits{Reloads: true, Restart: []string{"state"}, Private: []string{"passwd"}}
	const params = `<nvpair id="ip-p-ip" name="ip" value="10.0.0.1"/>`
	w.configure(params, `<nvpair id="p-f" name="fake" value="1"/><nvpair id="p-s" name="state" value="/a"/>`)
	w.view("n2", "n1", "n3")
	w.pass(time.Second)
	w.configure(`name="fake" value="1"`, `name="fake" value="2"`)
	w.pass(2 * time.Second)
	if s, r := w.ran("n1", "ip_start_0"), w.ran("n1", "ip_reload-agent_0"); s != 1 || r != 1 {
		t.Fatalf("%d starts and %d reloads, want one each\n%s", s, r, strings.Join(w.log, "\n"))
	}
	if s := w.nodes["n2"].m.State(); s != Idle {
		t.Errorf("the DC is in %s", s)
	}
	w.configure(`name="fake" value="2"`, `name="fake" value="3"`)
	w.pass(2 * time.Second)
	if s, r := w.ran("n1", "ip_start_0"), w.ran("n1", "ip_reload-agent_0"); s != 1 || r != 2 {
		t.Fatalf("%d starts and %d reloads, want 1 and 2\n%s", s, r, strings.Join(w.log, "\n"))
	}
	w.configure(`name="state" value="/a"`, `name="state" value="/b"`)
	w.pass(2 * time.Second)
	if s, r := w.ran("n1", "ip_start_0"), w.ran("n1", "ip_reload-agent_0"); s != 2 || r != 2 {
		t.Fatalf("%d starts and %d reloads, want 2 each\n%s", s, r, strings.Join(w.log, "\n"))
	}
	w.want("ip", "n1")
}

// A promoted instance is reloaded too: its history remembers the promotion in place of
// the start.
func TestReloadOfAPromotedResource(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.traits = &lrmcore.Traits{Reloads: true, Restart: []string{"state"}}
	w.shared = map[string]bool{"db": true}
	w.configure(`</resources>`, `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-p" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="Stateful"><instance_attributes id="db-p"><nvpair id="db-f" name="fake" value="1"/><nvpair id="db-s" name="state" value="/a"/></instance_attributes></primitive></clone></resources>`,
		`</constraints>`, `<rsc_location id="db-l" rsc="dbs" role="Promoted" node="n1" score="100"/></constraints>`)
	w.view("n2", "n1", "n3")
	w.pass(5 * time.Second)
	w.want("db promoted", "n1")
	w.configure(`name="fake" value="1"`, `name="fake" value="2"`)
	w.pass(5 * time.Second)
	if s, r := w.ran("n1", "db_start_0"), w.ran("n1", "db_reload-agent_0"); s != 1 || r != 1 {
		t.Errorf("%d starts and %d reloads, want one each\n%s", s, r, strings.Join(w.log, "\n"))
	}
	w.want("db promoted", "n1")
}
