package edit

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/agentmeta"
)

// site is a configuration that requests change one after the other.
type site struct {
	*testing.T
	root    *cib.Element
	catalog *agentmeta.Catalog
}

func newSite(t *testing.T) *site {
	root, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="a" uname="a"/><node id="b" uname="b"/></nodes><resources/><constraints/></configuration><status/></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	return &site{t, root, &agentmeta.Catalog{OCFRoot: t.TempDir()}}
}

func (s *site) change(do Action, id string, d Definition) (*Change, error) {
	if do == Add && d.Agent == "" {
		d.Agent = "Dummy"
	}
	return Request{Do: do, Resource: id, Node: "b", Definition: d}.Change(s.Context(), s.root, s.catalog, time.Now())
}

func (s *site) do(do Action, id string, d Definition) {
	s.Helper()
	c, err := s.change(do, id, d)
	if err == nil {
		_, err = Propose(s.Context(), c, s.catalog, false)
	}
	if err != nil || len(c.Objections) > 0 {
		s.Fatal(do, id, err, c.Objections)
	}
	s.root = c.Want
}

// has compares the ids of the outermost resources and of the constraints.
func (s *site) has(want string) {
	s.Helper()
	var ids []string
	for _, e := range slices.Concat(s.root.Path("configuration", "resources").Children, constraints(s.root)) {
		ids = append(ids, e.ID())
	}
	if slices.Sort(ids); strings.Join(ids, " ") != want {
		s.Errorf("got %v, want %s", ids, want)
	}
}

// status returns the document with all Dummy resources on owner, and attributes given as NODE:NAME=VALUE.
func (s *site) status(owner, attributes string) *cib.Element {
	status := cib.New("status")
	for _, node := range []string{"a", "b"} {
		set, history := cib.New("instance_attributes", "id", "s"+node), cib.New("lrm_resources")
		for word := range strings.FieldsSeq(attributes) {
			if pair, own := strings.CutPrefix(word, node+":"); own {
				name, value, _ := strings.Cut(pair, "=")
				set = set.WithChild(cib.New("nvpair", "id", node+name, "name", name, "value", value))
			}
		}
		for _, e := range Resources(s.root) {
			if e.Get("type") == "Dummy" && node == owner {
				history = history.WithChild(cib.New("lrm_resource", "id", e.ID(), "class", "ocf", "provider", e.Get("provider"), "type", "Dummy").WithChild(
					cib.New("lrm_rsc_op", "id", e.ID()+"_last_0", "operation", "start", "call-id", "1", "rc-code", "0", "op-status", "0", "interval", "0",
						"op-digest", "f2317cad3d54cec5d7d7aa7d0bf35cf8", "transition-key", "1:1:0:00000000-0000-0000-0000-000000000000")))
			}
		}
		status = status.WithChild(cib.New("node_state", "id", node, "uname", node, "in_ccm", "true", "crmd", "online", "join", "member", "expected", "member").
			WithChild(cib.New("transient_attributes", "id", node).WithChild(set)).WithChild(cib.New("lrm", "id", node).WithChild(history)))
	}
	return s.root.WithReplaced(s.root.First("status"), status)
}

func (s *site) places(id, owner, attributes, want string) {
	s.Helper()
	res, err := pengine.Schedule(s.status(owner, attributes), time.Now(), pengine.Options{Explain: true, LocalOnly: true})
	if err != nil {
		s.Fatal(err)
	}
	if w := res.Why(id); strings.Join(w.Nodes, " ") != want {
		s.Errorf("on %q with %q: want %q, but %s", owner, attributes, want, w.Sentence)
	}
}

