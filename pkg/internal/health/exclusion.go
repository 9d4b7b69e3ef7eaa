package health

import (
	"fmt"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/internal/finding"
)

// ExclusionBeside withdraws the guarantee of exclusion if a node has found a copy of a resource that no deadline covers.
func ExclusionBeside(exclusion, node string, found ...Finding) string {
	for _, f := range found {
		if exclusion == agree.Guaranteed && f.Cause == finding.RunsOutside {
			return fmt.Sprintf("not guaranteed: %s is active on %s outside the cluster", f.Object, node)
		}
	}
	return exclusion
}
