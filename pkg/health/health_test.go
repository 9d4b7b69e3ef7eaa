package health

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
)

// pair has db running on a.
const pair = `<cib have-quorum="1" dc-uuid="1"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="a"/><node id="2" uname="b"/></nodes>
<resources><primitive id="db" class="ocf" provider="heartbeat" type="Stateful"><operations><op id="m1" name="monitor" interval="1s"/><op id="m2" name="monitor" interval="2s" role="Promoted"/></operations></primitive></resources><constraints/></configuration><status>
<node_state id="1" uname="a" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="heartbeat" type="Stateful">
<lrm_rsc_op id="db_last_0" operation_key="db_start_0" operation="start" interval="0" call-id="5" rc-code="0" op-status="0" transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm></node_state>
<node_state id="2" uname="b" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>`

func statusOf(self, peer string) *client.Status {
	return &client.Status{Node: self, Version: "2", View: ccm.View{Quorum: true, Members: []ccm.Member{{Name: "a"}, {Name: "b"}}},
		Electorate: []agree.Elector{{Name: "w", Votes: 100, Arbiter: true}},
		Observed:   &client.Observed{Links: link.Diagnosis{Gossip: map[string]link.Probed{}}},
		Peers: []ccm.PeerStatus{{Name: peer, Status: "active", Links: []ccm.LinkStatus{{Name: "eth0", Up: true}, {Name: "eth1", Up: true}}},
			{Name: "w", Type: "arbiter", Status: "active", Links: []ccm.LinkStatus{{Name: "eth0", Up: true}, {Name: "eth1", Silence: -1}}}}}
}

func TestAssess(t *testing.T) {
	failedAt := func(sec string) []string {
		return []string{"</lrm_resource>", `<lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_1000" operation="monitor" interval="1000" call-id="3" rc-code="7" op-status="0" transition-key="1:0:0:x" last-rc-change="` + sec + `"/></lrm_resource>`}
	}
	for _, c := range []struct {
		name    string
		replace []string
		change  func(a, b *client.Status)
		state   finding.Level
		code    string
	}{
		{name: "healthy, with a link that never reached the arbiter", state: finding.Healthy},
		{name: "fencing by watchdogs alone", replace: []string{`name="stonith-enabled" value="false"`, `name="have-watchdog" value="true"`}, state: finding.Healthy},
		{name: "clock skew", change: func(a, _ *client.Status) { a.Observed.Links.Gossip["b"] = link.Probed{ClockOffset: -time.Minute} }, state: finding.Healthy, code: "clock-skew"},
		{name: "other version", change: func(a, _ *client.Status) { a.Observed.Links.Gossip["b"] = link.Probed{Version: "1"} }, state: finding.Healthy, code: "version-differs"},
		{name: "a neighbour's packets", change: func(a, _ *client.Status) { a.Observed.Links.Rejected = map[string]string{"cluster": "x"} }, state: finding.Healthy},
		{name: "older daemon", change: func(a, _ *client.Status) { a.Observed = nil }, state: finding.Healthy},
		{name: "no arbiter", change: func(a, _ *client.Status) { a.Electorate = nil }, state: finding.Healthy, code: "unsafe-pair"},
		{name: "dead arbiter", change: func(a, _ *client.Status) { a.Peers[1].Status = "dead" }, state: finding.Degraded, code: "node-down"},
		{name: "second link one-way", change: func(a, b *client.Status) { b.Peers[0].Links[1].Up = false }, state: finding.Degraded, code: "one-way"},
		{name: "second link dead", change: func(a, b *client.Status) { a.Peers[0].Links[1].Up, b.Peers[0].Links[1].Up = false, false }, state: finding.Degraded, code: "link-down"},
		{name: "problem on another node", change: func(_, b *client.Status) {
			b.Findings = finding.List{{Level: finding.Degraded, Code: "problem", Subject: b.Node, Text: "disk full"}}
		}, state: finding.Degraded, code: "problem"},
		{name: "recent failure", replace: failedAt("9990"), state: finding.Degraded, code: "resource-failed"},
		{name: "old failure", replace: failedAt("10"), state: finding.Healthy, code: "resource-failed"},
		{name: "stopped", replace: []string{"start", "stop"}, state: finding.Down, code: "resource-down"},
		{name: "never promoted", replace: []string{"<resources>", `<resources><master id="m">`, "</resources>", "</master></resources>"}, state: finding.Down, code: "not-promoted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			root, err := cib.Parse([]byte(strings.NewReplacer(c.replace...).Replace(pair)), "test")
			if err != nil {
				t.Fatal(err)
			}
			a, b := statusOf("a", "b"), statusOf("b", "a")
			if c.change != nil {
				c.change(a, b)
			}
			r, err := Assess(Input{Root: root, Local: a, Members: []*client.Status{b}, Now: time.Unix(10000, 0)})
			if err != nil {
				t.Fatal(err)
			}
			var codes []string
			for _, f := range r.Findings {
				codes = append(codes, f.Code)
			}
			if r.State != c.state || !slices.Equal(codes, strings.Fields(c.code)) {
				t.Errorf("%s with %+v, want %s with %q", r.State, r.Findings, c.state, c.code)
			}
		})
	}
}

