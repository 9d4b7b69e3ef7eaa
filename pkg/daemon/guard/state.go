package guard

import (
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/ccm"
)

// Names of the guard's files in the run directory.
const (
	lockName = "guard.lock"
	keepName = "guard.keep"
	pageFile = "guard.page"
)

// layout identifies the meaning of the page: a guard of another version than
// its daemon's must not guess.
const layout uint64 = 0x71_67_75_61_72_64_04 // "qguard" and a number

// page is what both processes see. Each field is one word, written whole.
// Times are nanoseconds of CLOCK_BOOTTIME.
type page struct {
	layout atomic.Uint64
	stop   atomic.Int64 // end of the lease; 0: none yet
	lease  atomic.Int64 // length of the lease: stop less its base
	bound  atomic.Int64 // from stop until everything is released
	fresh  atomic.Int64 // how old a base may be for the watchdog to be petted
	pid    atomic.Int64 // of the daemon
	flags  atomic.Uint64
	pulse  atomic.Int64 // when the daemon last showed that it is releasing
	cut    atomic.Int64 // the end of the lease for which the guard enforced a deadline
	seen   atomic.Int64 // when the guard last looked
	ready  atomic.Int64 // the process id of the guard that has begun to look
	want   atomic.Int64 // the guard wants a byte when a quorum confirms the lease next
	lead   atomic.Int64 // from the deadline of quick addresses until stop
}

const (
	flagEnforce = 1 << iota // resources stop at the end of the lease
	flagGoodbye             // the daemon has released everything and leaves
	flagRestart             // the daemon is replaced in its process: its end is planned
	flagFence               // this node ends itself: a watchdog is left to fire
	flagRelease             // the resources stop, whether or not a new daemon comes
	flagReset               // the guard is resetting the machine
	flagDone                // the guard has found nothing left that has a deadline
)

// State is the page the daemon shares with its guard.
type State struct {
	p   *page
	mem []byte
}

const (
	pageSize = 4096
	pageName = "quorate-guard" // of its memory, below /proc
)

// pageMemory returns a file for the page. It must be memory only: a store to a page of a
// disk can wait, and with it everything the daemon does. In a run directory on tmpfs it has a
// name, so that the lease outlives both processes.
func pageMemory(runDir string) (*os.File, error) {
	var fs unix.Statfs_t
	if unix.Statfs(runDir, &fs) == nil && fs.Type == unix.TMPFS_MAGIC {
		file := filepath.Join(runDir, pageFile)
		_ = os.Remove(file) // an earlier guard may still have it
		if os.WriteFile(file, make([]byte, pageSize), 0o600) == nil {
			return os.OpenFile(file, os.O_RDWR, 0)
		}
	}
	fd, err := unix.MemfdCreate(pageName, unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), "guard state"), nil
}

// newState makes the page.
func newState(runDir string) (*State, *os.File, error) {
	f, err := pageMemory(runDir)
	if err != nil {
		return nil, nil, err
	}
	if err := f.Truncate(pageSize); err != nil {
		f.Close()
		return nil, nil, err
	}
	st, err := mapState(f)
	if err != nil {
		f.Close()
		return nil, nil, err
	}
	st.p.layout.Store(layout)
	return st, f, nil
}

// mapState maps the page of an open state.
func mapState(f *os.File) (*State, error) {
	mem, err := unix.Mmap(int(f.Fd()), 0, pageSize, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("guard state: %w", err)
	}
	return &State{p: (*page)(unsafe.Pointer(&mem[0])), mem: mem}, nil
}

// checkLayout refuses the page of a daemon of another version.
func (s *State) checkLayout() error {
	if got := s.p.layout.Load(); got != layout {
		return fmt.Errorf("guard state: layout %#x is not this program's %#x: the daemon is of another version", got, layout)
	}
	return nil
}

// Stop returns the end of the lease, in nanoseconds of CLOCK_BOOTTIME; 0: none
// yet.
func (s *State) Stop() int64 { return s.p.stop.Load() }

// Valid reports whether the lease holds at this moment.
func (s *State) Valid() bool { return ccm.Boottime() < s.p.stop.Load() }

// QuickOver reports whether the deadline of quick addresses has passed.
func (s *State) QuickOver() bool { return ccm.Boottime() >= s.p.stop.Load()-s.p.lead.Load() }

// base returns the base of the lease: the send time of the newest beat that a
// quorum has echoed.
func (s *State) base() int64 { return s.p.stop.Load() - s.p.lease.Load() }

// Begun notes that the daemon is releasing its resources, because the lease that ends at
// stop is over. The daemon repeats it while that lasts; otherwise it counts as hung.
func (s *State) Begun(stop int64) { s.p.pulse.Store(max(stop, ccm.Boottime())) }

// Abandon has the guard stop the resources as soon as the daemon is dead. No later daemon
// keeps them running.
func (s *State) Abandon() { s.flag(flagRelease, true) }

// Cut returns the end of the lease for which the guard has taken addresses away
// although the daemon lives, because it did not in time; 0: never.
func (s *State) Cut() int64 { return s.p.cut.Load() }

// SetEnforce says whether resources have to stop at the end of the lease.
func (s *State) SetEnforce(on bool) { s.flag(flagEnforce, on) }

// Enforced tells what SetEnforce said.
func (s *State) Enforced() bool { return s.has(flagEnforce) }

// Goodbye says that this node has released everything: the guard ends with the
// daemon.
func (s *State) Goodbye() { s.flag(flagGoodbye, true) }

// Fence says that this node has to end: when everything is released the watchdog
// resets the machine, where there is one.
func (s *State) Fence() { s.flag(flagFence, true) }

// Fences tells what Fence said.
func (s *State) Fences() bool { return s.has(flagFence) }

func (s *State) flag(bit uint64, on bool) {
	if on {
		s.p.flags.Or(bit)
	} else {
		s.p.flags.And(^bit)
	}
}

func (s *State) has(bit uint64) bool { return s.p.flags.Load()&bit != 0 }

func (s *State) close() { _ = unix.Munmap(s.mem) }

// lookEvery is how often a guard looks at least, so that one that hangs is
// noticed: half the lease, between 100 ms and 1 s.
func (s *State) lookEvery() time.Duration {
	return min(max(time.Duration(s.p.lease.Load())/2, 100*time.Millisecond), time.Second)
}

// silence returns for how long the guard has not looked.
func (s *State) silence() time.Duration { return time.Duration(ccm.Boottime() - s.p.seen.Load()) }

// maxSilence is how long a guard may not look until it counts as hung.
func (s *State) maxSilence() time.Duration { return max(4*s.lookEvery(), 2*time.Second) }
