package edit

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
)

const configuration = `<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources>
<group id="g"><primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
  <meta_attributes id="m"><nvpair id="m1" name="target-role" value="Started"/></meta_attributes>
  <instance_attributes id="on-a"><rule id="r" score="0"><expression id="e" attribute="#uname" operation="eq" value="a"/></rule><nvpair id="ruled" name="state" value="/a"/></instance_attributes>
</primitive></group>
<clone id="ms"><meta_attributes id="p"><nvpair id="p1" name="promotable" value="true"/></meta_attributes><primitive id="db" class="ocf" provider="heartbeat" type="Stateful"/></clone>
</resources>
<constraints><rsc_order id="both"><resource_set id="set"><resource_ref id="ms"/><resource_ref id="g"/></resource_set></rsc_order>
<rsc_location id="by-tag" rsc="tag" node="a" score="5"/></constraints>
<tags><tag id="tag"><obj_ref id="web"/></tag></tags></configuration>
<status><node_state id="1" uname="a"><lrm id="1"><lrm_resources><lrm_resource id="removed" class="lsb" type="x"/></lrm_resources></lrm></node_state></status></cib>`

// TestRequests looks at the diff of each request, which must also pass the schema.
func TestRequests(t *testing.T) {
	root, err := cib.Parse([]byte(configuration), "test")
	if err != nil {
		t.Fatal(err)
	}
	add := func(d Definition) Request { return Request{Do: Add, Resource: "x", Definition: d} }
	set := func(id string, d Definition) Request { return Request{Do: Set, Resource: id, Definition: d} }
	for name, c := range map[string]struct {
		Request
		want []string
		not  string
	}{
		"follows the promoted instance": {add(Definition{Agent: "Dummy", With: []string{"db"}, After: []string{"db"}}), []string{`with-rsc="ms" score="INFINITY" with-rsc-role="Promoted"`, `first-action="promote"`, `name="monitor"`}, "error"},
		"stops after the demotion":      {add(Definition{Agent: "Dummy", After: []string{"db:promote", "db:demote"}}), []string{`first-action="promote" then-action="start" symmetrical="false"`, `kind="Optional" first-action="demote" then-action="stop" symmetrical="false"`}, "error"},
		"stops after the stop":          {add(Definition{Agent: "Dummy", After: []string{"web:stop"}}), []string{`kind="Optional" first-action="stop" then-action="stop"`}, "error"},
		"nothing to promote":            {add(Definition{Agent: "Dummy", After: []string{"web:promote"}}), []string{"not promotable"}, "+"},
		"no such action":                {add(Definition{Agent: "Dummy", After: []string{"db:halt"}}), []string{"no action"}, "+"},
		"monitors both roles":           {add(Definition{Agent: "Stateful", Promotable: true}), []string{`role="Promoted"`, `role="Unpromoted"`}, "error"},
		"cloned group":                  {add(Definition{Agent: "Dummy", Group: "h", Clone: true, Avoid: []string{"B"}}), []string{`rsc="h-clone" node="b" score="-INFINITY"`}, "error"},
		"cloned address":                {add(Definition{Agent: "IPaddr", Clone: true, Params: []Pair{{"ip", "192.0.2.1"}}}), []string{"every node at once"}, "error"},
		"group that is a clone":         {add(Definition{Agent: "Dummy", Group: "ms"}), []string{"not a group"}, "+"},
		"bad score":                     {add(Definition{Agent: "Dummy", Prefer: []string{"a=high"}}), []string{"error", "high"}, "+ <"},
		"name in use":                   {Request{Do: Add, Resource: "tag"}, []string{"already exists"}, "+"},
		"bad name":                      {Request{Do: Add, Resource: "my ip"}, []string{"not a valid name"}, "+"},
		"rules stay, text stays text":   {set("web", Definition{Params: []Pair{{"state", `/<"b`}}}), []string{`value="/&lt;&quot;b"`}, "ruled"},
		"passwords are masked":          {set("web", Definition{Params: []Pair{{"password", "hush"}}}), []string{"****"}, "hush"},
		"clone options go to the clone": {set("db", Definition{Meta: []Pair{{"clone-max", "1"}}}), []string{`+ <nvpair id="p-clone-max"`}, "primitive"},
		"serves without quorum":         {add(Definition{Agent: "IPaddr", Params: []Pair{{"ip", "192.0.2.1"}}, WithoutQuorum: new("serve")}), []string{`name="without-quorum" value="serve"`}, "error"},
		"stopping is the default":       {set("g", Definition{WithoutQuorum: new("stop")}), []string{"[] []"}, "error"},
		"no such quorum policy":         {set("g", Definition{WithoutQuorum: new("ignore")}), []string{"serve or stop"}, "+"},
		"list of fence targets":         {set("web", Definition{Targets: []string{"a,b"}}), []string{`value="a b"`}, "error"},
		"list of plugs":                 {set("web", Definition{Targets: []string{"a=1,b=2"}}), []string{`value="a:1;b:2"`}, "error"},
		"two plugs of one node":         {set("web", Definition{Targets: []string{"a=1,2"}}), []string{`value="a:1,2"`}, "error"},
		"retry of a removed resource":   {Request{Do: Retry, Resource: "removed"}, []string{"[] []"}, "error"},
		"retry of an unknown resource":  {Request{Do: Retry, Resource: "never"}, []string{"not found"}, "[]"},
		"stop overrides members":        {Request{Do: Stop, Resource: "g"}, []string{`- <nvpair id="m1"`, `value="Stopped"`}, "error"},
		"remove leaves nothing behind":  {Request{Do: Remove, Resource: "web"}, []string{`- <group id="g"`, `- <resource_ref id="g"`, `- <tag `, `- <rsc_location id="by-tag"`}, `id="ms"`},
	} {
		t.Run(name, func(t *testing.T) {
			catalog := &agentmeta.Catalog{OCFRoot: t.TempDir()}
			change, err := c.Change(t.Context(), root, catalog, time.Now())
			var p *Proposal
			if err == nil {
				p, err = Propose(t.Context(), change, catalog, false)
			}
			got := fmt.Sprint("error: ", err)
			if err == nil {
				got = strings.Join(strings.Fields(fmt.Sprint(xmlDiff(p.Live, p.Want), p.Objections)), " ")
			}
			for _, want := range c.want {
				if !strings.Contains(got, want) || strings.Contains(got, c.not) {
					t.Errorf("want %q and no %q in: %s", want, c.not, got)
				}
			}
		})
	}
}

