package admin

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/rollout"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
)

func TestUnreadKeyIsNotAsDescribed(t *testing.T) {
	f, err := clusterfile.Parse("c.yaml", []byte("authkey: file://mistyped\n"))
	if err != nil {
		t.Fatal(err)
	}
	var warning strings.Builder
	a := &applier{file: f, dir: t.TempDir()}
	a.Env = &cli.Env{Stderr: &warning}
	if err := a.planKey(new(survey), new(rollout.Plan)); err != nil {
		t.Fatal(err)
	}
	if got := warning.String() + a.unchanged(); !strings.Contains(got, "c.yaml:1") || !strings.Contains(got, "mistyped") || strings.Contains(got, "describes it") || strings.Contains(got, "make one") {
		t.Error(got)
	}
}
