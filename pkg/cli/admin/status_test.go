package admin

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

func TestStatusFitsOneScreen(t *testing.T) {
	r := &health.Report{State: finding.Down, Node: "a", Directors: []lvs.Report{{}}}
	for i := range 500 {
		r.Resources = append(r.Resources, health.Resource{ID: fmt.Sprint("r", i), State: health.Running})
		r.Findings.Add(finding.DaemonDown, fmt.Sprint("\x1b[2J\n", i))
	}
	r.Resources[499].State = health.Failed
	var out strings.Builder
	printStatus(&out, r, oneScreen, time.Now())
	if text := out.String(); strings.Count(text, "\n") > 24 || !strings.Contains(text, "r499") || strings.Contains(text, "\x1b") {
		t.Errorf("want at most 24 lines, the failed resource and no escape:\n%s", text)
	}
	out.Reset()
	if printStatus(&out, r, uncut, time.Now()); strings.Count(out.String(), "\n") < 1000 || strings.Contains(out.String(), " more") {
		t.Errorf("something is cut off in a pipe:\n%s", &out)
	}
}

func TestHealthyStatusIsQuiet(t *testing.T) {
	r := &health.Report{State: finding.Healthy, Node: "a", DC: "a", Quorum: true, Exclusion: "guaranteed", WithoutQuorum: []string{"web"}, Unproved: "something",
		Nodes: []health.Node{{Name: "a", State: health.Online}},
		Resources: []health.Resource{
			{ID: "web", Agent: "IPaddr", Address: "192.0.2.1", State: health.Running, Nodes: []string{"a"}, Checks: []health.Check{{ID: "check-ping", Text: "ping"}}},
			{ID: "check-ping", State: health.Running, Serves: []string{"web"}},
			{ID: lvs.DirectorID, State: health.Running, Serves: []string{"web"}}},
		Directors: []lvs.Report{{Services: []lvs.ServiceReport{{Address: "192.0.2.1:80", Servers: []lvs.ServerReport{{State: lvs.Up}}}}}}}
	var quiet, all strings.Builder
	printStatus(&quiet, r, uncut, time.Time{})
	const want = "HEALTHY (seen from a; DC a)\n\nNodes:\ta online\n\nRESOURCE\tAGENT\tSTATE\tPROPERTIES\n" +
		"web\tIPaddr 192.0.2.1\trunning on a\tcheck ping; 1 of 1 real servers up; served without quorum\n"
	if quiet.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &quiet, want)
	}
	printStatus(&all, r, everything, time.Time{})
	for _, text := range []string{"Fencing:", "Exclusion:", "Except:", "Unproved:", "\ncheck-ping", "\n" + lvs.DirectorID} {
		if !strings.Contains(all.String(), text) {
			t.Errorf("--all lacks %q:\n%s", text, &all)
		}
	}
}

func TestNoResourcesNeedsQuorum(t *testing.T) {
	for _, quorum := range []bool{false, true} {
		var out strings.Builder
		printStatus(&out, &health.Report{Node: "a", Quorum: quorum}, uncut, time.Time{})
		if strings.Contains(out.String(), "No resources yet") != quorum {
			t.Errorf("with quorum %v:\n%s", quorum, &out)
		}
	}
}

func TestStalledServerIsNotUp(t *testing.T) {
	directors := []lvs.Report{{Services: []lvs.ServiceReport{{Servers: []lvs.ServerReport{{Address: "a", State: lvs.Up, Stalled: true}, {Address: "b", State: lvs.Up}}}}}}
	if up, total := countServers(directors, func(lvs.ServiceReport) bool { return true }); up != 1 || total != 2 {
		t.Errorf("%d of %d up", up, total)
	}
}
