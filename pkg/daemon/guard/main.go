package guard

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/memlock"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// ResourceDir is the run directory of the local resource manager below the
// daemon's.
const ResourceDir = "rsctmp"

// Descriptors the daemon hands to its guard.
const (
	pipeFD  = 3 // the read end: it ends with the daemon, a byte is a fresh lease
	pageFD  = 4
	watchFD = 5 // the watchdog, if there is one
)

// process is the guard itself.
type process struct {
	runDir string
	state  *State
	log    *slog.Logger
	pipe   int       // descriptor
	dog    *Watchdog // nil: none
	resets []Reset

	petAt  int64 // when the watchdog is to be petted next without a quorum
	petted int64 // the base of the lease for which it was last
	timer  int   // descriptor of a timer on CLOCK_BOOTTIME, 0: none
	// borrowed: this is a starting daemon, which keeps the watchdog afterwards.
	borrowed bool
	// unguarded: the guard of the earlier daemon has died too.
	unguarded bool

	watch exclusion.Watch
	// orphaned: the daemon is dead. stopping and stopped: the guard's own stop sequence has
	// begun, and has ended.
	orphaned, stopping bool
	stopped            atomic.Bool

	reader *journal.Reader
	// complained: the log says that the journal cannot be read. blind: the stop sequence began
	// with such a journal, and has replaced it by one that may lack resources.
	complained, blind bool

	told   Instructions // as read from the file toldBy
	toldBy os.FileInfo
	// lock is the file that shows that a guard runs, and lockSeen when it was last looked for.
	lock     *os.File
	lockSeen int64
}

// Main is the guard: args are the run directory and its settings as JSON. It
// returns when the daemon has said goodbye, or when everything is released
// after the daemon's death.
func Main(args []string, log *slog.Logger) int {
	var set settings
	if len(args) != 2 || json.Unmarshal([]byte(args[1]), &set) != nil {
		log.Error("the guard is started by the daemon")
		return 2
	}
	for _, fd := range []int{pipeFD, pageFD, watchFD} {
		unix.CloseOnExec(fd) // agents must not inherit them
	}
	// At shutdown, init sends these to all processes and waits long for a service that is slow to end.
	// They are caught and not ignored, which agents would inherit.
	signal.Notify(make(chan os.Signal, 1), unix.SIGTERM, unix.SIGHUP, unix.SIGINT)
	if err := realtime.ProtectFromOOM(); err != nil {
		log.Debug(fmt.Sprintf("not protected from the OOM killer: %v", err))
	}
	memlock.Shed()
	rehearse(args[0])
	if err := memlock.Lock(); err != nil {
		log.Debug(fmt.Sprintf("memory is not locked: %v", err))
	}
	runtime.LockOSThread() // for run
	if err := realtime.Enter(set.Priority); err != nil {
		log.Info(fmt.Sprintf("the guard runs in the normal class: %v", err))
	}
	lock, err := takeLock(args[0], unix.LOCK_EX)
	var st *State
	page := os.NewFile(pageFD, "guard state")
	defer page.Close() // it stays open, for the next daemon to read
	if err == nil {
		st, err = mapState(page)
	}
	if err == nil {
		err = st.checkLayout()
	}
	if err != nil {
		log.Error(err.Error())
		return 1
	}
	defer st.close()
	p := &process{runDir: args[0], state: st, log: log, pipe: pipeFD, lock: lock}
	defer func() { p.lock.Close() }()
	if set.Watchdog != "" {
		p.dog = &Watchdog{Path: set.Watchdog, Timeout: set.Timeout, Stands: set.Stands, f: os.NewFile(watchFD, set.Watchdog), fd: watchFD}
	}
	p.resets = Options{Watchdog: p.dog, NoSysrq: set.NoSysrq}.Resets()
	return p.run()
}

// fence resets the machine by its watchdog, because its daemon asked for it: the
// policy without quorum is suicide, or fence-reaction is panic. sysrq is for what does not let go, and nothing is left here.
func (p *process) fence() int {
	p.resets = WatchdogResets(p.dog)
	if len(p.resets) == 0 {
		return 0
	}
	p.reset("the daemon has ended itself, and asked for it (no-quorum-policy=suicide or fence-reaction=panic)")
	return 1
}

// done is the end of a guard whose node holds nothing any more.
func (p *process) done() int {
	p.state.flag(flagDone, true)
	if p.state.has(flagFence) {
		return p.fence()
	}
	if p.dog != nil && !p.borrowed {
		if err := p.dog.CloseInOrder(); err != nil {
			p.log.Error(fmt.Sprintf("watchdog %s: %v", p.dog.Path, err))
		}
	}
	return 0
}
