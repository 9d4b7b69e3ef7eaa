package console

import (
	"net/url"
	"strings"
	"testing"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/edit"
)

func TestPreviewOfAStopSaysWhy(t *testing.T) {
	tmpl, err := templates()
	if err != nil {
		t.Fatal(err)
	}
	for mode, want := range map[string]string{"other": "ip (a) because it is set to stay stopped", "maintenance": "because ip is in maintenance"} {
		root, err := cib.ParseText(strings.Replace(small, `name="standby"`, `name="`+mode+`"`, 1), "test")
		if err != nil {
			t.Fatal(err)
		}
		p := &proposal{Form: url.Values{"do": {"stop"}, "resource": {"ip"}}}
		c, err := work(t, request(p.Form), root)
		if err == nil {
			p.Proposal, err = edit.Propose(t.Context(), c, new(agentmeta.Catalog), false)
		}
		var html strings.Builder
		if err == nil {
			err = tmpl.ExecuteTemplate(&html, "plan", p)
		}
		if err != nil || !strings.Contains(html.String(), want) {
			t.Errorf("want %q: %s, %v", want, &html, err)
		}
	}
}
