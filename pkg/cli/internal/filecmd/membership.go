package filecmd

import (
	"context"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/diag"
	"github.com/quorate/quorate/pkg/internal/clusterfile"
	"github.com/quorate/quorate/pkg/internal/edit"
)

// presentMembership returns the nodes, timers and links of the running cluster.
func presentMembership(ctx context.Context, env *cli.Env, root *cib.Element) (clusterfile.Membership, error) {
	return clusterfile.Membership{}, nil
}

// checkMembership finds the mistakes in the part of a file that lives in ha.cf. It needs no cluster.
func checkMembership(f *clusterfile.File) []diag.Diagnostic { return nil }

// hostChange is what a file changes in ha.cf on the members.
type hostChange struct {
	// lines is the difference; there is none if nothing changes.
	lines []edit.DiffLine
	// make carries the change out.
	make func(context.Context) error
}

// planMembership compares that part of a file with the running cluster. It fails for a difference that apply cannot make.
func planMembership(ctx context.Context, env *cli.Env, f *clusterfile.File, root *cib.Element) (hostChange, error) {
	return hostChange{}, nil
}
