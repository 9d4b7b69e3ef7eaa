package controller

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestProbeDoesNotReopenAMigration(t *testing.T) {
	for ops, kept := range map[string]bool{"migrate_to stop monitor": false, "migrate_to stop start monitor": false, "migrate_to stop": true, "stop migrate_to monitor": true, "start migrate_to monitor": true} {
		h := newHistory()
		for call, name := range strings.Fields(ops) {
			h.merge(record("n1", &lrmcore.Result{Op: lrmcore.Op{Resource: "vm", Name: name}, CallID: call + 1}))
		}
		if got := len(h.rsc["vm"].Children) == 2; got != kept {
			t.Errorf("%s: the migration is kept: %t", ops, got)
		}
	}
}