func TestChecksAreSharedAndRemoved(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Checks: []string{"process:haproxy", "http"}})
	s.do(Add, "y", Definition{Checks: []string{"http port=80"}})
	s.has("check-http-80-clone check-process-haproxy-clone x x-needs-check-http-80 x-needs-check-process-haproxy y y-needs-check-http-80")
	if got := fmt.Sprint(Checks(s.root, "y", false)); got != "[{check-http-80 http}]" {
		t.Errorf("the checks of y are %s", got)
	}
	if c, err := s.change(Set, "y", Definition{Checks: []string{"http"}}); err != nil || !cib.Equal(c.Want, s.root) {
		t.Errorf("the same check again is a change: %v", err)
	}
	if c, err := StopForRemoval(s.root, "check-http-80"); err != nil || len(c.Objections) != 2 || attributesRead(c.Want)["check-http-80"] {
		t.Errorf("removing a check that is in use: %v, %q", err, c.Objections)
	}
	s.do(Set, "x", Definition{Checks: []string{"http:/other"}})
	s.has("check-http-80-2-clone check-http-80-clone x x-needs-check-http-80-2 y y-needs-check-http-80")
	s.do(Set, "x", Definition{Checks: []string{""}})
	s.do(Remove, "y", Definition{})
	s.has("x")
}

func TestOnlyAPassCounts(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Checks: []string{"ping"}, Prefer: []string{"a"}})
	s.do(Add, "own", Definition{Agent: "Track", Clone: true, Params: []Pair{{"name", "check-own"}, {"script", "true"}}})
	s.do(Add, "y", Definition{With: []string{"own"}, Prefer: []string{"a"}})
	for id, name := range map[string]string{"x": "check-ping", "y": "check-own"} {
		for attributes, want := range map[string]string{"": "", "b:C=ok": "b", "a:C=failed b:C=ok": "b", "a:C=ok b:C=ok": "a"} {
			s.places(id, "b", strings.ReplaceAll(attributes, "C", name), want)
		}
	}
}

func TestNewCheckRunsFirst(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{})
	d := Definition{Checks: []string{"ping"}}
	objections := func(attributes string, prepare func(*Change)) int {
		s.root = s.status("a", attributes)
		c, err := s.change(Set, "x", d)
		if err == nil {
			prepare(c)
			_, err = Propose(t.Context(), c, s.catalog, false)
		}
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(attributes, "#error") && !strings.Contains(strings.Join(c.Objections, ""), "because the check ping fails on a: silence") {
			t.Errorf("the check's error is missing in %q", c.Objections)
		}
		return len(c.Objections)
	}
	if n := objections("", (*Change).AssumeChecksPass); n != 0 {
		t.Errorf("the preview has %d objections", n)
	}
	whole, _ := s.change(Set, "x", d)
	first, err := whole.StartChecks(s.root)
	if err != nil {
		t.Fatal(err)
	}
	s.root = first.Want
	s.has("check-ping-clone x")
	for attributes, want := range map[string]int{"a:check-ping=ok": 0, "a:check-ping=failed b:check-ping=ok": 0, "b:check-ping=ok": 1, "a:check-ping=failed": 1, "a:check-ping=failed a:#error-check-ping=silence": 1} {
		if n := objections(attributes, func(*Change) {}); n != want {
			t.Errorf("with %s there are %d objections, want %d", attributes, n, want)
		}
	}
	undo, _ := whole.AbandonChecks(s.root)
	s.root = undo.Want
	s.has("x")
}

func TestFailbackOutweighsThePreferenceOfAFollower(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Prefer: []string{"a"}, Failback: new("30s")})
	s.do(Add, "y", Definition{Prefer: []string{"a"}, With: []string{"x"}})
	s.places("x", "b", "a:x-failback=failed b:x-failback=ok", "b")
	s.places("x", "b", "a:x-failback=ok b:x-failback=ok", "a")
}

