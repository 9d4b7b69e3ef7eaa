package controller

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crmmon"
	"github.com/quorate/quorate/pkg/cli/compat/crmresource"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// publish gives all nodes the rules of the configuration, and the terms of n1.
func (w *world) publish(terms exclusion.Terms) { w.publishOf("n1", terms) }

func (w *world) publishOf(node string, terms exclusion.Terms) {
	w.t.Helper()
	terms.Serial = 1
	w.epochs = w.epochs.After(w.config)
	for name, n := range w.nodes {
		rules, err := exclusion.Read(w.config, name, exclusion.Requirements(w.config), w.now)
		if err != nil {
			w.t.Fatal(err)
		}
		rules.Succeeds, rules.Epochs = w.succeeds, w.epochs
		n.m.Exclusion(rules, map[string]exclusion.Terms{node: terms})
	}
}

// await lets time pass until something is so.
func (w *world) await(what string, is func() bool) {
	w.t.Helper()
	for end := w.now.Add(5 * time.Minute); !is(); w.pass(100 * time.Millisecond) {
		if w.now.After(end) {
			w.t.Fatalf("never: %s\n%s", what, strings.Join(w.log[max(0, len(w.log)-40):], "\n"))
		}
	}
}

func (w *world) awaitOwners(rsc, owners string) {
	w.t.Helper()
	w.await(rsc+" runs on "+owners, func() bool { return w.owners(rsc) == owners })
}

// awaitStatus waits until the DC has told the members all that it knows.
func (w *world) awaitStatus(dc string) {
	w.t.Helper()
	w.await("the members have the status", func() bool {
		d := w.nodes[dc].m.dc
		return len(d.waiting)+len(d.changed) == 0 && !d.peRunning && w.flying == 0
	})
}

// shown is what the tools say of one resource.
type shown struct{ text, xml, locate, status string }

func (w *world) shown(node, rsc string) (s shown) {
	w.t.Helper()
	root, file := w.nodes[node].m.Document(), filepath.Join(w.t.TempDir(), "cib.xml")
	if err := os.WriteFile(file, cib.Print(root), 0o600); err != nil {
		w.t.Fatal(err)
	}
	w.t.Setenv("CIB_file", file)
	var out bytes.Buffer
	env := &cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &out}
	text := func(code int) string {
		if code != 0 {
			w.t.Fatalf("exit %d: %s", code, &out)
		}
		defer out.Reset()
		return out.String()
	}
	s.text = text(cli.Run(env, crmmon.New(env, crmmon.Backend{}), []string{"-1"}))
	s.xml = text(cli.Run(env, crmmon.New(env, crmmon.Backend{}), []string{"--output-as", "xml"}))
	s.locate = text(cli.Run(env, crmresource.New(env), []string{"--locate", "-r", rsc}))
	report, err := health.Assess(health.Input{Root: root, Now: w.now})
	if err != nil {
		w.t.Fatal(err)
	}
	s.status = report.Resources[slices.IndexFunc(report.Resources, func(r health.Resource) bool { return r.ID == rsc })].Summary()
	return s
}

// wantShown looks for a part of each output, on the DC and on another member.
func (w *world) wantShown(rsc string, want shown) {
	w.t.Helper()
	w.awaitStatus(w.nodes["n2"].m.view.DC)
	for _, node := range []string{"n2", "n3"} {
		got := w.shown(node, rsc)
		for _, c := range [][2]string{{got.text, want.text}, {got.xml, want.xml}, {got.locate, want.locate}, {got.status, want.status}} {
			if !strings.Contains(c[0], c[1]) {
				w.t.Errorf("on %s, %q is not in\n%s", node, c[1], c[0])
			}
		}
	}
}

// wantReleased checks that no tool has anything of a resource on n1.
func (w *world) wantReleased(rsc string) {
	w.t.Helper()
	w.awaitStatus("n2")
	if got := w.shown("n3", rsc); strings.Contains(got.text, "UNCLEAN") || strings.Contains(got.text, "Unknown") || strings.Contains(got.locate+got.status, "n1") {
		w.t.Errorf("not released:\n%s%s%s", got.text, got.locate, got.status)
	}
}

