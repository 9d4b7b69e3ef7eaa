package pengine_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// The guest is wanted on n2, whose history has been erased since an earlier migration and whose clock is behind.
func TestOldMigrationSaysNothingOfTheOtherNode(t *testing.T) {
	entry := func(id, name string, call, rc int, more string) string {
		return fmt.Sprintf(`<lrm_rsc_op id="vm_%s_0" operation="%s" call-id="%d" rc-code="%d" transition-key="1:1:%d:x" op-digest="%s" op-status="0" interval="0" crm-debug-origin="quorate" %s/>`,
			id, name, call, rc, map[string]int{"monitor": 7}[name], pengine.OpDigest(nil, false), more)
	}
	const (
		there     = `last-rc-change="5" migrate_source="n1" migrate_target="n2" `
		back      = `last-rc-change="6" migrate_source="n2" migrate_target="n1" `
		announced = there + pengine.AnnouncedAttribute + `="true"`
		agent     = `id="vm" class="ocf" provider="test" type="A"`
	)
	stop, start := entry("last", "stop", 3, 0, ""), entry("last", "start", 4, 0, "")
	probe := entry("last", "monitor", 1, 7, `last-rc-change="4"`)
	sent := entry("migrate_to", "migrate_to", 2, 0, announced)
	live := []string{"migrate_from n2", "migrate_to n1", "stop n1"}
	for name, c := range map[string]struct {
		n1, n2, expectedFrom string
		want                 []string
	}{
		"it has migrated back":           {sent + stop + entry("migrate_from", "migrate_from", 4, 0, back), probe, "", live},
		"it was started again":           {entry("migrate_to", "migrate_to", 2, 0, there) + start, probe, "", live},
		"the next one is announced":      {sent + start, probe, "n1", live},
		"the old one had failed":         {entry("migrate_to", "migrate_to", 2, 1, announced) + start, probe, "", live},
		"the way back had failed":        {entry("migrate_from", "migrate_from", 2, 1, back) + start, probe, "", live},
		"it is stopped everywhere":       {sent + stop, probe, "", []string{"start n2"}},
		"the target still expects it":    {sent + stop, probe, "n1", []string{"start n2", "stop n2"}},
		"the target had not been told":   {entry("migrate_to", "migrate_to", 2, 0, there) + stop, probe, "", []string{"start n2", "stop n2"}},
		"the migration is still running": {entry("last", "start", 1, 0, "") + sent, probe, "n1", []string{"migrate_from n2", "stop n1"}},
	} {
		state := func(node, ops, source string) string {
			return `<node_state id="` + node + `" uname="` + node + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources><lrm_resource ` + agent + `>` + ops +
				`</lrm_resource></lrm_resources></lrm><transient_attributes><instance_attributes id="a` + node + `"><nvpair id="f` + node + `" name="` + pengine.SourcePrefix + `vm" value="` + source +
				`"/></instance_attributes></transient_attributes></node_state>`
		}
		root, err := cib.Parse([]byte(`<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p"><nvpair id="f" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="n1" uname="n1"/><node id="n2" uname="n2"/></nodes><resources><primitive `+agent+`><meta_attributes id="m"><nvpair id="a" name="allow-migrate" value="true"/></meta_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="vm" node="n2" score="1"/></constraints></configuration><status>`+state("n1", c.n1, "")+state("n2", c.n2, c.expectedFrom)+`</status></cib>`), name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := pengine.Schedule(root, time.Unix(9, 0), pengine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, a := range res.Graph.Actions {
			if a.Kind == pengine.RscOp {
				got = append(got, a.Operation+" "+a.Node)
			}
		}
		if slices.Sort(got); !slices.Equal(got, c.want) {
			t.Errorf("%s: %s, want %s", name, strings.Join(got, ", "), strings.Join(c.want, ", "))
		}
	}
}