func TestFailback(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Group: "g", Prefer: []string{"a=200", "b"}, Failback: new("30s")})
	for _, member := range []string{"y", "z", ""} { // each member adds its stickiness
		s.places("x", "", "", "a")
		s.places("x", "b", "a:g-failback=failed b:g-failback=ok", "b")
		s.places("x", "a", "a:g-failback=failed b:g-failback=ok", "a")
		s.places("x", "b", "a:g-failback=ok b:g-failback=ok", "a")
		if member != "" {
			s.do(Add, member, Definition{Group: "g"})
		}
	}
	s.do(Set, "x", Definition{Prefer: []string{"b=900"}})
	s.places("x", "a", "a:g-failback=ok", "a")
	s.places("x", "a", "a:g-failback=ok b:g-failback=ok", "b")

	s.do(Set, "y", Definition{Checks: []string{"ping"}})
	if timer, _ := Find(s.root, "g-failback"); Value(timer, "instance_attributes", "steady_of") != "check-ping" {
		t.Errorf("the delay does not wait for the check: %s", cib.PrintCompact(timer))
	} else if Value(timer, "instance_attributes", "steady_carrier") != "x y z" {
		t.Errorf("the delay does not wait for the carrier of every member: %s", cib.PrintCompact(timer))
	}
	s.do(Set, "y", Definition{Checks: []string{""}, Failback: new("never")})
	s.has("g x-prefers-a x-prefers-b")
	s.places("x", "a", "", "a")
	s.root = s.status("a", "")
	s.do(Move, "g", Definition{})
	s.places("x", "a", "", "b")
	s.do(Clear, "g", Definition{})
	s.do(Set, "g", Definition{Failback: new("")})
	s.places("x", "a", "", "b")

	s.root = s.status("", "")
	s.do(Set, "g", Definition{Failback: new("1min"), Checks: []string{"ping"}})
	s.do(Remove, "g", Definition{})
	s.has("")
}

func TestBadServingOptions(t *testing.T) {
	for _, d := range []Definition{
		{Checks: []string{"tcp"}}, {Failback: new("soon")}, {Failback: new("never"), Clone: true}, {Failback: new("never"), Prefer: []string{"a=INFINITY"}},
		{Failback: new("5s"), Meta: []Pair{{stickiness, "5"}}}, {Notify: new("script")}, {Meta: []Pair{{"notify.gian", "/bin/true"}}},
	} {
		if _, err := newSite(t).change(Add, "x", d); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: %v", d, err)
		}
	}
}

func TestGeneratedClonesDoNotWaitForFencing(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{Checks: []string{"ping"}, Prefer: []string{"a"}, Failback: new("5s")})
	c := &Change{Want: s.root}
	if err := c.appendTo("resources", cib.New("primitive", "id", "f", "class", "stonith", "type", "fence_dummy")); err != nil {
		t.Fatal(err)
	}
	s.root = c.Want
	root := s.status("", "")
	options, status := root.Path("configuration", "crm_config"), root.First("status")
	root = root.WithReplaced(root.First("configuration"), root.First("configuration").WithReplaced(options, cib.New("crm_config")))
	lost := status.All("node_state")[1]
	root = root.WithReplaced(status, status.WithReplaced(lost, lost.WithAttr("in_ccm", "false").WithAttr("crmd", "offline").WithAttr("join", "down")))
	res, err := pengine.Schedule(root, time.Now(), pengine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if !res.FindNode("b").Unclean() {
		t.Fatal("b is not to be fenced")
	}
	var started []string
	for _, a := range res.Graph.Actions {
		if id := primitiveOf(a); a.Operation == "start" && isGenerated(root, id) && !waitsForFencing(res.Graph, a) {
			started = append(started, id)
		}
	}
	if slices.Sort(started); fmt.Sprint(started) != "[check-ping x-failback]" {
		t.Errorf("before b is fenced, these start: %v", started)
	}
}

func waitsForFencing(g *pengine.Graph, a *pengine.GraphAction) bool {
	return a.Operation == "stonith" || slices.ContainsFunc(g.Actions, func(b *pengine.GraphAction) bool {
		return slices.Contains(a.Inputs, b.ID) && waitsForFencing(g, b)
	})
}

func TestRefusedRemovalStopsNothing(t *testing.T) {
	s := newSite(t)
	dummy := func(id string, attributes ...string) *cib.Element {
		return cib.New("primitive", "id", id, "class", "ocf", "provider", "quorate", "type", "Dummy").WithChild(cib.New("instance_attributes", attributes...))
	}
	config := s.root.First("configuration")
	root := s.root.WithReplaced(config, config.WithReplaced(config.First("resources"),
		cib.New("resources").WithChildren(dummy("x", "id", "shared"), dummy("y", "id-ref", "shared"))))
	for id, refused := range map[string]bool{"x": true, "y": false} {
		c, err := StopForRemoval(root, id)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = Propose(t.Context(), c, s.catalog, false); (err != nil) != refused {
			t.Errorf("the stop for the removal of %s: %v", id, err)
		}
	}
}
