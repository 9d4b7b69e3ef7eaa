package health

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/finding"
)

func TestCausesByName(t *testing.T) {
	type change func(a, b *client.Status)
	fenced := func(after string, at ...int64) change {
		return func(a, _ *client.Status) {
			for _, sec := range at {
				a.Fencing = append(a.Fencing, fencing.Event{Target: "b", Action: "reboot", Status: fencing.Success, Completed: sec, After: after})
			}
		}
	}
	stray := func(a, _ *client.Status) {
		a.Observed.Links.Strays = []link.Stray{{Peer: "b", Link: "eth1", From: "192.0.2.22", Unheard: []string{"192.0.2.2"}}}
	}
	unmonitored, onFail := []string{`name="monitor"`, `name="monitor" enabled="false"`}, []string{`name="monitor"`, `name="monitor" on-fail="fence"`}
	for _, c := range []struct {
		name    string
		replace []string
		change  change
		want    string
	}{
		{"disabled monitor", unmonitored, nil, "warning no-monitor"},
		{"only a probe", []string{`interval="1s"`, `interval="0"`, `interval="2s"`, `interval="0"`}, nil, "warning no-monitor"},
		{"monitor from a template", []string{`<primitive id="db"`, `<template id="t"`, "</primitive>", `</template><primitive id="db" template="t"/>`}, nil, ""},
		{"haresources mode", unmonitored, func(a, _ *client.Status) { a.Parameters = map[string]string{"crm": "no"} }, ""},
		{"promoted without a monitor", []string{"<resources>", `<resources><master id="m">`, "</resources>", "</master></resources>", "start", "promote", ` role="Promoted"`, ""}, nil, "warning no-monitor"},
		{"fence loop", onFail, fenced("db", 9900, 9500), "degraded fence-loop"},
		{"fence loop that has ended", onFail, fenced("db:0", 8000, 7500), "warning fence-loop"},
		{"fenced once in an hour", onFail, fenced("db", 9900, 100), ""},
		{"fenced for crashes", onFail, fenced("", 9900, 9500), ""},
		{"on-fail was removed", nil, fenced("db", 9900, 9500), ""},
		{"lossy link", nil, func(_, b *client.Status) {
			b.Observed.Links.Lossy = []link.Loss{{Peer: "a", Link: "eth0", Lost: 9, Of: 64}}
		}, "degraded link-lossy"},
		{"another address that works", nil, stray, "warning address-changed"},
		{"another address breaks a link", nil, func(a, b *client.Status) { stray(a, b); b.Peers[0].Links[1].Up = false }, "degraded address-changed"},
		{"a resource sets the source address", []string{"<operations>", `<instance_attributes id="i"><nvpair id="n" name="ipaddress" value="192.0.2.22"/></instance_attributes><operations>`}, stray, ""},
		{"behind NAT", nil, func(a, _ *client.Status) { a.Observed.Links.Unlisted = []string{"eth0"} }, ""},
		{"old program", nil, func(_, b *client.Status) { b.Observed.OldPrograms = []client.OldProgram{{Name: "console", PID: 7}} }, "warning old-program"},
	} {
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
		var got []string
		for _, f := range r.Findings {
			got = append(got, string(f.Level)+" "+f.Code)
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("%s: got %+v, want %q", c.name, r.Findings, c.want)
		}
	}
}

func TestAdviceForADisabledMonitor(t *testing.T) {
	r := assessed(t, Input{Root: parsed(t, `name="monitor"`, `name="monitor" enabled="false"`), Local: statusOf("a", "b"), Now: time.Unix(10000, 0)})
	if len(r.Findings) == 0 || !strings.HasSuffix(r.Findings[len(r.Findings)-1].Remedy, "db --op monitor.enabled=true") {
		t.Errorf("%+v", r.Findings)
	}
}

func TestDeadDCIsDown(t *testing.T) {
	local := statusOf("a", "b")
	local.View.DC, local.Peers[0].Status = "b", "dead"
	r := assessed(t, Input{Root: parsed(t), Local: local, Now: time.Unix(10000, 0)})
	if len(r.Findings) == 0 || r.Findings[0].Level != finding.Down || r.Findings[0].Code != "no-quorum" {
		t.Errorf("%+v", r.Findings)
	}
}

func TestFencedOwnerServesNothing(t *testing.T) {
	root, err := cib.ParseText(pair, "test")
	if err != nil {
		t.Fatal(err)
	}
	b := statusOf("b", "a")
	b.Peers[0].Links = []ccm.LinkStatus{{Name: "eth0", Up: true, Silence: 4 * time.Second}}
	b.Fencing = []fencing.Event{{Target: "a", Action: "reboot", Status: fencing.Success, Completed: 9997}}
	if r, err := Assess(Input{Root: root, Local: b, Now: time.Unix(10000, 0)}); err != nil || r.State != finding.Down || !r.Findings[0].Is(finding.OwnerFenced) {
		t.Errorf("%+v, %v", r, err)
	}
}
