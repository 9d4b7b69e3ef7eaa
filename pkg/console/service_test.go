package console

import (
	"html"
	"strings"
	"testing"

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
	if got := p.blocks["service "+service.Key()].html; !strings.Contains(got, "down: got &lt;h1&gt;</td><td>0</td><td>12</td>") {
		t.Errorf("the table: %s", got)
	}
	if got := p.blocks["cluster"].html; !strings.Contains(got, "192.0.2.7:80") {
		t.Errorf("the headline: %s", got)
	}
}