const promotable = `<clone id="dbs"><meta_attributes id="dbs-m"><nvpair id="dbs-p" name="promotable" value="true"/></meta_attributes>
<primitive id="db" class="ocf" provider="test" type="db"/></clone></resources>`

func TestLostDuringPromotion(t *testing.T) {
	for name, c := range map[string]struct {
		dc    string
		holds map[string]time.Duration
	}{
		"a member":                 {"n2", nil},
		"the DC":                   {"n1", nil},
		"the DC, with a deadline":  {"n1", map[string]time.Duration{"db": time.Minute}},
		"a member, with deadline":  {"n2", map[string]time.Duration{"db": time.Minute}},
		"a member, and another DC": {"n3", nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.shared = map[string]bool{"db": true}
			w.configure(`</resources>`, promotable)
			w.publish(exclusion.Terms{Holds: c.holds})
			w.view(append([]string{c.dc}, slices.DeleteFunc(w.names(), func(n string) bool { return n == c.dc })...)...)
			w.awaitOwners("db", "n1 n2 n3")
			w.awaitStatus(c.dc)
			w.nodes["n1"].hang["db_promote_0"] = true
			w.nodes["n1"].m.Attribute(w.now, "master-db", new("100"))
			w.await("the promotion begins", func() bool { return w.nodes["n1"].stuck["db"] })
			w.crash("n1", "n2", "n3")
			for range 2 {
				w.wantShown("db", shown{"Promoting n1 (UNCLEAN)", `role="Promoting"`, "running on: n1 Promoted", "may be promoted on n1"})
				w.view("n2", "n3")
			}
			w.expired["n1"] = true
			w.await("the release", func() bool { return len(w.nodes["n2"].m.dc.nodes["n1"].unreleased) == 0 })
			w.wantReleased("db")
		})
	}
}

func TestSlowStartIsNotShownAsStopped(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	w.configure(`</resources>`, promotable)
	w.nodes["n2"].hang["db_start_0"] = true
	w.view("n1", "n2", "n3")
	w.await("a member shows the start under way", func() bool {
		return !w.nodes["n3"].m.Document().Walk(func(e *cib.Element) bool {
			return e.Get("operation_key") != "db_start_0" || e.Get("op-status") != "-1" || e.Get("on_node") != "n2"
		})
	})
}

func TestMemberShowsItsOwnStartWithoutNewsFromTheDC(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.nodes["n1"].slow["ip_start_0"] = 3 * time.Second
	w.view("n2", "n1", "n3")
	w.await("the start begins", func() bool { return w.ran("n1", "ip_start_0") == 1 })
	w.nodes["n2"].up = false
	for _, want := range []string{"starting on n1", "running on n1"} {
		if got := w.shown("n1", "ip").status; got != want {
			t.Errorf("ip is %s, not %s", got, want)
		}
		w.pass(4 * time.Second)
	}
}

func TestLostStandbyIsNotShownAsPromoted(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	w.configure(`</resources>`, promotable)
	w.publish(exclusion.Terms{})
	w.view("n1", "n2", "n3")
	w.nodes["n3"].m.Attribute(w.now, "master-db", new("100"))
	w.awaitOwners("db promoted", "n3")
	w.awaitStatus("n1")
	w.crash("n1", "n2", "n3")
	w.wantShown("db", shown{"Unpromoted n1 (UNCLEAN)", `role="Unpromoted"`, "running on: n1\n", "promoted on n3; may still run on n1"})
}

func TestPromotionTurnsOutToBeOnAMember(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	w.configure(`</resources>`, promotable)
	w.publish(exclusion.Terms{})
	w.view("n1", "n2", "n3")
	w.awaitOwners("db", "n1 n2 n3")
	w.awaitStatus("n1")
	w.nodes["n3"].slow["db_promote_0"] = 5 * time.Second
	w.nodes["n3"].m.Attribute(w.now, "master-db", new("100"))
	w.await("the promotion begins", func() bool { return w.nodes["n3"].ops["db_promote_0"].Name != "" })
	w.crash("n1", "n2", "n3")
	w.awaitOwners("db promoted", "n3")
	w.wantShown("db", shown{"Unpromoted n1 (UNCLEAN)", `role="Unpromoted"`, "running on: n1\n", "promoted on n3; may still run on n1"})
}

