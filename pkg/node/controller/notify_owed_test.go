package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestNotificationsFollowAPromotionWhoseTransitionWasGivenUp(t *testing.T) {
	for name, c := range map[string]struct {
		interrupt func(w *world)
		want      int
	}{
		"a node joins":                  {func(w *world) { w.boot("n3"); w.view("n2", "n1", "n3") }, 1},
		"a long wait":                   {func(w *world) { w.configure(`node="n1" score="200"`, `node="n1" score="100"`) }, 1},
		"another DC":                    {func(w *world) { w.boot("n3"); w.view("n3", "n1", "n2") }, 1},
		"the replica's daemon restarts": {func(w *world) { w.restartInPlace("n1"); w.view("n2", "n1") }, 1},
		"the DC's daemon restarts": {func(w *world) {
			w.nodes["n2"].running["db promoted"], w.nodes["n2"].up = true, false
			w.restartInPlace("n2")
			w.view("n2", "n1")
		}, 1},
		"the promotion fails": {func(w *world) { w.view("n2", "n1") }, 0},
	} {
		w := newWorld(t, "n1", "n2", "n3")
		w.configure(`</resources>`, `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-p" name="promotable" value="true"/><nvpair id="dbs-n" name="notify" value="true"/></meta_attributes>`+
			`<primitive id="db" class="ocf" provider="heartbeat" type="Stateful"><operations><op id="db-p" name="promote" interval="0" timeout="100s"/></operations></primitive></clone></resources>`,
			`<constraints>`, `<constraints><rsc_location id="home" rsc="dbs" role="Promoted" node="n2" score="50"/>`)
		w.shared, w.expired["n3"] = map[string]bool{"db": true}, true
		if w.nodes["n2"].slow["db_promote_0"] = 40 * time.Second; c.want == 0 {
			w.nodes["n2"].fail["db_promote_0"] = lrmcore.ErrGeneric
		}
		w.view("n2", "n1")
		w.await("the promotion begins", func() bool { return w.ran("n2", "db_promote_0") == 1 })
		c.interrupt(w)
		w.nodes["n1"].slow["db_notify_0"] = time.Second
		sent := map[string]bool{}
		for range 600 {
			w.pass(100 * time.Millisecond)
			if op := w.nodes["n1"].ops["db_notify_0"]; op.Params["CRM_meta_notify_type"] == "post" && op.Params["CRM_meta_notify_operation"] == "promote" {
				sent[op.TransitionKey] = true
			}
		}
		if len(sent) != c.want {
			t.Errorf("%s: %d notifications after the promotion, want %d", name, len(sent), c.want)
		}
		before := w.nodes["n1"].at["db_notify_0"]
		members := []string{"n1", "n2"}
		if w.nodes["n3"].running["db"] {
			members = append(members, "n3")
		}
		w.view(members...)
		if w.pass(time.Minute); c.want > 0 && w.nodes["n1"].at["db_notify_0"] != before {
			t.Errorf("%s: the notification is repeated in the next view", name)
		}
	}
}