// A standby that is being rebuilt reports itself degraded, and has no cause that anyone could remove.
func TestDegradedResourceIsNotSaidToNeedRepair(t *testing.T) {
	root, err := cib.Parse([]byte(strings.Replace(pair, "</lrm_resource>", `<lrm_rsc_op id="db_last_failure_0" operation_key="db_monitor_1000" operation="monitor" interval="1000" call-id="6" rc-code="190" op-status="0" transition-key="1:0:0:x" last-rc-change="9990"/></lrm_resource>`, 1)), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Members: []*client.Status{statusOf("b", "a")}, Now: time.Unix(10000, 0)})
	if err != nil || len(r.Findings) != 1 || !strings.HasPrefix(r.Findings[0].Remedy, "it is not restarted") {
		t.Errorf("%+v, %v", r.Findings, err)
	}
}

func TestFencedNodeRunsNoSecondCopy(t *testing.T) {
	history := pair[strings.Index(pair, "<lrm "):strings.Index(pair, "</node_state>")]
	root, err := cib.ParseText(strings.Replace(pair, "/></status>", ">"+history+"</node_state></status>", 1), "test")
	if err != nil {
		t.Fatal(err)
	}
	// A node that has been heard since its fencing is not off.
	for silence, twice := range map[time.Duration]bool{0: true, 4 * time.Second: false} {
		a := statusOf("a", "b")
		a.Peers[0].Links = []ccm.LinkStatus{{Name: "eth0", Up: true, Silence: silence}}
		a.Fencing = []fencing.Event{{Target: "b", Action: "reboot", Status: fencing.Success, Completed: 9997}}
		r, err := Assess(Input{Root: root, Local: a, Now: time.Unix(10000, 0)})
		if err != nil || slices.ContainsFunc(r.Findings, func(f finding.Finding) bool { return f.Code == "multiple-active" }) != twice {
			t.Errorf("silent for %v: %+v, %v", silence, r, err)
		}
	}
}

func TestSecondCopyInMaintenanceIsLeftToTheOperator(t *testing.T) {
	history := pair[strings.Index(pair, "<lrm "):strings.Index(pair, "</node_state>")]
	twice := strings.Replace(pair, "/></status>", ">"+history+"</node_state></status>", 1)
	root, err := cib.ParseText(strings.Replace(twice, "<nvpair ", `<nvpair id="m" name="maintenance-mode" value="true"/><nvpair `, 1), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Now: time.Unix(10000, 0)})
	if err != nil || !slices.ContainsFunc(r.Findings, func(f finding.Finding) bool {
		return f.Code == "multiple-active" && strings.Contains(f.Remedy, "stop it on all nodes but one")
	}) {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestSentences(t *testing.T) {
	on := func(node, outcome string) Failure {
		return Failure{Resource: "db", Node: node, operation: "start", outcome: outcome}
	}
	got := Sentences([]Failure{on("a", ": no disk"), on("b", " (timed out)"), on("c", ": no disk")})
	if want := []string{"start of db failed on a, c: no disk", "start of db failed on b (timed out)"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestBlockedResourceNamesItsOwnFailure(t *testing.T) {
	state := func(id, node, operation, rc, target string) string {
		return fmt.Sprintf(`<node_state id=%q uname=%q in_ccm="true" crmd="online" join="member" expected="member"><lrm><lrm_resources>
<lrm_resource id="db" class="ocf" provider="heartbeat" type="Stateful"><lrm_rsc_op id="db_last_0" operation=%q interval="0" call-id="1" rc-code=%q op-status="0" transition-key="1:1:%s:x"/>
</lrm_resource></lrm_resources></lrm></node_state>`, id, node, operation, rc, target)
	}
	configuration, _, _ := strings.Cut(pair, "<status>")
	root, err := cib.Parse([]byte(configuration+"<status>"+state("1", "a", "monitor", "5", "7")+state("2", "b", "stop", "1", "0")+"</status></cib>"), "test")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Assess(Input{Root: root, Now: time.Unix(10000, 0)})
	if want := "db is blocked on b: stop of db failed on b (error)"; err != nil || r.Findings[0].Text != want {
		t.Errorf("got %+v, %v; want %q", r, err, want)
	}
}

func TestMissingPromotionHasACause(t *testing.T) {
	for constraint, want := range map[string]string{
		"": "a: its agent has set no promotion score",
		`<rsc_location id="l" rsc="m" role="Promoted" node="a" score="10"/>`: "its promotion on a is planned",
	} {
		text := strings.NewReplacer("<resources>", `<resources><master id="m">`, "</resources><constraints/>", "</master></resources><constraints>"+constraint+"</constraints>").Replace(pair)
		root, err := cib.Parse([]byte(text), "test")
		if err != nil {
			t.Fatal(err)
		}
		r, err := Assess(Input{Root: root, Local: statusOf("a", "b"), Members: []*client.Status{statusOf("b", "a")}, Now: time.Unix(10000, 0), Explain: true})
		if err != nil || len(r.Findings) != 1 || !strings.Contains(r.Findings[0].Text, want) {
			t.Errorf("%+v, %v; want %q", r, err, want)
		}
	}
}
