package controller

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

func TestDemotionKeepsARecoveryInTheHistory(t *testing.T) {
	for ops, recovered := range map[string]bool{ // "!" marks a failure
		"!promote demote stop start promote demote":        true,
		"!promote demote stop start promote demote demote": true,
		"start !promote demote":                            false,
		"!promote start promote !demote":                   false,
		"!promote start promote demote !promote demote":    false,
		"promote !" + lrmcore.Pretended + " demote":        false,
	} {
		h := newHistory()
		for call, word := range strings.Fields(ops) {
			name, fails := strings.CutPrefix(word, "!")
			r := lrmcore.Result{Op: lrmcore.Op{Resource: "db", Name: name}, CallID: call + 1}
			if fails {
				r.RC = lrmcore.ErrGeneric
			}
			h.merge(record("n1", &r))
		}
		if got := h.failure("db").Get(pengine.RecoveredAttribute) != ""; got != recovered {
			t.Errorf("%s: recovered: %t", ops, got)
		}
	}
}
