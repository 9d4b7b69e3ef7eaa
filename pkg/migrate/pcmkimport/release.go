package pcmkimport

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// withReleaseTimeouts returns an imported configuration in which containers and virtual
// machines have the time to stop without quorum, and a remark for each that it has changed.
func withReleaseTimeouts(root *cib.Element, file string) (*cib.Element, []diag.Diagnostic) {
	changed, fitted, err := exclusion.Fit(root, time.Now())
	if err != nil {
		return root, []diag.Diagnostic{diag.New(file, 0, diag.Warning, "set it yourself for containers and virtual machines", "no release-timeout is set: "+err.Error())}
	}
	var ds []diag.Diagnostic
	for _, f := range fitted {
		ds = append(ds, diag.New(file, f.Line, diag.Info, f.Remedy, f.Text))
	}
	return changed, ds
}