func TestLostTargetOfMigration(t *testing.T) {
	for _, c := range []struct{ dc, node, operation string }{
		{"n2", "n3", "migrate_to"}, {"n1", "n3", "migrate_to"}, {"n2", "n1", "migrate_from"}, {"n1", "n1", "migrate_from"},
	} {
		t.Run(c.operation+" under "+c.dc, func(t *testing.T) {
			w := newWorld(t, "n1", "n2", "n3")
			w.configure(`<operations>`, `<meta_attributes id="ip-meta"><nvpair id="ip-a" name="allow-migrate" value="true"/></meta_attributes><operations>`,
				`node="n1" score`, `node="n3" score`)
			w.publish(exclusion.Terms{})
			w.view(append([]string{c.dc}, slices.DeleteFunc(w.names(), func(n string) bool { return n == c.dc })...)...)
			w.awaitOwners("ip", "n3")
			w.nodes[c.node].hang["ip_"+c.operation+"_0"] = true
			w.configure(`node="n3" score`, `node="n1" score`)
			w.await("the announcement", func() bool { return w.nodes["n1"].ops["ip_"+lrmcore.Incoming+"_0"].Name != "" })
			w.nodes["n1"].m.Expects(w.now, []lrmcore.Op{w.nodes["n1"].ops["ip_"+lrmcore.Incoming+"_0"]})
			w.await(c.operation, func() bool { return w.nodes[c.node].stuck["ip"] })
			w.awaitStatus(c.dc)
			w.crash("n1", "n2", "n3")
			for range 2 {
				w.wantShown("ip", shown{" n1 ", `<node name="n1" id="1" cached="false"/>`, "running on: n1\n", "may still run on n1"})
				w.view("n2", "n3")
			}
			w.expired["n1"] = true
			w.await("the release", func() bool { return len(w.nodes["n2"].m.dc.nodes["n1"].unreleased) == 0 })
			w.wantReleased("ip")
		})
	}
}

var unknownOnN1 = shown{"Unknown (may run on n1)", `role="Unknown"`, "resource ip may be running on: n1\n", "unknown; may still run on n1"}

func TestNewDCSaysWhatItDoesNotKnow(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	w.configure(`</resources>`, `<primitive id="other" class="ocf" provider="test" type="other"/>`+promotable,
		`</constraints>`, `<rsc_location id="l2" rsc="other" node="n3" score="200"/></constraints>`)
	w.publish(exclusion.Terms{})
	w.view("n1", "n2", "n3")
	w.awaitOwners("ip", "n1")
	w.awaitOwners("other", "n3")
	w.awaitStatus("n1")
	w.boot("n2")
	w.publish(exclusion.Terms{})
	w.crash("n1", "n2", "n3")
	for range 2 {
		w.wantShown("ip", unknownOnN1)
		w.wantShown("db", shown{"Unknown: [ n1 ]", `role="Unknown"`, "resource db may be running on: n1\n", "may still run on n1"})
		if got := w.shown("n3", "other"); got.status != "running on n3" || got.locate != "resource other is running on: n3\n" {
			t.Errorf("what runs on a member is in doubt: %q, %q", got.status, got.locate)
		}
		w.view("n2", "n3")
	}
	w.expired["n1"] = true
	w.awaitOwners("ip", "n2")
	w.wantReleased("ip")
}

// A hold names the primitive, and no instance of a globally unique clone has that name.
func TestHeldInstancesOfAUniqueCloneAreUnknown(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`</resources>`, `<clone id="us"><meta_attributes id="us-m"><nvpair id="us-u" name="globally-unique" value="true"/></meta_attributes>
<primitive id="u" class="ocf" provider="test" type="u"/></clone></resources>`)
	w.publish(exclusion.Terms{Holds: map[string]time.Duration{"u": time.Hour}})
	w.crash("n1", "n2", "n3")
	w.awaitStatus("n2")
	if got := w.shown("n3", "ip").text; strings.Count(got, "(ocf:test:u):\t Unknown (may run on n1)") != 3 || strings.Contains(got, "ORPHANED") {
		t.Error(got)
	}
}

