package daemon

import (
	"context"
	"fmt"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// longestPause sleeps in short steps for a time, and returns by how much it overslept at worst. Where
// it may, it does so in the real-time class, which the daemon has by default.
func longestPause(ctx context.Context, span time.Duration) (pause time.Duration, class string) {
	const step = time.Millisecond
	if realtime.Enter(1) == nil {
		defer realtime.Enter(0)
	}
	begun := ccm.Boottime()
	for last := begun; last-begun < int64(span) && ctx.Err() == nil; {
		_ = realtime.Poll(nil, step) // a signal only shortens the step
		now := ccm.Boottime()
		pause, last = max(pause, time.Duration(now-last)-step), now
	}
	return pause, realtime.Class()
}

// printPauses compares the timers with the pauses of this machine: those of a measurement
// that takes span, and those that a running daemon has noticed.
func printPauses(ctx context.Context, env *cli.Env, t agree.Timing, span time.Duration) {
	var pause, age time.Duration
	if span > 0 {
		var class string
		pause, class = longestPause(ctx, span)
		fmt.Fprintf(env.Stdout, "The longest pause of this machine in %v was %v; scheduling: %s.\n", span, pause.Round(10*time.Microsecond), class)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	// The timers can be planned without a daemon.
	if st, err := client.StatusAt(ctx, env.RunDir); err == nil && st.Beats.Pause > pause {
		pause, age = st.Beats.Pause, st.Beats.PauseAge
	}
	for _, f := range health.LongPause("this machine", t, pause, age) {
		fmt.Fprintf(env.Stdout, "Warning: %s\n  fix: %s\n", f.Text, f.Remedy)
	}
}
