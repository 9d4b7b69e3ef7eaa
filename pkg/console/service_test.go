package console

import (
	"fmt"
	"html"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/lvs"
)

func TestRealServersAreShown(t *testing.T) {
	service := lvs.ServiceReport{Name: "web", Address: "192.0.2.1:80", Protocol: "tcp", Holder: true,
		Servers: []lvs.ServerReport{{Address: "192.0.2.7:80", State: lvs.Down, Reason: "got <h1>", Active: 12}}}
	value := lvs.Report{Services: []lvs.ServiceReport{service}}.Encode()
	root, err := cib.Parse([]byte(strings.Replace(small, `name="standby" value="on"`, `name="`+lvs.ReportPrefix+`x" value="`+html.EscapeString(value)+`"`, 1)), "test")
	if err != nil {
		t.Fatal(err)
	}
	tmpl, err := templates()
	if err != nil {
		t.Fatal(err)
	}
	pic, err := drawOf(root, nil, now)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(page).draw(tmpl, pic)
	if err != nil {
		t.Fatal(err)
	}
	if got := p.blocks["service "+service.Key()].html; !strings.Contains(got, "down<small>got &lt;h1&gt;</small>") || !strings.Contains(got, `"active">12<`) || strings.Contains(got, "<button") {
		t.Errorf("the table: %s", got)
	}
	if got := p.blocks["cluster"].html; !strings.Contains(got, "192.0.2.7:80") {
		t.Errorf("the headline: %s", got)
	}
}

// farm returns a cluster with so many services of so many servers, each of which has that many connections.
func farm(t testing.TB, services, servers int, connections uint32) *cib.Element {
	var setup lvs.Setup
	var report lvs.Report
	for i := range services {
		s := lvs.Service{Name: fmt.Sprint("web", i), Settings: map[string]string{"address": fmt.Sprintf("192.0.2.1:%d", 1000+i)}}
		r := lvs.ServiceReport{Name: s.Name, Address: s.Get("address"), Protocol: "tcp", Holder: true}
		for j := range servers {
			s.Reals = append(s.Reals, fmt.Sprintf("10.0.0.%d:80", j+1))
			r.Servers = append(r.Servers, lvs.ServerReport{Address: s.Reals[j], State: lvs.Up, Weight: 1, Active: connections})
		}
		setup.Services, report.Services = append(setup.Services, s), append(report.Services, r)
	}
	root, err := cib.Parse([]byte(strings.Replace(small, `name="standby" value="on"`, `name="`+lvs.ReportPrefix+lvs.Source+`" value="`+html.EscapeString(report.Encode())+`"`, 1)), "test")
	if err == nil {
		root, err = lvs.Write(root, setup)
	}
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestManyServicesHaveALineEach(t *testing.T) {
	tmpl, err := templates()
	if err != nil {
		t.Fatal(err)
	}
	pic, err := drawOf(farm(t, 200, 20, 3), nil, now)
	if err != nil {
		t.Fatal(err)
	}
	p, err := new(page).draw(tmpl, pic)
	if err != nil {
		t.Fatal(err)
	}
	if got := p.blocks["service web199"].html; len(got) > 500 || !strings.Contains(got, "20 of 20 in service") || !strings.Contains(got, "60 active") {
		t.Errorf("%d bytes: %s", len(got), got)
	}
}

// BenchmarkServices draws 200 services of 20 servers whose connections keep changing.
func BenchmarkServices(b *testing.B) {
	tmpl, err := templates()
	if err != nil {
		b.Fatal(err)
	}
	roots, p := []*cib.Element{farm(b, 200, 20, 3), farm(b, 200, 20, 4)}, new(page)
	for b.Loop() {
		pic, err := drawOf(roots[p.number%2], nil, now)
		if err == nil {
			p, err = p.draw(tmpl, pic)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
}

func TestGraphsOfConnections(t *testing.T) {
	var h connectionHistory
	at := now
	after := func(pause time.Duration, first, second uint32) []realServer {
		s := service{ID: "web", Servers: []realServer{{ServerReport: lvs.ServerReport{Address: "a", Active: first}}, {ServerReport: lvs.ServerReport{Address: "b", Inactive: second}}}}
		at = at.Add(pause)
		h.record([]service{s}, at)
		h.draw(&s)
		return s.Servers
	}
	after(0, 100, 0)
	got := after(3*sampleEvery, 50, 1)
	if a, b := got[0].Graph, got[1].Graph; a.Active != "M0 20H56V0H59V10H60V20Z" || a.Peak != 100 || b.All != "M0 20H59V19H60V20Z" || b.Active != "" {
		t.Errorf("a count does not hold until the next, or the scales differ: %+v %+v", a, b)
	}
	if got := after(time.Hour, 0, 0)[0].Graph; got != (graph{}) {
		t.Errorf("counts are made up for the time without reports: %+v", got)
	}
	after(sampleEvery, 7, 0)
	for range samples {
		got = after(sampleEvery, 0, 0)
	}
	if got[0].Graph != (graph{}) {
		t.Errorf("a count stays for more than five minutes: %+v", got[0].Graph)
	}
}

func TestMaskedChecksKeepTheirSecrets(t *testing.T) {
	stored := []string{"http:/?password=one", "http:/?password=two", "ping"}
	read := func(text string) ([]string, error) {
		d, err := definitionOf(&question{form: url.Values{"checks": {text}}}, stored)
		return d.Checks, err
	}
	if got, err := read("tcp\r\nhttp:/?password=****\r\n\r\nhttp:/?password=****"); err != nil || !slices.Equal(got, []string{"tcp", stored[0], stored[1]}) {
		t.Errorf("%q, %v", got, err)
	}
	if got, err := read("https:/?password=****"); err == nil {
		t.Errorf("the mask becomes the password: %q", got)
	}
	if got, err := read(""); err != nil || got == nil {
		t.Errorf("an emptied field keeps the checks: %v", err)
	}
}
