package clusterfile

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
)

func TestOrderOfKeysMeansNothing(t *testing.T) {
	text := strings.Replace(sample(t), "lvs:\n", "lvs:\n  tls: {address: '192.0.2.10:443', real: 10.0.0.11}\n", 1)
	top := readYAML([]byte(text), new(problems))
	top.walk(func(v *value) { slices.Reverse(v.fields) })
	reversed, err := top.yaml()
	if err != nil {
		t.Fatal(err)
	}
	a, b := newCluster(t), newCluster(t)
	a.apply(text)
	if b.apply(string(reversed)); !cib.Equal(a.root, b.root) {
		t.Errorf("the clusters differ: %v", plan.Diff(a.root, b.root))
	}
}

func TestServicesKeepTheClustersOrder(t *testing.T) {
	const service = "  %s: {address: '192.0.2.%d:80', real: 10.0.0.1, method: nat}\n"
	c, first := newCluster(t), "lvs:\n"+fmt.Sprintf(service, "z", 1)
	c.apply(first)
	c.apply(first + fmt.Sprintf(service, "w", 2))
	if out := string(roundTrip(t, c.root, c.catalog)); strings.Contains(out, "element") || !strings.Contains(c.root.String(), "lvs.w.with.z") {
		t.Error(out, c.root)
	}
}

// The spellings are those of PyYAML 6.
func TestWhatALibraryWritesBackIsNoChange(t *testing.T) {
	const file = "resources: {x: {agent: Dummy, params: {fake: %s}}}"
	for typed, back := range map[string]string{"yes": "true", "Off": "false", "True": "true", "0755": "493", "0x10": "16", "1_000": "1000", "+1": "1", "1:30": "90", "1.10": "1.1", "2.": "2.0"} {
		c := newCluster(t)
		c.apply(fmt.Sprintf(file, typed))
		if diff := c.apply(fmt.Sprintf(file, back)); diff != "" {
			t.Errorf("%s as %s:\n%s", typed, back, diff)
		}
		if out := string(roundTrip(t, c.root, c.catalog)); !strings.Contains(out, `"`+typed+`"`) {
			t.Errorf("%s is exported without quotes:\n%s", typed, out)
		}
		if c.apply(fmt.Sprintf(file, `"`+back+`"`)) == "" {
			t.Errorf("%s cannot be changed to %q", typed, back)
		}
	}
	c := newCluster(t)
	c.apply(`{"nodes": {"a": null, "b": ~, "c": !!null ""}, options: {stonith-action: false}, lvs: {web: {address: '192.0.2.1:80', real: 10.0.0.1, sync: false, failures: !!int "3"}}}`)
	if edit.Value(c.root.Path("configuration", "crm_config"), "cluster_property_set", "stonith-action") != "off" || lvs.Stored(c.root).Sync != lvs.SyncOff {
		t.Error(c.root)
	}
}

func TestNullIsNoText(t *testing.T) {
	for _, null := range []string{"null", "~", "NULL", ""} {
		if _, err := newCluster(t).build("resources:\n  x:\n    agent: Dummy\n    group: " + null); err == nil || !strings.Contains(err.Error(), "f:4: error: group has no value") {
			t.Errorf("%q: %v", null, err)
		}
	}
	c := newCluster(t)
	c.apply(`resources: {x: {agent: Dummy, params: {fake: "null"}}}`)
	roundTrip(t, c.root, c.catalog)
}

func TestKeysThatAreIndentedTooFar(t *testing.T) {
	const x = "resources:\n  x:\n    agent: Dummy\n    "
	for _, text := range []string{
		x + "meta: {check: 'process:haproxy'}", x + "meta: {group: g}", x + "meta: {notify: /bin/tell}", x + "meta: {promotable: true}",
		x + "utilization: {prefer: a}", x + "params: {after: y}", "resources: {x: {agent: 'systemd:x', operations: [], meta: {failback: never}}}",
		"options: {fence: disable}", "defaults: {meta: {prefer: a}}", "defaults: {op: {check: tcp}}", "nodes: {a: {attributes: {address: 10.0.0.1}}}",
	} {
		if _, err := newCluster(t).build(text); err == nil || !strings.Contains(err.Error(), "is a key of the file") {
			t.Errorf("%s\ngives %v", text, err)
		}
	}
	c := newCluster(t)
	c.apply(x + "clone: true\n    meta: {notify: true}")
	c.do(edit.Request{Do: edit.Set, Resource: "x", Definition: edit.Definition{Meta: []edit.Pair{{Name: "group", Value: "sales"}}}})
	if diff := c.apply(x + "clone: true\n    meta: {notify: true, group: sales}"); diff != "" {
		t.Errorf("an attribute that the cluster has:\n%s", diff)
	}
	newCluster(t).apply(string(roundTrip(t, c.root, c.catalog)))
}
