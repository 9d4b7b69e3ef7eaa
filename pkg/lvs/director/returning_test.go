package director

import (
	"errors"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/probe"
)

// A deployment restarts a drained server and enables it before the checks have noticed that it is away.
func TestReturningServerIsCheckedFirst(t *testing.T) {
	for _, out := range []string{"drained=yes", "weight=0"} {
		for result, want := range map[error]lvs.ServerState{nil: lvs.Up, errors.New("refused"): lvs.Down} {
			patient := func(server string) lvs.Setup {
				s := definitions(server)
				s.Services[0].Settings["failures"] = "3"
				return s
			}
			before, _ := compileSetup(patient("10.0.0.1 "+out), nil)
			after, _ := compileSetup(patient("10.0.0.1"), nil)
			m, check, now := New(before, nil, time.Now()), before.Virtuals[0].Reals[0].Check, time.Now()
			m.Result(check, probe.Outcome{}, now)
			for range 2 {
				m.Reload(after, now)
				if r, d := m.report(nil)[0].Servers[0], m.Table()[0].Destinations; r.State != lvs.Unknown || len(d) != 2 || d[0].Weight != 0 {
					t.Errorf("%s, before the check: %+v, %v", out, r, d)
				}
			}
			m.Ready()
			m.Result(check, probe.Outcome{Err: result}, now)
			if s := m.report(nil)[0]; s.Servers[0].State != want || s.Serves() != (result == nil) || (s.Fallback == "") != (result == nil) || !m.Ready().Changed {
				t.Errorf("%s, after %v: %+v", out, result, s)
			}
		}
	}
}
