package guard

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// Predecessor is what an earlier daemon of this boot has left.
type Predecessor struct {
	p *process
	// LeaseEnd is the end of its lease if this daemon goes on with it, else 0.
	LeaseEnd int64
	// Unguarded tells that its guard has died too, so its stops may have been killed.
	Unguarded bool
}

// Succeed takes over from an earlier daemon and its guard. Its resources keep running if its
// lease still holds. Otherwise its guard stops them by their deadlines, which Succeed waits
// for after a call of waiting. o.Stop is the lease of a restart in place.
func Succeed(o Options, waiting func()) (*Predecessor, error) {
	st := previousState(o.RunDir)
	if st == nil {
		st = &State{p: new(page)}
		st.p.bound.Store(int64(o.Bound))
	}
	st.SetEnforce(true)
	prev := &Predecessor{p: &process{runDir: o.RunDir, state: st, log: o.Logger, orphaned: true}, LeaseEnd: o.Stop}
	if o.Stop != 0 {
		return prev, nil
	}
	prev.Unguarded = !guarded(o.RunDir)
	prev.p.unguarded = prev.Unguarded
	if !prev.adopts() {
		o.Logger.Warn(fmt.Sprintf("an earlier daemon left %s active: stopped before this node joins", strings.Join(prev.p.left(), ", ")))
		st.Abandon()
		waiting()
	}
	for st.has(flagRelease|flagFence|flagReset) && guarded(o.RunDir) && (st.has(flagReset) || st.silence() < st.maxSilence()) {
		time.Sleep(time.Duration(poll))
	}
	if err := retire(o.RunDir); err != nil {
		return nil, err
	}
	if left := prev.p.left(); len(left) > 0 && prev.adopts() {
		st.p.stop.CompareAndSwap(0, ccm.Boottime())
		if prev.LeaseEnd = st.Stop(); !st.Valid() && len(prev.p.plan().NeedLease(prev.p.held())) == 0 {
			return prev, nil
		}
		o.Logger.Warn(fmt.Sprintf("an earlier daemon left %s active: it stays if a quorum confirms this node within %v", strings.Join(left, ", "), time.Duration(st.Stop()-ccm.Boottime()).Round(time.Millisecond)))
	}
	return prev, nil
}

func (prev *Predecessor) adopts() bool {
	p := prev.p
	return p.plan().Adopts(p.held(), p.state.Valid() && !p.state.has(flagRelease|flagFence))
}

// Finish stops, in this process and by the old deadlines, what has to go and what no guard
// has stopped. It returns the plan that is in force for what remains, nil if nothing does.
func (prev *Predecessor) Finish(o Options) *exclusion.Plan {
	p := prev.p
	if prev.LeaseEnd == 0 && len(p.left()) > 0 {
		p.state.flag(flagFence|flagGoodbye, false)
		p.state.Abandon()
		p.state.p.stop.CompareAndSwap(0, ccm.Boottime())
		p.dog, p.borrowed, p.resets = o.Watchdog, true, o.Resets()
		p.run()
	}
	if len(p.held()) == 0 {
		return nil
	}
	return p.plan()
}

// Abort stops what was adopted, because this daemon cannot start a guard for it.
func (prev *Predecessor) Abort(o Options) {
	prev.LeaseEnd = 0
	prev.Finish(o)
}

// Close unmaps the page of the earlier daemon.
func (prev *Predecessor) Close() { prev.p.state.close() }

// guarded reports whether a guard runs.
func guarded(runDir string) bool {
	lock, err := os.Open(filepath.Join(runDir, lockName))
	if err != nil {
		return false
	}
	defer lock.Close()
	return unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil
}

// previousState maps the page of an earlier daemon, by way of its guard or from the run
// directory; nil if there is none.
func previousState(runDir string) *State {
	file := filepath.Join(runDir, pageFile)
	open := fmt.Sprintf("/proc/%d/fd/%d", lockHolder(runDir), pageFD)
	to, _ := os.Readlink(open) // no guard may run
	_, removed := os.Stat(file)
	if (strings.HasPrefix(to, "/memfd:"+pageName) || removed != nil && strings.Contains(to, pageFile)) && guarded(runDir) {
		file = open
	}
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	if i, err := f.Stat(); err != nil || i.Size() < pageSize {
		return nil
	}
	st, err := mapState(f)
	if err != nil {
		return nil
	}
	if st.checkLayout() != nil {
		st.close()
		return nil
	}
	return st
}
