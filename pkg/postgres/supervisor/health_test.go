package supervisor

import (
	"testing"

	"github.com/quorate/quorate/pkg/postgres"
)

func TestCrashCountsAcrossAFailedObservation(t *testing.T) {
	for then, crash := range map[postgres.State]bool{postgres.Stopped: true, postgres.Primary: false} {
		s := &supervisor{}
		see := func(state postgres.State, certain bool) {
			s.seen.State = state
			s.noteState(certain)
		}
		see(postgres.Primary, true)
		see(postgres.Starting, false)
		see(then, true)
		if s.crashed.IsZero() == crash {
			t.Errorf("a primary that does not answer and is then %s: crashed at %v", then, s.crashed)
		}
	}
}
