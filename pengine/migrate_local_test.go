package pengine

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
)

// guestOnClone returns a cluster in which vm runs on a and prefers b, after the task of the clone c.
// Each node is given as "NAME STANDBY LAST-OPERATION-OF-w ITS-CODE".
func guestOnClone(task string, nodes ...string) string {
	op := func(id, operation, rc, target string) string {
		return `<lrm_resource id="` + id + `" class="ocf" provider="test" type="` + id + `"><lrm_rsc_op id="` + id + `_last_0" operation="` + operation +
			`" call-id="7" rc-code="` + rc + `" op-status="0" interval="0" op-digest="f2317cad3d54cec5d7d7aa7d0bf35cf8" transition-key="1:1:` + target + `:x"/></lrm_resource>`
	}
	var config, status string
	for _, node := range nodes {
		f := strings.Fields(node)
		guest := op("vm", "stop", "0", "0")
		if f[0] == "a" {
			guest = op("vm", "start", "0", "0")
		}
		config += strings.NewReplacer("@", f[0], "$", f[1]).Replace(`<node id="@" uname="@"><instance_attributes id="@"><nvpair id="@s" name="standby" value="$"/><nvpair id="@m" name="master-w" value="10"/></instance_attributes></node>`)
		status += `<node_state id="` + f[0] + `" uname="` + f[0] + `" in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>` + guest + op("w", f[2], f[3], "0") + `</lrm_resources></lrm></node_state>`
	}
	promotable, role := "false", "Started"
	if task == "promote" {
		promotable, role = "true", "Promoted"
	}
	return `<cib crm_feature_set="3.16.1" have-quorum="1" dc-uuid="a"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config><nodes>` + config + `</nodes>
<resources><clone id="c"><meta_attributes id="m"><nvpair id="m1" name="promotable" value="` + promotable + `"/><nvpair id="m2" name="promoted-max" value="2"/></meta_attributes>
<primitive id="w" class="ocf" provider="test" type="w"/></clone>
<primitive id="vm" class="ocf" provider="test" type="vm"><meta_attributes id="v"><nvpair id="v1" name="allow-migrate" value="true"/></meta_attributes></primitive></resources>
<constraints><rsc_location id="l" rsc="vm" node="b" score="100"/><rsc_colocation id="with" rsc="vm" with-rsc="c" with-rsc-role="` + role + `" score="INFINITY"/>
<rsc_order id="after" first="c" first-action="` + task + `" then="vm" then-action="start"/></constraints></configuration><status>` + status + `</status></cib>`
}

// operations returns the operations that a graph can carry out while one never ends, sorted.
func operations(g *Graph, hanging string) (got []string) {
	done := map[int]bool{}
	for range g.Actions {
		for _, a := range g.Actions {
			name := ""
			if a.Kind == RscOp {
				name = a.Primitive.ID + " " + a.Operation + " " + a.Node
			}
			if done[a.ID] || name == hanging || slices.ContainsFunc(a.Inputs, func(id int) bool { return !done[id] }) {
				continue
			}
			if done[a.ID] = true; name != "" {
				got = append(got, name)
			}
		}
	}
	slices.Sort(got)
	return got
}

func TestGuestMigratesWhileItsCloneChanges(t *testing.T) {
	const migration = "vm migrate_from b, vm migrate_to a, vm stop a, "
	for _, c := range []struct {
		name, cib string
		// all is the plan, and early what is done while the guest has not stopped on its source.
		all, early string
	}{
		{"a standby", guestOnClone("start", "a on start 0", "b off start 0"),
			migration + "w stop a", "vm migrate_from b, vm migrate_to a"},
		{"a third node joins", guestOnClone("start", "a on start 0", "b off start 0", "c off stop 0"),
			migration + "w start c, w stop a", "vm migrate_from b, vm migrate_to a"},
		{"a third node's instance fails", guestOnClone("start", "a off start 0", "b off start 0", "c off monitor 1"),
			migration + "w start c, w stop c", "vm migrate_from b, vm migrate_to a, w start c, w stop c"},
		{"it fails during a standby", guestOnClone("start", "a on start 0", "b off start 0", "c off monitor 1"),
			migration + "w start c, w stop a, w stop c", "vm migrate_from b, vm migrate_to a, w start c, w stop c"},
		{"two primaries", guestOnClone("promote", "a on promote 0", "b off promote 0", "c off start 0"),
			migration + "w demote a, w promote c, w stop a", "vm migrate_from b, vm migrate_to a"},
		{"the target has no instance", guestOnClone("start", "a on start 0", "b off stop 0"),
			"vm start b, vm stop a, w start b, w stop a", ""},
		{"the target is not promoted", guestOnClone("promote", "a on promote 0", "b off start 0"),
			"vm start b, vm stop a, w demote a, w promote b, w stop a", ""},
	} {
		root, err := cib.Parse([]byte(c.cib), c.name)
		if err != nil {
			t.Fatal(err)
		}
		res, err := Schedule(root, time.Unix(1100, 0), Options{LocalOnly: true})
		if err != nil {
			t.Fatal(err)
		}
		for hanging, want := range map[string]string{"none": c.all, "vm stop a": c.early} {
			if got := strings.Join(operations(res.Graph, hanging), ", "); got != want {
				t.Errorf("%s, with %s hanging:\n got %s\nwant %s", c.name, hanging, got, want)
			}
		}
	}
}
