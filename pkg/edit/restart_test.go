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
	"github.com/quorate/quorate/pkg/config/plan"
)

// serving returns a settled cluster: the group web and app, which needs it, on a; db promoted on a, and a replica on b.
func serving(t *testing.T) *cib.Element {
	primitive := func(id string) string {
		return `<primitive id="` + id + `" class="ocf" provider="heartbeat" type="Dummy"/>`
	}
	state := func(id, node, score string) string {
		return fmt.Sprintf(`<node_state id="%[1]s" uname="%[2]s" in_ccm="true" crmd="online" join="member" expected="member"><transient_attributes id="%[1]s">
<instance_attributes id="t%[1]s"><nvpair id="s%[1]s" name="master-db" value="%[3]s"/></instance_attributes></transient_attributes></node_state>`, id, node, score)
	}
	root, err := cib.Parse([]byte(`<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration><crm_config/>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes><resources><group id="web">`+primitive("disk")+primitive("nginx")+`</group>`+primitive("app")+primitive("other")+`
<clone id="ms"><meta_attributes id="p"><nvpair id="p1" name="promotable" value="true"/></meta_attributes>`+primitive("db")+`</clone></resources>
<constraints><rsc_order id="o" first="web" then="app"/><rsc_location id="l1" rsc="web" node="a" score="9"/><rsc_location id="l2" rsc="app" node="a" score="9"/></constraints>
</configuration><status>`+state("1", "a", "10")+state("2", "b", "5")+`</status></cib>`), "test")
	if err != nil {
		t.Fatal(err)
	}
	return carriedOut(t, root, Request{Do: Option, Name: "stonith-enabled", Value: "false"})
}

