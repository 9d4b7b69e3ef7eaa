package guard

import (
	"fmt"
	"time"
)

// wakeTime lets a guard run before it is judged. After a freeze of the whole machine it seems hung, and has urgent work.
const wakeTime = 250 * time.Millisecond

// killWhenHung kills each guard that stays silent, so that another one starts. That must not
// depend on a lease: a node without one needs its guard to pet the watchdog too.
func (g *Guard) killWhenHung() {
	for suspect := false; ; {
		proc, limit := g.proc.Load(), g.hungAfter()
		allowed := limit
		if g.starting() {
			allowed = startLimit
		}
		silence := g.State.silence()
		if suspect && silence > allowed && proc != nil && g.proc.CompareAndSwap(proc, nil) {
			g.log.Error(fmt.Sprintf("the guard (pid %d) has not looked for %v: it is killed and replaced", proc.Pid, silence.Round(time.Millisecond)))
			_ = proc.Kill() // gone already is as good
		}
		suspect = silence > allowed
		select {
		case <-g.quit:
			return
		case <-time.After(max(limit-silence, wakeTime)):
		}
	}
}

// hungAfter is shortened for a watchdog, so that the next guard can still pet it.
func (g *Guard) hungAfter() time.Duration {
	if d := g.opts.Watchdog; d != nil {
		return min(g.State.maxSilence(), max(d.petEvery(), 2*time.Second))
	}
	return g.State.maxSilence()
}
