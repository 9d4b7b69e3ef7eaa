package health

import (
	"fmt"
	"strings"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// carriers reports the interfaces of floating addresses that have lost carrier.
func (a *assessment) carriers() {
	for _, n := range clusterNodes(a.res) {
		for word := range strings.FieldsSeq(n.Attrs()[pengine.NoCarrierAttribute]) {
			if nic, ids, lost := strings.Cut(word, ":lost:"); lost && n.Online() {
				a.Findings.Add(finding.Degraded, "no-carrier", n.Name(), fmt.Sprintf("%s on %s has no carrier, so that node cannot serve %s", nic, n.Name(), ids),
					"check the cable and the switch port, and that the interface exists and is up; no cleanup is needed afterwards")
			}
		}
	}
}
