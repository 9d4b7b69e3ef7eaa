package configcheck

import (
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// unservable returns the resources that ask to be served without quorum and may not be.
func unservable(root *cib.Element) (found []Finding) {
	if !exclusion.AsksToServe(root) {
		return nil
	}
	config := root.WithChildren(root.First("configuration"), cib.New("status"))
	rules, err := exclusion.Read(config, "", exclusion.Requirements(root), time.Now())
	if err != nil { // a node that cannot read the rules serves nothing new
		return nil
	}
	for _, r := range rules.Refusals {
		found = append(found, Finding{ID: r.ID, Severity: diag.Error, Text: r.Text})
	}
	return found
}
