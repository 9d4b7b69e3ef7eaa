package lrmcore

import "testing"

func TestGuestIsExpectedUntilMigrateFromSucceeds(t *testing.T) {
	for name, c := range map[string]struct {
		result   Result
		expected bool
	}{
		"success": {Result{Status: Done, RC: OK}, false},
		"failure": {Result{Status: Done, RC: NotRunning}, true},
		"killed":  {Result{Status: Cancelled}, true},
	} {
		s := newActiveSet()
		s.begin(&Op{Resource: "vm", Name: Incoming})
		c.result.Op = Op{Resource: "vm", Name: "migrate_from"}
		s.begin(&c.result.Op)
		s.end(&c.result)
		if got := s.m["vm"].op.Incoming; got != c.expected {
			t.Errorf("%s: the guest is expected: %t", name, got)
		}
	}
}
