package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
)

// sections are the contents of a configuration.
type sections struct{ options, nodes, resources, constraints, defaults string }

func (s sections) root(t *testing.T) *cib.Element {
	t.Helper()
	if s.nodes == "" {
		s.nodes = node("1", "a")
	}
	if s.defaults != "" {
		s.defaults = "<rsc_defaults>" + s.defaults + "</rsc_defaults>"
	}
	root, err := cib.ParseText(fmt.Sprintf(`<cib admin_epoch="0" epoch="5" num_updates="0"><configuration><crm_config>%s</crm_config><nodes>%s</nodes><resources>%s</resources><constraints>%s</constraints>%s</configuration></cib>`,
		s.options, s.nodes, s.resources, s.constraints, s.defaults), t.Name())
	if err != nil {
		t.Fatal(err)
	}
	return root
}

// set takes pairs as NAME=VALUE; without any there is no set.
func set(tag, id string, pairs ...string) string {
	if len(pairs) == 0 {
		return ""
	}
	text := fmt.Sprintf("<%s id=%q>", tag, id)
	for _, p := range pairs {
		name, value, _ := strings.Cut(p, "=")
		text += fmt.Sprintf(`<nvpair id="%s-%s" name=%q value=%q/>`, id, name, name, value)
	}
	return text + "</" + tag + ">"
}

func node(id, name string, pairs ...string) string {
	return fmt.Sprintf("<node id=%q uname=%q>%s</node>", id, name, set("instance_attributes", "nodes-"+name, pairs...))
}

func primitive(id string, meta ...string) string {
	return fmt.Sprintf(`<primitive id=%q class="ocf" provider="quorate" type="Dummy">%s</primitive>`, id, set("meta_attributes", id+"-meta", meta...))
}

func location(id, node, score string) string {
	return fmt.Sprintf(`<rsc_location id=%q rsc="web" node=%q score=%q/>`, id, node, score)
}

// places build a configuration with some pairs in one place.
var (
	onNode     = func(p ...string) sections { return sections{nodes: node("1", "a", p...)} }
	onResource = func(p ...string) sections { return sections{resources: primitive("web", p...)} }
	onMember   = func(p ...string) sections {
		return sections{resources: `<clone id="c"><group id="g">` + primitive("web", p...) + `</group></clone>`}
	}
	onCluster = func(p ...string) sections {
		return sections{options: set("cluster_property_set", bootstrapOptions, p...)}
	}
	inAgentSet = func(p ...string) sections {
		return sections{options: set("cluster_property_set", "mysql_replication", p...)}
	}
	inDefaults = func(p ...string) sections { return sections{defaults: set("meta_attributes", "defaults", p...)} }
	onDirector = func(p ...string) sections { return sections{resources: primitive("lvs-director", p...)} }
	withRule   = func(p ...string) sections {
		return sections{nodes: node("1", "a", p...), resources: primitive("web"),
			constraints: `<rsc_location id="l" rsc="web"><rule id="r" score="5"><expression id="x" attribute="rack" operation="defined"/></rule></rsc_location>`}
	}
	moved = func(c ...string) sections {
		return sections{resources: primitive("web"), constraints: strings.Join(c, "")}
	}
)

// kept also checks what holds for every result: it is stable, has unique ids, and leaves its inputs alone.
func kept(t *testing.T, live, want *cib.Element, origin Origin) (*cib.Element, string) {
	t.Helper()
	inputs := live.String() + want.String()
	got, notes := KeepState(live, want, origin)
	if live.String()+want.String() != inputs {
		t.Error("an input was changed")
	}
	for name, pair := range map[string][2]*cib.Element{"its result": {live, got}, "the same again": {got, want}, "no change": {got, got}} {
		if again, _ := KeepState(pair[0], pair[1], origin); !cib.Equal(again, got) {
			t.Errorf("origin %d: with %s\n%s\nbecomes\n%s", origin, name, got, again)
		}
	}
	seen := map[string]bool{}
	got.Walk(func(e *cib.Element) bool {
		if e.ID() != "" && seen[e.ID()] {
			t.Errorf("%s occurs twice in\n%s", e.ID(), got)
		}
		seen[e.ID()] = true
		return true
	})
	return got, strings.Join(notes, "\n")
}

