package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
)

func parsed(t *testing.T, replace ...string) *cib.Element {
	t.Helper()
	root, err := cib.ParseText(strings.NewReplacer(replace...).Replace(pair), "test")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func assessed(t *testing.T, in Input) *Report {
	t.Helper()
	r, err := Assess(in)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

var (
	slowStart = []string{`call-id="5" rc-code="0" op-status="0"`, `call-id="-1" rc-code="193" op-status="-1"`}
	withVIP   = []string{"<resources>", `<resources><group id="g">`, "</resources>",
		`<primitive id="vip" class="ocf" provider="heartbeat" type="IPaddr2">` + set("instance_attributes", "i", "ip", "192.0.2.1") + `</primitive></group></resources>`}
)

func TestSlowStart(t *testing.T) {
	r := assessed(t, Input{Root: parsed(t, slices.Concat(slowStart, withVIP)...), Local: statusOf("a", "b")})
	db, vip := r.Resources[0], r.Resources[1]
	if r.State != finding.Healthy || db.State != Pending || db.Summary() != "starting on a" || vip.Summary() != "waiting to start" || vip.Address != "192.0.2.1" {
		t.Errorf("%+v", r)
	}
}

func TestPresences(t *testing.T) {
	promoted := []string{"<resources>", `<resources><master id="m">`, "</resources>", "</master></resources>", "start", "promote"}
	for _, c := range []struct {
		name, node, id string
		replace        []string
		want           Presence
	}{
		{"running", "a", "db", nil, Presence{Active: true}},
		{"elsewhere", "b", "db", nil, Presence{}},
		{"starting", "a", "db", slowStart, Presence{}},
		{"failed", "a", "db", []string{`rc-code="0"`, `rc-code="1"`}, Presence{}},
		{"half a group", "a", "g", withVIP, Presence{}},
		{"promoted", "a", "m", promoted, Presence{true, true}},
		{"being promoted", "a", "db", slices.Concat(promoted, slowStart), Presence{Active: true}},
	} {
		all, err := Presences(parsed(t, c.replace...), c.node, time.Time{})
		if got, known := all[c.id]; err != nil || !known || got != c.want {
			t.Errorf("%s: %+v, %v; want %+v", c.name, all, err, c.want)
		}
	}
}

// The role shows only the history of a, where db is stopped. It may well run on b.
func TestPartialViewIsNoVerdict(t *testing.T) {
	for _, view := range []ccm.View{{Quorum: true}, {Quorum: true, DC: "a", Members: []ccm.Member{{Name: "a"}, {Name: "b"}}}} {
		r := assessed(t, Input{Root: parsed(t, "start", "stop"), Local: &client.Status{Node: "a", Partial: true, View: view}})
		if r.State != Unsure || r.Resources[0].State != Unknown || r.DCUnknown != (view.DC == "") {
			t.Errorf("%+v", r)
		}
	}
}

func TestFencedMemberIsOffline(t *testing.T) {
	now := time.Unix(10000, 0)
	for _, c := range []struct {
		fenced, silence time.Duration
		want            finding.Level
	}{{0, 100 * time.Millisecond, finding.Degraded}, {3 * time.Second, 3 * time.Second, finding.Degraded}, {time.Minute, time.Second, finding.Healthy}} {
		st := statusOf("a", "b")
		st.Fencing = []fencing.Event{{Target: "b", Action: "reboot", Status: fencing.Success, Completed: now.Add(-c.fenced).Unix()}}
		st.Peers[0].Links = []ccm.LinkStatus{{Name: "eth0", Up: true, Silence: c.silence}, {Name: "eth1", Up: true, Silence: c.silence}}
		if r := assessed(t, Input{Root: parsed(t), Local: st, Now: now}); r.State != c.want {
			t.Errorf("%+v: %+v", c, r.Findings)
		}
	}
}

func TestCountdown(t *testing.T) {
	st := &client.Status{Node: "a", Started: time.Unix(0, 0), Electorate: []agree.Elector{{Name: "a", Votes: 100}, {Name: "b", Votes: 100}},
		Observed: &client.Observed{Quorum: []string{"majority", "twonodes"}, Initdead: time.Minute}}
	if got := Countdown(st, time.Unix(17, 5e8)); !strings.Contains(got, "waits for b: 43 s") {
		t.Errorf("got %q", got)
	}
	if got := Countdown(st, time.Unix(61, 0)); got != "" {
		t.Errorf("after initdead: %q", got)
	}
	st.Electorate = append(st.Electorate, agree.Elector{Name: "c", Votes: 100})
	if got := Countdown(st, time.Unix(17, 0)); got != "" {
		t.Errorf("one of three gains nothing by waiting: %q", got)
	}
}

func TestArbiterReport(t *testing.T) {
	st := &client.Status{Node: "w", View: ccm.View{Quorum: true, DC: "a"}, Peers: []ccm.PeerStatus{{Name: "a", Status: "active"}, {Name: "b", Status: "active"}},
		Electorate: []agree.Elector{{Name: "a"}, {Name: "b"}, {Name: "w", Arbiter: true}}}
	if r := assessArbiter(st); r.State != finding.Healthy {
		t.Errorf("%+v", r)
	}
	st.Peers[1].Status = "dead"
	if r := assessArbiter(st); r.State != finding.Degraded || r.Findings[0].Subject != "b" {
		t.Errorf("%+v", r)
	}
}

func TestDisabledResourceWithHiddenHistoryIsUnknown(t *testing.T) {
	root := parsed(t, "start", "stop")
	meta := cib.New("meta_attributes", "id", "off")
	meta.Children = append(meta.Children, cib.New("nvpair", "id", "off-role", "name", "target-role", "value", "Stopped"))
	db := root.Path("configuration", "resources", "primitive")
	db.Children = append(db.Children, meta)
	for partial, want := range map[bool]ResourceState{true: Unknown, false: Disabled} {
		if r := assessed(t, Input{Root: root, Local: &client.Status{Node: "a", Partial: partial, View: ccm.View{Quorum: true}}}); r.Resources[0].State != want {
			t.Errorf("partial %v: %+v", partial, r.Resources[0])
		}
	}
}
