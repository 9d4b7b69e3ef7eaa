package sim

import (
	"testing"
	"time"
)

// A run that violates and does not get short in its time is not lost when none of
// the next ones does either.
func TestHuntKeepsWhatStaysLong(t *testing.T) {
	h, err := Hunt("dconly", 1, 10*time.Second, time.Millisecond, processorTime)
	if err != nil {
		t.Fatal(err)
	}
	if h.Seed == 0 || h.Violation == nil || h.Small == nil || len(h.Small.Steps) < fewSteps {
		t.Errorf("%v", h)
	}
}