// The DC knows the former name only from the hold, and the resource waits for that.
func TestRenamedResourceOfALostNodeIsUnknown(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	held := w.loseHolderOfRemoved()
	w.configure(`</resources>`, `<primitive id="db" class="ocf" provider="test" type="db"/></resources>`)
	w.publish(held)
	w.pass(10 * time.Second)
	w.wantShown("db", shown{text: "n1: UNCLEAN", status: unknownOnN1.status})
	w.await("the service starts", func() bool { return w.owners("db") != "" })
	w.wantReleased("db")
}

// A service waits for the fence device, and an address does not.
func TestUnknownLastsAsLongAsTheTakeoverWaits(t *testing.T) {
	w := fencingWorld(t, "n1", "n2", "n3")
	w.configure(`</resources>`, `<primitive id="db" class="ocf" provider="test" type="db"/></resources>`,
		`</constraints>`, `<rsc_location id="l2" rsc="db" node="n1" score="200"/></constraints>`)
	w.awaitOwners("db", "n1")
	w.boot("n2")
	w.publish(exclusion.Terms{Mode: exclusion.ByDevice})
	w.crash("n1", "n2", "n3")
	w.expired["n1"] = true
	w.await("the address moves", func() bool { return w.owners("ip") != "" })
	w.wantShown("db", shown{unknownOnN1.text, unknownOnN1.xml, "resource db may be running on: n1\n", unknownOnN1.status})
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	w.await("the service moves", func() bool { return w.owners("db") != "" })
	w.wantReleased("db")
}

// Members hear of a start only when it has ended.
func TestDCIsLostDuringAStart(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{})
	w.nodes["n1"].hang["ip_start_0"] = true
	w.view("n1", "n2", "n3")
	w.await("the start begins", func() bool { return w.nodes["n1"].stuck["ip"] })
	w.awaitStatus("n1")
	w.crash("n1", "n2", "n3")
	w.wantShown("ip", unknownOnN1)
}

func TestReturningDCDoubtsItsOldStatus(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.configure(`</constraints>`, `<rsc_location id="l2" rsc="ip" node="n2" score="500"/></constraints>`)
	w.publish(exclusion.Terms{})
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n2")
	w.awaitStatus("n2")
	w.view("n2")
	delete(w.nodes["n2"].running, "ip")
	w.nodes["n2"].m.hist.forget("ip")
	w.expired["n2"] = true
	w.view("n1", "n3")
	w.awaitOwners("ip", "n1")
	w.nodes["n1"].up = false
	w.number++
	for _, name := range []string{"n2", "n3"} {
		w.nodes[name].m.View(w.now, ccm.View{Quorum: true, DC: "n2", Instance: ccm.Instance{Number: w.number, Proposer: "n2"}, Lost: []string{"n1"},
			Members: []ccm.Member{{Name: "n2", Incarnation: 1, BornOn: w.number}, {Name: "n3", Incarnation: 1, BornOn: 1}}})
	}
	w.wantShown("ip", unknownOnN1)
}

func TestNothingIsUnknownOfANodeThatLeftInOrder(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.publish(exclusion.Terms{Left: true})
	w.view("n2", "n3")
	w.wantReleased("ip")
}

