package controller

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func primitive(id, agent, param, value string) string {
	return `<primitive id="` + id + `" class="ocf" ` + agent + `><instance_attributes id="` + id + `-p"><nvpair id="` + id + `-v" name="` + param + `" value="` + value +
		`"/></instance_attributes><meta_attributes id="` + id + `-m"><nvpair name="is-managed" id="` + id + `-managed" value="true"/></meta_attributes></primitive>`
}

func address(id, ip string) string {
	return primitive(id, `provider="heartbeat" type="IPaddr"`, "ip", ip)
}

// database has the data "ID-data", and prefers a node.
func database(id, node string) []string {
	return []string{`</resources>`, primitive(id, `provider="test" type="db"`, "data", id+"-data") + `</resources>`,
		`</constraints>`, `<rsc_location id="` + id + `-l" rsc="` + id + `" node="` + node + `" score="200"/></constraints>`}
}

// The old database on n1 is changed and cannot be released for a long time. The young one was added and
// changed before that, so it is another service, although the old one has run for longer.
func TestOnlyLaterEditsWait(t *testing.T) {
	for _, holder := range []string{"stops slowly", "is unmanaged", "is lost", "is lost and forgotten"} {
		t.Run(holder, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			var terms exclusion.Terms
			w.beforeEdit = func() { w.publish(terms) }
			w.publish(terms)
			w.view("n2", "n1", "n3")
			w.configure(database("old", "n1")...)
			w.configure("old-data", "old-disk")
			w.configure(append(database("young", "n3"), database("busy", "n3")...)...)
			w.configure("young-data", "young-disk")
			w.pass(5 * time.Second)
			w.awaitStatus("n2")
			switch rules := w.nodes["n1"].m.rules; holder {
			case "stops slowly":
				w.nodes["n1"].slow["old_stop_0"] = 19 * time.Second
			case "is unmanaged":
				w.configure(`"old-managed" value="true"`, `"old-managed" value="false"`)
			default:
				terms.Holds = map[string]time.Duration{"old": exclusion.Kept}
				terms.Runs = map[string]exclusion.Fingerprint{"old": exclusion.FingerprintOf(rules.Agents["old"], rules.Digests["old"])}
				w.publish(terms)
				w.crash("n1", "n2", "n3")
				w.expired["n1"] = true
			}
			if m := w.nodes["n2"].m; holder == "is lost and forgotten" {
				m.dc.nodes["n1"].last, m.dc.nodes["n1"].unreleased = nil, nil
				m.addHeld(m.dc.nodes["n1"])
			}
			w.configure("old-disk", "new-disk")
			w.pass(time.Second)
			w.configure(append(database("next", "n3"), "busy-data", "old-disk", `rsc="young" node="n3"`, `rsc="young" node="n2"`,
				`</resources>`, address("unrelated", "10.0.0.9")+`</resources>`)...)
			w.pass(3 * time.Second)
			w.want("young", "n2")
			w.want("next", "")
			if w.owners("unrelated") == "" || w.nodes["n3"].ops["busy_start_0"].Params["data"] != "busy-data" {
				t.Errorf("the address is on %q, and busy was started with %v", w.owners("unrelated"), w.nodes["n3"].ops["busy_start_0"].Params)
			}
			if holder == "stops slowly" {
				w.awaitOwners("next", "n3")
			} else {
				w.want("busy", "n3") // it is not stopped for a start that has to wait
			}
		})
	}
}

// A guest that comes back has the entries of its earlier visits, in no order.
func TestStartDigestIsThatOfTheLastStart(t *testing.T) {
	entry := func(id, operation, call, status, digest string) *cib.Element {
		return cib.New("lrm_rsc_op", "id", "vm_"+id, "operation", operation, "call-id", call, "op-status", status, "rc-code", "0", "op-digest", digest)
	}
	for name, ops := range map[string][]*cib.Element{
		"migrated back": {entry("last_0", "stop", "3", "0", "old"), entry("migrate_from_0", "migrate_from", "4", "0", "running"), entry("migrate_to_0", "migrate_to", "2", "0", "old")},
		"stopping":      {entry("last_0", "start", "1", "0", "running"), entry("pending_stop_0", "stop", "9", "-1", "new")},
		"starting":      {entry("last_0", "stop", "1", "0", "old"), entry("pending_start_0", "start", "9", "-1", "running")},
	} {
		if got := startDigest(cib.New("lrm_resource", "id", "vm").WithChildren(ops...)); got != "running" {
			t.Errorf("%s: the digest is %q", name, got)
		}
	}
}
