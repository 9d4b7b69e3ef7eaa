package health

import (
	"strings"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/finding"
)

// carriers reports the interfaces of floating addresses that have lost carrier.
func (a *assessment) carriers() {
	for _, n := range clusterNodes(a.res) {
		for word := range strings.FieldsSeq(n.Attrs()[pengine.NoCarrierAttribute]) {
			if nic, ids, lost := strings.Cut(word, ":lost:"); lost && n.Online() {
				a.Findings.Add(finding.NoCarrier, n.Name(), nic, ids)
			}
		}
	}
}
