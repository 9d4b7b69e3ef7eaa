package lvs

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/finding"
)

func statusWith(value string) *cib.Element {
	set := cib.New("instance_attributes").WithChild(cib.New("nvpair", "name", ReportPrefix+"a.cf", "value", value))
	return cib.New("cib").WithChild(cib.New("status").WithChild(cib.New("node_state", "uname", "n1").WithChild(cib.New("transient_attributes").WithChild(set))))
}

// director has one service on the same address for each state.
func director(node string, states ...ServerState) Report {
	r := Report{Node: node, Source: "a.cf"}
	for i, state := range states {
		r.Services = append(r.Services, ServiceReport{Name: "web", Address: fmt.Sprint("192.0.2.10:", 80+i), Protocol: "tcp", Holder: node == "n1",
			Servers: []ServerReport{{Address: "10.0.0.1:80", State: state, Weight: 1}}})
	}
	return r
}

func TestReportsOfAnySizeReadBack(t *testing.T) {
	for _, n := range []int{1, 1000} {
		r := director("n1", slices.Repeat([]ServerState{Up}, n)...)
		if got := ReadReports(statusWith(r.Encode())); !reflect.DeepEqual(got, []Report{r}) || len(r.Encode()) > 10_000 {
			t.Errorf("%d services in %d bytes: %.200v", n, len(r.Encode()), got)
		}
	}
}

func TestHandicapsAndOutages(t *testing.T) {
	for _, c := range []struct {
		holder, other []ServerState
		handicaps     int
		outage        bool
	}{
		{[]ServerState{Up}, []ServerState{Down}, 0, false},
		{[]ServerState{Down}, []ServerState{Up}, 1, true},
		{[]ServerState{Down}, []ServerState{Down}, 0, true},
		{[]ServerState{Unknown}, []ServerState{Unknown}, 0, false},
		{[]ServerState{Up, Down}, []ServerState{Down, Up}, 0, true},
		{[]ServerState{Up, Down}, []ServerState{Up, Up}, 1, true},
	} {
		all := []Report{director("n1", c.holder...), director("n2", c.other...)}
		outage := slices.ContainsFunc(Findings(all), func(f finding.Finding) bool { return f.Level == finding.Down })
		if got := Handicaps(all[0], all); len(got) != c.handicaps || outage != c.outage {
			t.Errorf("%+v: handicaps %v, outage %v", c, got, outage)
		}
	}
}

func TestAnycastIsDownOnlyIfNoHolderServes(t *testing.T) {
	all := []Report{director("n1", Down), director("n2", Up)}
	all[1].Services[0].Holder = true
	if found := Findings(all); len(found) != 1 || found[0].Level != finding.Degraded {
		t.Errorf("findings: %+v", found)
	}
}

func FuzzRead(f *testing.F) {
	f.Add(director("n1", Up, Down).Encode())
	f.Add("gzip:AAAA")
	f.Fuzz(func(t *testing.T, value string) {
		reports := ReadReports(statusWith(value))
		if len(reports) != 1 || reports[0].Node != "n1" {
			t.Fatal(reports)
		}
		ReportLines(reports)
	})
}

func TestDrainIsAdvisedOnlyWhileAnotherServerAnswers(t *testing.T) {
	for _, both := range []bool{false, true} {
		r := director("n1", Up)
		r.Services[0].Servers = []ServerReport{{Address: "10.0.0.1:80", State: Up, Weight: 1, Stalled: true}, {Address: "10.0.0.2:80", State: Up, Weight: 1, Stalled: both}}
		found := Findings([]Report{r})
		if len(found) == 0 || !found[0].Is(finding.RealServerStalls) || strings.Contains(found[0].Remedy, "lvs drain") == both || strings.Contains(found[0].Remedy, "director n1") != both {
			t.Errorf("both stall: %v: %+v", both, found)
		}
	}
}

func TestReportOfASilentDirectorIsOutdatedOnceItsAddressesAreGone(t *testing.T) {
	state := func(node, more string) string {
		return `<node_state uname="` + node + `" crmd="online"><transient_attributes><instance_attributes><nvpair name="#lvs-cluster" value="{}"/>` +
			more + `</instance_attributes></transient_attributes></node_state>`
	}
	root, err := cib.ParseText("<cib><status>"+state("a", `<nvpair name="#released" value="true"/>`)+state("b", "")+"</status></cib>", "test")
	if err != nil {
		t.Fatal(err)
	}
	if got := ReadReports(root); len(got) != 1 || got[0].Node != "b" {
		t.Errorf("%+v", got)
	}
}
