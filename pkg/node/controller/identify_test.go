package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

func identityOf(t *testing.T, config string) []Effect {
	t.Helper()
	root, err := cib.Parse([]byte(config), "test")
	if err != nil {
		t.Fatal(err)
	}
	m := New(Config{Self: "n1", Version: "1.2", Stack: "heartbeat"})
	m.config, m.dc, m.now = root, &dc{}, time.Unix(1000, 0)
	m.identify()
	out := m.Effects()
	m.identify()
	if again := m.Effects(); len(again) > 0 {
		t.Errorf("asked twice: %v", again)
	}
	m.now = m.now.Add(identifyRetry)
	m.identify()
	if again := m.Effects(); len(again) != len(out) {
		t.Errorf("not asked again: %v", again)
	}
	return out
}

// The DC writes what is missing or different of dc-version and cluster-infrastructure,
// where it stands (Pacemaker Explained, "Cluster-Wide Configuration").
func TestIdentify(t *testing.T) {
	for _, test := range []struct{ name, options, want string }{
		{"nothing", ``, `<crm_config><cluster_property_set id="cib-bootstrap-options"><nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="heartbeat"/>` +
			`<nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="1.2"/>` +
			`</cluster_property_set><cluster_property_set id="quorate-options"><nvpair id="quorate-options-prefer-builtin-agents" name="prefer-builtin-agents" value="true"/>` +
			`<nvpair id="quorate-options-auto-recovery" name="auto-recovery" value="true"/>` +
			`<nvpair id="quorate-options-sticky-resources" name="sticky-resources" value="true"/></cluster_property_set></crm_config>`},
		{"the same", `<cluster_property_set id="x"><nvpair id="a" name="dc-version" value="1.2"/><nvpair id="b" name="cluster-infrastructure" value="heartbeat"/></cluster_property_set>`, ""},
		{"another version", `<cluster_property_set id="x"><nvpair id="a" name="dc-version" value="1.1"/><nvpair id="b" name="cluster-infrastructure" value="heartbeat"/></cluster_property_set>`,
			`<crm_config><cluster_property_set id="x"><nvpair id="a" name="dc-version" value="1.2"/></cluster_property_set></crm_config>`},
	} {
		got := ""
		for _, e := range identityOf(t, `<cib admin_epoch="0" epoch="1" num_updates="0"><configuration><crm_config>`+test.options+`</crm_config></configuration></cib>`) {
			if i, ok := e.(Identify); ok {
				got += compact(i.Config)
			}
		}
		if got != test.want {
			t.Errorf("%s: %s, want %s", test.name, got, test.want)
		}
	}
}

// What the DC says of itself makes no configuration: one from a disk still wins.
func TestIdentityIsNoConfiguration(t *testing.T) {
	for config, want := range map[string]bool{
		`<cluster_property_set id="quorate-options"><nvpair id="a" name="sticky-resources" value="true"/></cluster_property_set>`:                               true,
		`<cluster_property_set id="cib-bootstrap-options"><nvpair id="a" name="dc-version" value="1.2"/></cluster_property_set>`:                                true,
		`<cluster_property_set id="cib-bootstrap-options"><nvpair id="a" name="stonith-enabled" value="false"/></cluster_property_set>`:                         false,
		`<cluster_property_set id="x"><nvpair id="a" name="dc-version" value="1"/><nvpair id="b" name="no-quorum-policy" value="stop"/></cluster_property_set>`: false,
	} {
		root, err := cib.Parse([]byte(`<cib><configuration><crm_config>`+config+`</crm_config></configuration></cib>`), "test")
		if err != nil {
			t.Fatal(err)
		}
		if got := isEmpty(root); got != want {
			t.Errorf("isEmpty of %s: %v, want %v", config, got, want)
		}
	}
}

func TestOnlyNewClustersAreSticky(t *testing.T) {
	const option = `<crm_config><cluster_property_set id="x"><nvpair id="a" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>`
	const node = `<nodes><node id="1" uname="n1"/></nodes>`
	for config, want := range map[string]bool{
		node:                            true,
		option + `<nodes/><resources/>`: true, // an edit that came before the first join had ended
		option + node:                   false,
		`<nodes/><resources><primitive id="a" class="lsb" type="a"/></resources>`: false,
		strings.Replace(option, "stonith-enabled", "dc-version", 1):               false,
	} {
		effects := identityOf(t, `<cib><configuration>`+config+`</configuration></cib>`)
		if got := strings.Contains(compact(effects[0].(Identify).Config), "sticky-resources"); got != want {
			t.Errorf("%s: sticky is %v", config, got)
		}
	}
}
