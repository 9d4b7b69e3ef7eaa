package clusterfile

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pengine/oraclefuzz"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/plan"
)

// decisions is what the scheduler makes of a document.
func decisions(t *testing.T, root *cib.Element) string {
	t.Helper()
	res, err := pengine.Schedule(root, time.Unix(oraclefuzz.Now, 0), pengine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	res.SummaryText(&out)
	for _, a := range res.Graph.Actions {
		fmt.Fprintln(&out, a.ID, a.Operation, a.Node, a.Inputs)
	}
	return out.String()
}

// roundTrip exports a document. Applied to that document, the file must change nothing; built anew,
// it must lead to the same decisions.
func roundTrip(t *testing.T, root *cib.Element, catalog *agentmeta.Catalog) []byte {
	t.Helper()
	exported, err := Export(t.Context(), root, catalog, Membership{})
	if err != nil {
		t.Fatal(err)
	}
	f, err := Parse("export.yaml", exported.Text)
	if err != nil {
		t.Fatalf("%v\n%s", err, exported.Text)
	}
	r, err := f.Build(t.Context(), root, catalog)
	if err != nil {
		t.Fatalf("%v\n%s", err, exported.Text)
	}
	if r.Want != root {
		t.Fatalf("applying the export changes %v\n%s", plan.Diff(root, r.Want), exported.Text)
	}
	b := f.builder(t.Context(), root, catalog)
	fresh, _ := plan.KeepState(root, b.resolveSecrets(b.build()), plan.Declared)
	fresh = root.WithReplaced(root.First("configuration"), newMatcher(fresh).uniqueIDs(fresh.First("configuration")))
	if want, got := decisions(t, root), decisions(t, fresh); got != want {
		t.Fatalf("the decisions differ:\n%s\nwant:\n%s\n%s", got, want, exported.Text)
	}
	return exported.Text
}

func builtins(t *testing.T) *agentmeta.Catalog { return &agentmeta.Catalog{OCFRoot: t.TempDir()} }

func TestExportOfGeneratedCIBs(t *testing.T) {
	catalog := builtins(t)
	for seed := range uint64(300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			root, err := oraclefuzz.GenerateMore(seed + 1)
			if err != nil {
				t.Fatal(err)
			}
			roundTrip(t, root, catalog)
		})
	}
}

func TestExportOfRecordedCIBs(t *testing.T) {
	files, _ := filepath.Glob("../../../../shared/conformance/*/*.xml")
	if len(files) == 0 {
		t.Skip("SKIPPED: ../shared/conformance is absent, so there are no recorded cases")
	}
	catalog := builtins(t)
	for _, file := range files {
		root, _, err := cib.ReadFile(file)
		if err != nil || root.Name != "cib" || len(configcheck.NodeClashes(root)) > 0 { // expected results lie beside the inputs, and a cluster refuses two nodes of one name
			continue
		}
		t.Run(filepath.Base(file), func(t *testing.T) { roundTrip(t, root, catalog) })
	}
}
