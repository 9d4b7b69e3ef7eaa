package edit

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit/hazard"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
)

func TestWhatHasNoPlaceToRunMeetsAnObjection(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{})
	s.do(Add, "y", Definition{With: []string{"x"}})
	s.do(Standby, "", Definition{})
	const nowhere = " would be stopped and not started anywhere"
	for _, c := range []struct {
		request Request
		want    string
	}{
		{Request{Do: Standby, Node: "a"}, "x" + nowhere + ": no other node can take over|y" + nowhere + ": no other node can take over"},
		{Request{Do: Option, Name: "symmetric-cluster", Value: "false"}, "x" + nowhere + "|y" + nowhere},
		{Request{Do: Online, Node: "b"}, ""},
		{Request{Do: Maintenance, Node: "a"}, ""},
		{Request{Do: Stop, Resource: "x"}, ""},
		{Request{Do: Option, Name: "stop-all-resources", Value: "true"}, ""},
		{Request{Do: Options, Definition: Definition{Meta: []Pair{{"target-role", "Stopped"}}}}, ""},
	} {
		if got := strings.Join(s.propose(c.request, "a", "").Objections, "|"); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.request, got, c.want)
		}
	}
}

func TestForeseeNamesNothingHidden(t *testing.T) {
	s := newSite(t)
	s.do(Add, "x", Definition{})
	s.do(Add, "vault1", Definition{With: []string{"x"}})
	s.do(Add, "vault2", Definition{With: []string{"x"}})
	status := &health.Report{Obstacles: map[string][]finding.Obstacle{"b": {{Resource: "x", Text: "vault1 has its port"}, {Resource: "vault1", Text: "broken"}, {Resource: "vault2", Text: "broken"}}}}
	for _, c := range []struct {
		request Request
		want    string
	}{
		{Request{Do: Set, Resource: "x", Definition: Definition{Avoid: []string{"a", "b"}}},
			"[x would be stopped and not started anywhere " + hiddenResource + " would be stopped and not started anywhere] [] 0"},
		{Request{Do: Stop, Resource: "x"}, "[] [] 0"},
		{Request{Do: Standby, Node: "a"}, "[] [x would go to b, which is unfit for it: an account that may read everything sees why " +
			hiddenResource + " would go to another node, which is unfit for it: an account that may read everything sees why] 0"},
		{Request{Do: Set, Resource: "x", Definition: Definition{Checks: []string{"http"}}}, "[] [] 1"},
	} {
		whole := s.status("a", "")
		seen := rewrite(whole, func(e *cib.Element) *cib.Element {
			if strings.Contains(e.ID(), "vault") {
				return nil
			}
			return e
		})
		change, err := c.request.Change(t.Context(), whole, s.catalog, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		var report hazard.Report
		if err := Foresee(&report, whole, change.Want, seen, func() (*health.Report, error) { return status, nil }); err != nil {
			t.Fatal(err)
		}
		p, err := Propose(t.Context(), change, s.catalog, true)
		if err != nil {
			t.Fatal(err)
		}
		p.objectToOutages(p.Plan.Result, report.Outages)
		p.judge(report.Misfits)
		if got := fmt.Sprint(p.Objections, p.Warnings, len(report.Unchecked)); got != c.want || strings.Contains(fmt.Sprint(report), "vault") {
			t.Errorf("%+v:\n got %s\nwant %s\nfrom %+v", c.request, got, c.want, report)
		}
	}
}
