package guard

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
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
			select {
			case g.killed <- proc:
			case <-g.quit:
			}
		}
		suspect = silence > allowed
		select {
		case <-g.quit:
			return
		case <-time.After(max(limit-silence, wakeTime)):
		}
	}
}

// awaitEnd waits until a guard has ended. One that was killed does nothing more, but a debugger
// or stalled storage may delay its end for ever, and it may keep its lock meanwhile.
func (g *Guard) awaitEnd(cmd *exec.Cmd) error {
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	var overdue <-chan time.Time
	for {
		select {
		case err := <-ended:
			return err
		case proc := <-g.killed:
			if proc == cmd.Process {
				overdue = time.After(killWait)
			}
		case <-overdue:
			if guarded(g.opts.RunDir) && lockHolder(g.opts.RunDir) == cmd.Process.Pid {
				_ = os.Remove(filepath.Join(g.opts.RunDir, lockName)) // otherwise the next guard waits for the lock
			}
			return errors.New("killed, but not yet gone")
		}
	}
}

// reap waits briefly for the killed guard of the earlier program in this process.
func reap(pid int) {
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		_, _ = unix.Wait4(pid, nil, 0, nil) // that of another process is no child
	}()
	select {
	case <-gone:
	case <-time.After(killWait):
	}
}

// hungAfter is shortened for a watchdog, so that the next guard can still pet it.
func (g *Guard) hungAfter() time.Duration {
	if d := g.opts.Watchdog; d != nil {
		return min(g.State.maxSilence(), max(d.petEvery(), 2*time.Second))
	}
	return g.State.maxSilence()
}
