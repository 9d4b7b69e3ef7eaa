package guard

import (
	"context"
	"fmt"
	"os"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// run watches the lease until there is nothing to watch any more. It keeps the thread it
// was called on: nothing of the runtime stands between the end of a pause and the look.
func (p *process) run() int {
	if fd, err := unix.TimerfdCreate(unix.CLOCK_BOOTTIME, unix.TFD_CLOEXEC); err == nil {
		p.timer = fd
		defer unix.Close(fd)
	}
	if p.state.Stop() == 0 { // this daemon has started nothing yet, and has dealt with the one before
		p.journal().Accept()
	}
	p.state.p.seen.Store(ccm.Boottime())
	p.state.p.ready.Store(int64(os.Getpid()))
	for due := int64(0); ; {
		if p.wait(due) {
			if p.state.has(flagGoodbye) {
				return 0 // the daemon closes the watchdog in order
			}
			p.daemonDied()
		}
		now := ccm.Boottime()
		p.state.p.seen.Store(now)
		next, code := p.look(now, now-due > max(p.state.p.bound.Load()/4, int64(20*time.Millisecond)))
		if next == 0 {
			return code
		}
		pause := p.state.lookEvery()
		if next <= p.state.Stop() { // no lease can end unseen before that look
			pause = max(pause, leasedPause)
		}
		due = min(next, now+int64(pause))
	}
}

// leasedPause is how long a guard may sleep while a lease lasts. It is well below the silence of a hung guard.
const leasedPause = 500 * time.Millisecond

// poll is how often the guard looks while it waits for the end of a stop.
const poll = int64(20 * time.Millisecond)

// look does what is due and returns when to look again; 0 ends the guard with the code.
func (p *process) look(now int64, late bool) (next int64, code int) {
	stop := p.state.Stop()
	if now < stop && !p.watch.Pending() {
		quick := stop - p.state.p.lead.Load()
		if p.petConfirmed(now); !p.orphaned && now < quick {
			p.restoreLock(now)
			// Following it gives something to go by if the journal is lost.
			if p.state.Enforced() && !p.journal().Follow() {
				p.held() // logs why
			}
			return quick, 0
		}
	}
	stopped := p.stopped.Load() // before the journal is read
	plan, held := p.plan(), p.held()
	v := p.watch.Look(plan, exclusion.Sight{Now: now, LeaseEnd: stop, Pulse: p.state.p.pulse.Load(), Late: late, Held: held})
	p.enforce(&v, now, stop)
	goes := plan.Goes(held)
	if v.Hung && !p.orphaned && p.state.Stop() == stop {
		p.killDaemon(exclusion.Names(goes))
	}
	if len(v.Reset) > 0 && p.resetFor(v.Reset) {
		return 0, 1
	}
	if now >= stop {
		v.Next = min(v.Next, p.petUnconfirmed(now, v.PetUntil))
	}
	if !p.orphaned {
		if now < stop { // a renewal may bring the next deadline of quick addresses at any moment
			v.Next = min(v.Next, now+max(poll, (p.state.p.lease.Load()-p.state.p.lead.Load())/2))
		}
		if p.watch.Pending() {
			v.Next = min(v.Next, now+poll)
		}
		return v.Next, 0
	}
	switch p.watch.Duty(v, exclusion.Orphan{Holds: len(goes) > 0, Due: now >= stop || p.state.has(flagRelease), Stopping: p.stopping, Stopped: stopped,
		Awaited: p.state.has(flagRestart) && !p.state.has(flagRelease) && len(plan.NeedLease(held)) == 0}) {
	case exclusion.Finish:
		return 0, p.done()
	case exclusion.GiveUp:
		return 0, 1
	case exclusion.Stop:
		p.state.Abandon()
		p.stopping, p.blind = true, !p.restoreJournal()
		go p.follow(plan, p.instructions(), time.Now().Add(time.Duration(p.watch.LeaseEnd(stop)-now)))
	}
	return min(v.Next, now+poll), 0
}

// enforce removes addresses and kills services whose deadline has passed.
func (p *process) enforce(v *exclusion.Verdict, now, leaseEnd int64) {
	if len(v.Withdraw)+len(v.Kill) == 0 {
		return
	}
	if now < leaseEnd { // only quick addresses are due, and the daemon must see a change when the rest is
		leaseEnd--
	}
	p.state.p.cut.Store(leaseEnd)
	for _, op := range v.Kill {
		go lrm.Kill(context.Background(), p.executor(p.instructions()), op)
	}
	for _, name := range p.removeAddresses(v.Withdraw) {
		p.watch.Withdrawn(name)
		p.log.Error(fmt.Sprintf("%s was not released in time: taken away", name))
	}
	v.Next = ccm.Boottime()
}

// wait sleeps in the kernel until due, until a quorum confirms the lease where that was
// asked for, or until the daemon dies. The timer also counts the time of a suspend.
func (p *process) wait(due int64) (died bool) {
	fds := []unix.PollFd{{Fd: int32(p.pipe), Events: unix.POLLIN}}
	if p.orphaned {
		fds[0].Fd = -1
	}
	if p.timer != 0 && unix.TimerfdSettime(p.timer, unix.TFD_TIMER_ABSTIME, &unix.ItimerSpec{Value: unix.NsecToTimespec(due)}, nil) == nil {
		fds = append(fds, unix.PollFd{Fd: int32(p.timer), Events: unix.POLLIN})
	}
	for {
		if realtime.Poll(fds, time.Duration(max(0, due-ccm.Boottime()))) == unix.EINTR {
			continue
		}
		if fds[0].Revents == 0 {
			return false
		}
		got, err := unix.Read(p.pipe, make([]byte, 64))
		return got == 0 || err != nil && err != unix.EINTR && err != unix.EAGAIN
	}
}

// petConfirmed pets the watchdog each time a quorum has just confirmed the lease, so that
// its whole period is left when the confirmations end.
func (p *process) petConfirmed(now int64) {
	if p.dog == nil {
		return
	}
	p.state.p.want.Store(1) // the daemon sends a byte with the next echo
	if base := p.state.base(); base != p.petted && now-base <= p.state.p.fresh.Load() {
		p.petted, p.petAt = base, 0
		p.pet()
	}
}

// petUnconfirmed pets the watchdog of a node without a lease for as long as it would still
// fire by the next deadline. It returns when to look again.
func (p *process) petUnconfirmed(now, until int64) int64 {
	if p.dog == nil {
		return exclusion.Never
	}
	p.state.p.want.Store(1)
	switch {
	case now-p.state.p.fresh.Load() > until:
		return now + poll
	case now >= p.petAt:
		p.pet()
		if p.petAt = now + int64(p.dog.petEvery()); now < until {
			p.petAt = min(p.petAt, until)
		}
	}
	return p.petAt
}

func (p *process) pet() {
	if err := p.dog.pet(); err != nil {
		p.log.Error(fmt.Sprintf("watchdog %s: %v", p.dog.Path, err))
	}
}

// killWait is how long a killed daemon may take to be gone.
const killWait = 200 * time.Millisecond

// killDaemon kills a daemon that does not stop its resources.
func (p *process) killDaemon(left []string) {
	pid := int(p.state.p.pid.Load())
	p.state.Abandon()
	p.log.Error(fmt.Sprintf("the daemon (pid %d) has not released %s in time: it is killed, and they are taken away", pid, strings.Join(left, ", ")))
	_ = syscall.Kill(pid, syscall.SIGKILL)
	// One that does not die is in the kernel and does nothing.
	for end := ccm.Boottime() + min(int64(killWait), p.state.p.bound.Load()/20); !p.wait(end); {
		if ccm.Boottime() >= end {
			break
		}
	}
	p.orphaned = true
}

// daemonDied notes that the resources are the guard's now.
func (p *process) daemonDied() {
	p.orphaned = true
	p.state.p.stop.CompareAndSwap(0, ccm.Boottime())
	p.restoreJournal()
	names := strings.Join(p.left(), ", ")
	switch wait := max(0, time.Duration(p.state.Stop()-ccm.Boottime())).Round(time.Millisecond); {
	case names == "", p.state.has(flagRestart) && len(p.plan().NeedLease(p.held())) == 0:
	case p.state.has(flagRestart):
		p.log.Info(fmt.Sprintf("the daemon restarts: %s stays if the new one takes over within %v", names, wait))
	default:
		p.log.Error(fmt.Sprintf("the daemon died: %s is released when its lease ends, in %v, unless a new daemon takes over", names, wait))
	}
}

// resetFor resets the machine because of resources that outlast their deadline, and
// reports whether there is a way to.
func (p *process) resetFor(names []string) bool {
	if len(p.resets) > 0 && !p.orphaned {
		_ = syscall.Kill(int(p.state.p.pid.Load()), syscall.SIGKILL) // it must not rejoin meanwhile
	}
	p.reset(strings.Join(names, ", ") + " cannot be stopped and this node has no right to run it any more")
	return len(p.resets) > 0
}
