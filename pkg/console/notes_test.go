package console

import (
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/edit"
)

func TestPlanTellsWhatAContainerCosts(t *testing.T) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/podman"); err != nil {
		t.Skip("SKIPPED: resource-agents is not installed")
	}
	catalog := new(agentmeta.Catalog)
	wanted, err := change(t.Context(), edit.Request{Do: edit.Add, Resource: "box", Definition: edit.Definition{Agent: "podman"}}, document(t), catalog, now)
	if err != nil {
		t.Fatal(err)
	}
	p, err := edit.Propose(t.Context(), wanted, catalog, false)
	if err != nil {
		t.Fatal(err)
	}
	tmpl, err := templates()
	if err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := tmpl.ExecuteTemplate(&page, "plan", &proposal{Proposal: p}); err != nil || !strings.Contains(page.String(), "box gets release-timeout=100s") {
		t.Errorf("%v\n%s", err, &page)
	}
}