func TestKeepState(t *testing.T) {
	const live, want = "live", "want"
	toA, toB, ban := location("cli-prefer-web", "a", "INFINITY"), location("cli-prefer-web", "b", "INFINITY"), location("cli-ban-web-on-a", "a", "-INFINITY")
	own := location("web-prefers-a", "a", "100")
	for _, c := range []struct {
		name       string
		live, want sections
		// snapshot and declared say which of the two results; note is expected for a snapshot.
		snapshot, declared, note string
	}{
		{"standby", onNode("standby=on"), onNode(), live, live, "a keeps standby=on"},
		{"old standby", onNode(), onNode("standby=on"), live, want, "a stays without standby"},
		{"node maintenance", onNode("maintenance=true"), onNode("maintenance=false"), live, want, "a keeps maintenance=true"},
		{"score", onNode("master-db=1000"), onNode("master-db=1001"), live, want, "a keeps master-db=1000"},
		{"new score", onNode("master-db=1", "standby=off"), onNode("standby=off"), live, live, "master-db=1"},
		{"agent's attribute", onNode("db-data-status=LATEST"), onNode("db-data-status=DISCONNECT"), live, want, "LATEST"},
		{"secret attribute", onNode("password=hush"), onNode(), live, live, "password=****"},
		{"attribute that comes back", onNode(), onNode("room=7"), want, want, ""},
		{"attribute of a rule", withRule("rack=1"), withRule("rack=2"), want, want, ""},
		{"deleted attribute of a rule", withRule("rack=1"), withRule(), want, live, ""},
		{"site", onNode("site-name=x"), onNode(), want, live, ""},
		{"node id", sections{nodes: node("7", "a")}, sections{nodes: node("1", "A")}, live, live, ""},
		{"list of nodes", sections{nodes: node("1", "a") + node("2", "b", "standby=on")}, sections{nodes: node("1", "a") + node("2", "gone")}, live, live, "gone is not a node"},
		{"no nodes", onNode("standby=on"), sections{nodes: " "}, live, live, ""},
		{"resource maintenance", onResource("maintenance=true"), onResource(), live, live, "web keeps maintenance=true"},
		{"old resource maintenance", onMember(), onMember("maintenance=true"), live, want, "web stays without maintenance"},
		{"unmanaged", onMember("is-managed=false", "priority=1"), onMember("priority=1"), live, live, "is-managed=false"},
		{"stopped", onResource("target-role=Stopped"), onResource(), want, live, ""},
		{"other meta attribute", onResource("priority=1"), onResource(), want, want, ""},
		{"resource that comes back", sections{}, onResource("is-managed=false"), want, want, ""},
		{"defaults", inDefaults("is-managed=false"), sections{}, live, live, "every resource keeps"},
		{"default role", inDefaults("target-role=Stopped"), sections{}, want, live, ""},
		{"cluster maintenance", onCluster("maintenance-mode=true"), onCluster(), live, live, "the cluster keeps maintenance-mode=true"},
		{"old cluster maintenance", onCluster(), onCluster("maintenance-mode=true"), live, want, "stays without maintenance-mode"},
		{"all stopped", onCluster("stop-all-resources=true"), onCluster(), want, live, ""},
		{"cluster's own option", onCluster("dc-version=2"), onCluster("dc-version=1"), live, want, ""},
		{"user's option", onCluster("no-quorum-policy=ignore"), onCluster(), want, want, ""},
		{"stickiness of a new cluster", onCluster("sticky-resources=true"), onCluster(), want, live, ""},
		{"option of a new cluster", onCluster("prefer-builtin-agents=true"), onCluster(), want, live, ""},
		{"agent's option", inAgentSet("db_REPL_INFO=b"), inAgentSet("db_REPL_INFO=a"), live, want, "db_REPL_INFO=b"},
		{"move", moved(toA, own), moved(own), live, live, "cli-prefer-web stays"},
		{"other move", moved(toA), moved(toB), live, want, "cli-prefer-web stays"},
		{"ban", moved(own, ban), moved(own), live, live, "cli-ban-web-on-a stays"},
		{"old ban", moved(), moved(ban), live, want, "is not made"},
		{"move of what is removed", moved(toA), sections{}, want, want, ""},
		{"constraint", moved(own), moved(), want, want, ""},
		{"drained", onDirector("lvs.web.real.1=10.0.0.1 drained=yes"), onDirector("lvs.web.real.1=10.0.0.1"), live, live, "10.0.0.1 of web stays drained"},
		{"once drained", onDirector("lvs.web.real.1=10.0.0.1"), onDirector("lvs.web.real.1=10.0.0.1 drained=yes"), live, want, "stays in service"},
	} {
		t.Run(c.name, func(t *testing.T) {
			roots := map[string]*cib.Element{live: c.live.root(t), want: c.want.root(t)}
			for origin, which := range map[Origin]string{Snapshot: c.snapshot, Declared: c.declared} {
				got, notes := kept(t, roots[live], roots[want], origin)
				if !cib.Equal(got, roots[which]) {
					t.Errorf("origin %d gives\n%s\nand not\n%s", origin, got, roots[which])
				}
				if origin == Snapshot && (!strings.Contains(notes, c.note) || c.note == "" && notes != "") {
					t.Errorf("the notes are %q, and not %q", notes, c.note)
				}
			}
		})
	}
}

func TestDeclaredNotesOnlyWhatHoldsBack(t *testing.T) {
	live := sections{nodes: node("1", "a", "standby=on", "maintenance=off", "master-db=5", "room=7"), resources: primitive("web", "target-role=Stopped") + primitive("db", "target-role=Started")}
	_, notes := kept(t, live.root(t), sections{resources: primitive("web") + primitive("db")}.root(t), Declared)
	if notes != "a keeps standby=on\nweb keeps target-role=Stopped" {
		t.Error(notes)
	}
}