func preview(t *testing.T, root *cib.Element, r Request) *plan.Plan {
	t.Helper()
	c, err := r.Change(t.Context(), root, nil, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Preview(c.Live, c.Want, false)
	if err != nil || p == nil {
		t.Fatalf("no plan for %s: %v", c.Title, err)
	}
	return p
}

// carriedOut simulates a request. The simulation calls every transition -1, and a DC numbers them.
func carriedOut(t *testing.T, root *cib.Element, r Request) *cib.Element {
	after := preview(t, root, r).After()
	return rewrite(after, func(e *cib.Element) *cib.Element {
		if key := e.Get("transition-key"); strings.Contains(key, ":-1:") {
			return e.WithAttr("transition-key", strings.Replace(key, ":-1:", ":"+after.Get("epoch")+":", 1))
		}
		return e
	})
}

// due lists what the cluster would do at a time, sorted, without monitors.
func due(t *testing.T, root *cib.Element, at time.Time) string {
	res, err := pengine.Schedule(root, at, pengine.Options{LocalOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	var ops []string
	for _, op := range Outstanding(res, map[string]bool{"disk": true, "nginx": true, "app": true, "other": true, "db": true}) {
		if op.Name != "monitor" && op.Name != "cancel" {
			ops = append(ops, op.String())
		}
	}
	return strings.Join(slices.Sorted(slices.Values(ops)), ", ")
}

func TestRestartHappensOnceWithoutItsCommand(t *testing.T) {
	root, now := serving(t), time.Now()
	for _, c := range []struct{ id, node, want string }{
		{"nginx", "a", "start app on a, start nginx on a, stop app on a, stop nginx on a"},
		{"web", "A", "start app on a, start disk on a, start nginx on a, stop app on a, stop disk on a, stop nginx on a"},
		{"ms", "b", "start db on b, stop db on b"},
		{"db", "a", "demote db on a, promote db on a, start db on a, stop db on a"},
	} {
		r := Request{Do: Restart, Resource: c.id, Node: c.node}
		asked, done := preview(t, root, r).Want(), carriedOut(t, root, r)
		if got := due(t, asked, now); got != c.want {
			t.Errorf("%s: the cluster would %s", c.id, got)
		}
		if got := due(t, done, now) + due(t, asked, now.Add(2*restartPatience)); got != "" {
			t.Errorf("%s: a request that is done or has expired still causes: %s", c.id, got)
		}
		if before, after := Restarted(asked, c.id, c.node, now), Restarted(done, c.id, c.node, now); before == nil || after != nil {
			t.Errorf("%s: the verdict is %v before the restart, and %v after it", c.id, before, after)
		}
		ended, err := EndRestart(asked, c.id, c.node)
		exported, _ := plan.WithoutState(asked)
		if err != nil || strings.Contains(ended.Want.String()+exported.String(), pengine.RestartAttribute) {
			t.Errorf("%s: the request is not withdrawn, or is exported: %v", c.id, err)
		}
	}
}

// An agent changes its score when it is demoted, and the DC then plans anew.
func TestRestartGoesOnAfterTheDemotion(t *testing.T) {
	asked := preview(t, serving(t), Request{Do: Restart, Resource: "ms", Node: "a"}).Want()
	demoted := rewrite(asked, func(e *cib.Element) *cib.Element {
		if e.Get("operation") == "promote" {
			return e.WithAttr("operation", "demote").WithAttr("operation_key", "db_demote_0").WithAttr("transition-key", "1:9:0:dc")
		}
		return e
	})
	if got := due(t, demoted, time.Now()); !strings.Contains(got, "start db on a, stop db on a") {
		t.Errorf("the cluster would %s", got)
	}
}

func TestRestartOrderAndRefusals(t *testing.T) {
	root := serving(t)
	if nodes, err := RestartOrder(root, "ms", time.Now()); !slices.Equal(nodes, []string{"b", "a"}) {
		t.Errorf("the order is %v, %v", nodes, err)
	}
	for want, before := range map[string]Request{
		"not running":      {Do: Stop, Resource: "nginx"},
		"would not stop":   {Do: Unmanage},
		"in maintenance":   {Do: Unmanage, Resource: "web"},
		"finish the upgra": {Do: Option, Name: "dc-version", Value: "0.3.0+b525097"},
	} {
		_, err := Request{Do: Restart, Resource: "nginx", Node: "a"}.Change(t.Context(), carriedOut(t, root, before), nil, time.Now())
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}

func TestMaintenanceOfAGroupAndItsMembers(t *testing.T) {
	root := carriedOut(t, serving(t), Request{Do: Set, Resource: "disk", Meta: []Pair{{"is-managed", "false"}}})
	root = carriedOut(t, root, Request{Do: Unmanage, Resource: "web"})
	if _, err := (Request{Do: Manage, Resource: "nginx"}).Change(t.Context(), root, nil, time.Now()); !errors.Is(err, ErrInvalid) {
		t.Errorf("a member leaves the maintenance of its group: %v", err)
	}
	if root = carriedOut(t, root, Request{Do: Manage, Resource: "web"}); slices.ContainsFunc(Resources(root), LeftAlone) {
		t.Errorf("something is still left alone:\n%s", root.Path("configuration", "resources"))
	}
}

func TestOptionsAndDefaults(t *testing.T) {
	root := carriedOut(t, serving(t), Request{Do: Options, Params: []Pair{{"cluster-name", "shop"}, {"sticky-resources", "true"}}, Meta: []Pair{{"resource-stickiness", "5"}}, Ops: []Pair{{"timeout", "60s"}}})
	root = carriedOut(t, root, Request{Do: Options, Params: []Pair{{Name: "cluster-name"}}})
	want := "[{option stonith-enabled false false} {option sticky-resources true false} {meta resource-stickiness 5 false} {op timeout 60s false}]"
	if got := fmt.Sprint(Settings(root, false)); got != want || root.Path("configuration", "crm_config").Children[1].ID() != "quorate-options" {
		t.Errorf("%s\n%s", got, root.First("configuration"))
	}
	if c, err := (Request{Do: Options, Params: []Pair{{"colour", "red"}}}).Change(t.Context(), root, nil, time.Now()); err != nil || len(c.Objections) != 1 {
		t.Errorf("an unknown option: %v, %v", c.Objections, err)
	}
}

func TestConstraintsOfAMemberIncludeThoseOfItsGroup(t *testing.T) {
	root := serving(t)
	nginx, _ := Find(root, "nginx")
	if got := fmt.Sprint(ConstraintsOn(root, nginx)); got != "[{o start web, then start app } {l1 web prefers a 9}]" {
		t.Error(got)
	}
}

func FuzzParseRestart(f *testing.F) {
	f.Add("a 1800000000 3:4:0:uuid 5:4:0:uuid")
	f.Fuzz(func(t *testing.T, text string) {
		if q := pengine.ParseRestart(text); q.Node != "" && pengine.ParseRestart(q.String()).String() != q.String() {
			t.Errorf("%q does not come back", text)
		}
	})
}
