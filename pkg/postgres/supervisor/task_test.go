package supervisor

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/pkg/postgres/datadir"
	"github.com/quorate/quorate/pkg/postgres/server"
)

// A standby cannot copy its primary's slots while that restarts, which is no fault of the standby.
func TestTroubleWithSlotsOutlastsARestartBeforeItIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &supervisor{server: server.New(server.Instance{Dir: &datadir.Dir{}, LogDir: t.TempDir()}), troubles: map[task]*trouble{}}
		shows := func(after time.Duration, want string) {
			t.Helper()
			time.Sleep(after) // the clock of synctest, so no real time passes
			if got := s.trouble(); got != want {
				t.Fatalf("it shows %q, want %q", got, want)
			}
		}
		s.note(mirroring, errors.New("refused"))
		shows(5*time.Second, "")
		s.note(configuring, errors.New("disk full"))
		shows(0, "")
		shows(2*time.Second, "cannot configure: disk full")
		s.note(configuring, nil)
		shows(0, "")
		shows(10*time.Second, "cannot "+string(mirroring)+": refused")
	})
}