// The terms of one half of a pair list no holds, so only the history has the former name.
func TestRenamedResourceOfALostHalfIsUnknown(t *testing.T) {
	w := fencingWorld(t, "n1", "n2")
	w.apart, w.quorum = true, true
	w.configure(`</resources>`, `<primitive id="former" class="ocf" provider="test" type="db"/></resources>`,
		`</constraints>`, `<rsc_location id="l2" rsc="former" node="n1" score="200"/></constraints>`)
	w.awaitOwners("former", "n1")
	w.crash("n1", "n2")
	w.expired["n1"] = true
	w.configure(`id="former"`, `id="db"`, `rsc="former"`, `rsc="db"`)
	w.publish(exclusion.Terms{Mode: exclusion.ByDevice})
	w.pass(10 * time.Second)
	if got := w.shown("n2", "db").status; !strings.Contains(got, unknownOnN1.status) {
		t.Errorf("the new name is %s", got)
	}
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	w.await("the service starts", func() bool { return w.owners("db") != "" })
	w.pass(2 * time.Second)
	if got := w.shown("n2", "db").status; strings.Contains(got, "n1") {
		t.Errorf("after the confirmation it is %s", got)
	}
}

// A half that was restored from a backup has no terms of its peer.
func TestHalfWithoutTermsOfItsPeerKnowsNothing(t *testing.T) {
	w := fencingWorld(t, "n1", "n2")
	w.apart, w.quorum = true, true
	w.awaitOwners("ip", "n1")
	w.boot("n2")
	rules, err := exclusion.Read(w.config, "n2", exclusion.Requirements(w.config), w.now)
	if err != nil {
		t.Fatal(err)
	}
	w.nodes["n2"].m.Exclusion(rules, nil)
	w.crash("n1", "n2")
	w.expired["n1"] = true
	w.pass(10 * time.Second)
	if got := w.shown("n2", "ip").status; !strings.Contains(got, unknownOnN1.status) {
		t.Errorf("ip is %s", got)
	}
}

// What a node has left running in maintenance ends with its fencing, and only the history tells the next daemon so.
func TestFencingOfANodeThatLeftOutlastsTheDaemon(t *testing.T) {
	w := fencingWorld(t, "n1", "n2")
	w.apart, w.quorum = true, true
	left := exclusion.Terms{Mode: exclusion.ByDevice, Left: true, Holds: map[string]time.Duration{"ip": exclusion.Unbounded}}
	w.crash("n1", "n2")
	w.publish(left)
	dc := w.nodes["n2"].m
	dc.fences.SetDown("n1", dc.view.Instance.Number)
	nextDaemonWaits := func() bool {
		next := New(Config{Self: "n2", UUID: "u2", Evidence: dc.Evidence()})
		next.Exclusion(dc.rules, dc.terms)
		next.View(w.now, dc.view)
		return next.unbounded("n1")
	}
	if !nextDaemonWaits() {
		t.Error("an orderly exit has released what the node left running")
	}
	w.awaitStatus("n2")
	if err := w.confirm("n2", "n1"); err != nil {
		t.Fatal(err)
	}
	if nextDaemonWaits() {
		t.Error("the confirmation is forgotten")
	}
	left.View = dc.view.Instance.Number + 1
	if w.publish(left); !nextDaemonWaits() {
		t.Error("the confirmation covers what the node has run since")
	}
}

func TestNewPromotableCloneWaitsForARemovedResource(t *testing.T) {
	w := newWorld(t, "n1", "n2", "n3")
	w.shared = map[string]bool{"db": true}
	held := w.loseHolderOfRemoved()
	w.configure(`</resources>`, `<clone id="c">`+metaSet("m", "promotable", "true", "clone-max", "3")+`<primitive id="db" class="ocf" provider="test" type="db"/></clone></resources>`)
	w.publish(held)
	if w.pass(10 * time.Second); w.owners("db") != "" {
		t.Errorf("it has started on %s", w.owners("db"))
	}
	w.await("the clone starts", func() bool { return w.owners("db") != "" })
}

// loseHolderOfRemoved crashes n1 while it holds a resource that is no longer configured, and returns its terms.
func (w *world) loseHolderOfRemoved() exclusion.Terms {
	w.view("n2", "n1", "n3")
	w.awaitOwners("ip", "n1")
	w.crash("n1", "n2", "n3")
	held := exclusion.Terms{Holds: map[string]time.Duration{"former": time.Minute}}
	w.publish(held)
	w.expired["n1"] = true
	w.view("n2", "n3")
	return held
}
