package nodecore

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

func TestAssumedTerms(t *testing.T) {
	const listed, waived = `<node id="1" uname="n1"/>`, `<nvpair id="w" name="startup-fencing" value="false"/>`
	for _, tc := range []struct {
		name, nodes, option string
		stores              []string
		published, pair     bool
		want                time.Duration
	}{
		{name: "missing at the founding", nodes: listed, stores: []string{""}, want: exclusion.Kept},
		{name: "not in the configuration", stores: []string{""}},
		{name: "added later", nodes: listed},
		{name: "joined since", nodes: listed, stores: []string{"", "store"}},
		{name: "released since", nodes: listed, stores: []string{""}, published: true},
		{name: "half of a pair without fencing", nodes: listed, stores: []string{""}, pair: true},
		{name: "startup-fencing is off", nodes: listed, stores: []string{""}, option: waived},
	} {
		root, err := cib.Parse([]byte(`<cib><configuration><crm_config><cluster_property_set id="o"><nvpair id="p" name="no-quorum-policy" value="stop"/>`+tc.option+
			`</cluster_property_set></crm_config><nodes>`+tc.nodes+`</nodes><resources><primitive id="db" class="ocf" provider="test" type="db"/></resources></configuration></cib>`), "test")
		if err != nil {
			t.Fatal(err)
		}
		n := &Node{state: newState(), root: root, view: ccm.View{Lost: []string{"n1"}, Apart: tc.pair}}
		if n.rules, err = exclusion.Read(root, "n2", exclusion.Requirements(root), time.Time{}); err != nil {
			t.Fatal(err)
		}
		for _, store := range tc.stores {
			n.state.RecordStore("n1", store)
		}
		if tc.published {
			if err := n.state.Apply(1, publication{Node: "n1", Expired: true}.encode()); err != nil {
				t.Fatal(err)
			}
		}
		if got := n.effectiveTerms()["n1"].Holds["db"]; got != tc.want {
			t.Errorf("%s: the hold is %v, want %v", tc.name, got, tc.want)
		}
	}
}

func TestAssumedTermsGrow(t *testing.T) {
	n := &Node{state: newState(), view: ccm.View{Lost: []string{"n1"}}}
	n.state.RecordStore("n1", "")
	record := func(terms exclusion.Terms) {
		if err := n.state.Apply(1, publication{"n1", terms, true}.encode()); err != nil {
			t.Fatal(err)
		}
	}
	// configure also does what the DC does with the result.
	configure := func(ids ...string) []string {
		resources := ""
		for _, id := range ids {
			resources += `<primitive id="` + id + `" class="ocf" provider="test" type="db"/>`
		}
		var err error
		if n.root, err = cib.Parse([]byte(`<cib><configuration><crm_config/><nodes><node id="1" uname="n1"/></nodes><resources>`+resources+`</resources></configuration></cib>`), "test"); err != nil {
			t.Fatal(err)
		}
		if n.rules, err = exclusion.Read(n.root, "n2", exclusion.Requirements(n.root), time.Time{}); err != nil {
			t.Fatal(err)
		}
		if terms := n.effectiveTerms()["n1"]; terms.Unrecorded {
			record(terms)
		}
		terms := n.effectiveTerms()["n1"]
		if terms.Unrecorded {
			t.Errorf("with %v the terms are recorded again and again", ids)
		}
		return slices.Sorted(maps.Keys(terms.Holds))
	}
	for _, step := range []struct{ resources, held []string }{
		{},
		{[]string{"a"}, []string{"a"}},
		{[]string{"a", "b"}, []string{"a", "b"}},
		{[]string{"c"}, []string{"a", "b", "c"}},
	} {
		if got := configure(step.resources...); !slices.Equal(got, step.held) {
			t.Errorf("with %v the node holds %v, want %v", step.resources, got, step.held)
		}
	}
	record(exclusion.Terms{Assumed: true})
	if got := configure("c", "d"); len(got) > 0 {
		t.Errorf("a released node holds %v", got)
	}
}

func TestImportListsMissingNodes(t *testing.T) {
	n := &Node{state: newState(), view: ccm.View{Lost: []string{"added", "missing"}}}
	n.state.RecordStore("missing", "")
	if root := n.withMissingNodes(backup(t, 5)); !exclusion.ListsNode(root, "missing") || exclusion.ListsNode(root, "added") {
		t.Errorf("imported:\n%s", cib.PrintCompact(root))
	}
}