func TestStateBesideAChange(t *testing.T) {
	utilized := func(id string, pairs ...string) string {
		return strings.Replace(node(id, "a", pairs...), "</node>", `<utilization id="u"/></node>`, 1)
	}
	live := sections{nodes: node("7", "a", "standby=on"), resources: primitive("lvs-director", "lvs.web.real.1=10.0.0.1 drained=yes")}
	want := sections{nodes: utilized("1"), resources: primitive("lvs-director", "lvs.web.real.1=10.0.0.1 weight=3")}
	both := sections{nodes: utilized("7", "standby=on"), resources: primitive("lvs-director", "lvs.web.real.1=10.0.0.1 weight=3 drained=yes")}
	for _, origin := range []Origin{Snapshot, Declared} {
		if got, _ := kept(t, live.root(t), want.root(t), origin); !cib.Equal(got, both.root(t)) {
			t.Error(got)
		}
	}
}

func TestCarriedIDsGiveWay(t *testing.T) {
	move := Preference("web", "Started", "a", "2099-01-01 00:00:00Z").String()
	live := sections{nodes: node("1", "a", "standby=on") + node("2", "b", "standby=on"), resources: primitive("web", "maintenance=true"), constraints: move}.root(t)
	ids := []string{"nodes-a", "nodes-a-1", "nodes-a-standby", "nodes-b", "web-meta", "web-meta-maintenance", "cli-prefer-rule-web"}
	want := sections{resources: primitive("web")}
	for _, id := range ids {
		want.resources += primitive(id)
	}
	for _, origin := range []Origin{Snapshot, Declared} {
		got, _ := kept(t, live, want.root(t), origin)
		resources := resourcesByID(got)
		if slices.ContainsFunc(ids, func(id string) bool { return resources[id] == nil }) || len(Temporary(got, "web", "a", false)) != 1 ||
			strings.Count(got.String(), `name="standby"`) != 2 || pairNamed(resources["web"], "meta_attributes", "maintenance") == nil {
			t.Error(got)
		}
	}
}

func TestASetWithARuleIsNoState(t *testing.T) {
	nightly := sections{resources: strings.Replace(primitive("web", "is-managed=false"), "<nvpair", `<rule id="r" score="0"><date_expression id="d" operation="lt" end="2099-01-01"/></rule><nvpair`, 1)}.root(t)
	for _, pair := range [][2]*cib.Element{{nightly, onResource().root(t)}, {onResource().root(t), nightly}} {
		if got, _ := kept(t, pair[0], pair[1], Snapshot); !cib.Equal(got, pair[1]) {
			t.Error(got)
		}
	}
}

func TestEditedKeepsOnlyTheNodes(t *testing.T) {
	live, want := moved(location("cli-prefer-web", "a", "INFINITY")), onResource("maintenance=true")
	live.nodes, want.nodes = node("7", "a", "standby=on")+node("8", "b"), node("1", "a", "master-db=3")
	got, notes := kept(t, live.root(t), want.root(t), Edited)
	if want.nodes = node("7", "a", "master-db=3") + node("8", "b"); !cib.Equal(got, want.root(t)) || !strings.HasPrefix(notes, "b stays a node") {
		t.Error(got, notes)
	}
}

func TestOriginOf(t *testing.T) {
	live := sections{}.root(t)
	for want, origin := range map[*cib.Element]Origin{live.WithAttr("num_updates", "9"): Edited, live.WithAttr("epoch", "4"): Snapshot,
		live.WithAttr("admin_epoch", "1"): Snapshot, live.WithoutAttr("epoch"): Snapshot, live.First("configuration"): Snapshot} {
		if got := OriginOf(live, want); got != origin {
			t.Errorf("%v has origin %d", want.Attrs, got)
		}
	}
}

func TestWithoutState(t *testing.T) {
	held := primitive("db", "target-role=Stopped", "is-managed=false")
	root := sections{options: set("cluster_property_set", bootstrapOptions, "dc-version=1", "maintenance-mode=true", "stop-all-resources=true"),
		nodes: node("1", "a", "standby=on", "master-db=5", "room=7"), constraints: location("cli-prefer-web", "a", "INFINITY"),
		resources: primitive("web", "maintenance=true") + held + primitive("lvs-director", "lvs.web.real.1=10.0.0.1 drained=yes")}.root(t)
	bare, notes := WithoutState(root)
	want := sections{options: set("cluster_property_set", bootstrapOptions, "stop-all-resources=true"),
		resources: primitive("web") + held + primitive("lvs-director", "lvs.web.real.1=10.0.0.1")}.root(t)
	if !cib.Equal(bare, want) {
		t.Error(bare)
	}
	for _, text := range []string{"maintenance-mode", "standby", "room", "web keeps maintenance", "cli-prefer-web", "drained"} {
		if !strings.Contains(strings.Join(notes, "\n"), text) {
			t.Errorf("no note of %s: %q", text, notes)
		}
	}
	if again, notes := WithoutState(bare); !cib.Equal(again, bare) || len(notes) > 0 {
		t.Error(again, notes)
	}
	if back, _ := kept(t, root, bare, Declared); !cib.Equal(back, root) {
		t.Error(back)
	}
}