func TestSpellingsOfOneAddress(t *testing.T) {
	for ip, want := range map[string]string{"192.0.2.1": "192.0.2.1", "::ffff:192.0.2.1": "192.0.2.1", "192.0.2.1/24 ": "192.0.2.1", "2001:DB8:0::1": "2001:db8::1", "": ""} {
		e := cib.New("primitive", "class", "ocf", "provider", "heartbeat", "type", "IPaddr2").
			WithChild(cib.New("instance_attributes", "id", "p").WithChild(cib.New("nvpair", "id", "ip", "name", "ip", "value", ip)))
		if got := address(e); got != want {
			t.Errorf("%q is taken for %q, want %q", ip, got, want)
		}
	}
}

func TestContainerGetsTimeToStop(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/podman"); err != nil {
		t.Skip("SKIPPED: resource-agents is not installed")
	}
	// The container that is there already must stay as it is.
	root, err := cib.Parse([]byte(strings.Replace(configuration, `type="Dummy"`, `type="podman"`, 1)), "test")
	if err != nil {
		t.Fatal(err)
	}
	catalog := new(agentmeta.Catalog)
	for name, c := range map[string]struct {
		Definition
		want  string
		notes int
	}{
		"the agent's timeout": {Definition{Agent: "podman", Group: "g"}, "100s", 1},
		"the user's timeout":  {Definition{Agent: "podman", Ops: []Pair{{"stop.timeout", "20s"}}}, "25s", 1},
		"the user's value":    {Definition{Agent: "podman", Meta: []Pair{{"release-timeout", "8s"}}}, "8s", 0},
		"no container":        {Definition{Agent: "Dummy"}, "", 0},
	} {
		change, err := Request{Do: Add, Resource: "x", Definition: c.Definition}.Change(t.Context(), root, catalog, time.Now())
		if err != nil {
			t.Fatal(name, err)
		}
		release := map[string]string{}
		for _, e := range Resources(change.Want) {
			release[e.ID()] = Value(e, "meta_attributes", "release-timeout")
		}
		if release["x"] != c.want || release["web"] != "" || len(change.Notes) != c.notes {
			t.Errorf("%s: want %q for x alone, got %v and %q", name, c.want, release, change.Notes)
		}
	}
}
