package guard

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Command is the hidden command of the program that is the guard.
const Command = "guard"

// Options say how a guard works.
type Options struct {
	// RunDir is the run directory of the daemon.
	RunDir string
	// Lease is the length of the lease, Bound how long a release may take after
	// its end, Fresh how old the base of the lease may be when the watchdog is
	// petted (the age of an echo).
	Lease, Bound, Fresh time.Duration
	// Watchdog is the open device, or nil.
	Watchdog *Watchdog
	// NoSysrq forbids a reset by sysrq.
	NoSysrq bool
	// Priority is the real-time priority of the guard, 0 for the normal class.
	Priority int
	// Stop is the end of a lease that holds at the start of this program, because
	// it takes over from an earlier daemon (nanoseconds of CLOCK_BOOTTIME), or 0.
	Stop int64
	// ErrOut takes what the guard says.
	ErrOut io.Writer
	Logger *slog.Logger
}

// Resets returns those of [Resets] that the options allow.
func (o Options) Resets() []Reset {
	switch {
	case !o.NoSysrq:
		return Resets(o.Watchdog)
	case o.Watchdog != nil:
		return WatchdogResets(o.Watchdog)
	}
	return nil
}

// settings are what the guard gets as its argument.
type settings struct {
	Priority int           `json:"priority"`
	Watchdog string        `json:"watchdog,omitempty"`
	Timeout  time.Duration `json:"timeout,omitempty"`
	NoSysrq  bool          `json:"no_sysrq,omitempty"`
	Stands   bool          `json:"stands,omitempty"`
}

// Guard is the daemon's hold on its guard.
type Guard struct {
	State *State
	// Cut holds a token after the guard has taken addresses away under the
	// daemon: it has to stop what it believes active.
	Cut chan struct{}

	told    *Instructions // what the file has
	toldCut int64
	began   atomic.Int64 // see LeaseBegan
	// quick has the periods of quick addresses, or is nil.
	quick   atomic.Pointer[agree.Periods]
	petted  time.Time // when petFor last did
	opts    Options
	log     *slog.Logger
	page    *os.File // the state's memory, for a guard that is started again
	pipe    atomic.Pointer[os.File]
	proc    atomic.Pointer[os.Process]
	missing atomic.Pointer[string] // why no guard runs
	killed  chan *os.Process       // a hung guard that has got SIGKILL
	quit    chan struct{}
	ended   chan struct{}
}

// lockHolder returns the guard whose lock file it is, 0 if unknown.
func lockHolder(runDir string) (pid int) {
	b, _ := bounded.ReadFile(filepath.Join(runDir, lockName), bounded.State)
	if json.Unmarshal([]byte(strings.TrimSpace(string(b))), &pid) != nil || pid <= 1 {
		return 0
	}
	return pid
}

// retire ends the guard of an earlier daemon of this run directory, so that the
// two do not release the same resources at once.
func retire(runDir string) error {
	lock, err := os.OpenFile(filepath.Join(runDir, lockName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer lock.Close()
	deadline := time.Now().Add(5 * time.Second)
	for unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		pid := lockHolder(runDir)
		if pid > 1 {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%s: the guard of an earlier daemon (pid %d) does not end; end it and start again", lock.Name(), pid)
		}
		time.Sleep(5 * time.Millisecond) // the kernel is about to drop its lock
	}
	return nil
}

// Start starts the guard of this process and starts it again whenever it ends
// before Stop, or does not look for long. With Options.Stop the guard of the
// program before this one in the process is replaced, and what is active stays.
func Start(o Options) (*Guard, error) {
	st, page, err := newState(o.RunDir)
	if err != nil {
		return nil, fmt.Errorf("guard: %w", err)
	}
	st.p.stop.Store(o.Stop)
	st.p.lease.Store(int64(o.Lease))
	st.p.bound.Store(int64(o.Bound))
	st.p.fresh.Store(int64(o.Fresh))
	st.p.pid.Store(int64(os.Getpid()))
	st.SetEnforce(true)
	g := &Guard{State: st, Cut: make(chan struct{}, 1), page: page, opts: o, log: o.Logger, killed: make(chan *os.Process, 1), quit: make(chan struct{}), ended: make(chan struct{})}
	old := 0
	if o.Stop != 0 && guarded(o.RunDir) {
		old = lockHolder(o.RunDir)
	}
	cmd, err := g.spawn()
	if err != nil {
		return nil, fmt.Errorf("guard: %w", err)
	}
	if old != 0 && old != cmd.Process.Pid {
		// The new one waits for its lock: there is no moment without a guard.
		_ = syscall.Kill(old, syscall.SIGKILL)
		reap(old)
	}
	go g.watch(cmd)
	go g.killWhenHung()
	if o.Stop == 0 {
		g.awaitReady()
	}
	return g, nil
}

// startLimit is how long a guard may take until it looks: on a slow or busy machine
// that is seconds, and one that is killed before never gets there.
const startLimit = 30 * time.Second

// awaitReady waits until the guard looks, for startLimit at most. Nothing managed is
// active yet, so the watchdog is petted meanwhile.
func (g *Guard) awaitReady() {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for begun := time.Now(); g.starting() && time.Since(begun) < startLimit; <-tick.C {
		g.petFor()
	}
}

// starting reports whether there is a guard that has not begun to look.
func (g *Guard) starting() bool {
	proc := g.proc.Load()
	return proc != nil && g.State.p.ready.Load() != int64(proc.Pid)
}

// petFor pets the watchdog in place of a guard that is starting. The caller knows
// that this node is in order.
func (g *Guard) petFor() {
	d := g.opts.Watchdog
	if d == nil || time.Since(g.petted) < d.petEvery() {
		return
	}
	g.petted = time.Now()
	if err := d.pet(); err != nil {
		g.log.Error(fmt.Sprintf("watchdog %s: %v", d.Path, err))
	}
}

// program is the file of this program: the guard must be of the same version.
// After an upgrade another one has its name, or none.
func program() string {
	const running = "/proc/self/exe"
	self, err := os.Executable()
	if err != nil {
		return running
	}
	named, err1 := os.Stat(self)
	mine, err2 := os.Stat(running)
	if err1 != nil || err2 != nil || !os.SameFile(named, mine) {
		return running
	}
	return self
}

func (g *Guard) spawn() (*exec.Cmd, error) {
	r, w, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	set := settings{Priority: g.opts.Priority, NoSysrq: g.opts.NoSysrq}
	files := []*os.File{r, g.page} // pipeFD, pageFD
	if d := g.opts.Watchdog; d != nil {
		set.Watchdog, set.Timeout, set.Stands = d.Path, d.Timeout, d.Stands
		files = append(files, d.f)
	}
	b, err := json.Marshal(set)
	if err != nil {
		w.Close()
		return nil, err
	}
	runDir, err := filepath.Abs(g.opts.RunDir)
	if err != nil {
		w.Close()
		return nil, err
	}
	cmd := exec.Command(program(), Command, runDir, string(b))
	// The stop of a file system kills its users, and must not kill the guard along with the daemon.
	cmd.Dir = "/"
	cmd.Args[0] = "quorate" // the file may be called as one of the commands, such as heartbeat
	cmd.ExtraFiles = files
	cmd.Stdout, cmd.Stderr = g.opts.ErrOut, g.opts.ErrOut
	cmd.Env = append(os.Environ(), "GOMAXPROCS=2", "GOGC=50")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	g.State.p.seen.Store(ccm.Boottime())
	if err := realtime.Start(cmd); err != nil {
		w.Close()
		return nil, err
	}
	if old := g.pipe.Swap(w); old != nil {
		old.Close()
	}
	select {
	case <-g.quit: // Stop has closed the pipe of before: the new guard would wait for ever
		if last := g.pipe.Swap(nil); last != nil && !g.State.has(flagRestart) {
			last.Close()
		}
	default:
	}
	g.proc.Store(cmd.Process)
	g.missing.Store(nil)
	return cmd, nil
}

// respawnPause is how long after a failure to start a guard the next try is.
const respawnPause = 2 * time.Second

// watch replaces a guard that ends, for ever.
func (g *Guard) watch(cmd *exec.Cmd) {
	defer close(g.ended)
	for {
		begun := time.Now()
		err := g.awaitEnd(cmd)
		g.proc.Store(nil)
		select {
		case <-g.quit:
			return
		default:
		}
		why := fmt.Sprintf("the guard has ended (%v)", err)
		g.missing.Store(&why)
		g.log.Error(why + ": a new one is started; until then nobody releases resources if this daemon dies")
		if time.Since(begun) < respawnPause/2 && !g.pause() {
			return
		}
		for {
			if cmd, err = g.spawn(); err == nil {
				break
			}
			why := fmt.Sprintf("the guard cannot be started: %v", err)
			if last := g.missing.Swap(&why); last == nil || *last != why {
				g.log.Error(why + ": exclusion is not enforced when this daemon dies; it is tried again")
			}
			if !g.pause() {
				return
			}
		}
	}
}

// pause waits before the next try; false: the guard is no longer wanted.
func (g *Guard) pause() bool {
	select {
	case <-g.quit:
		return false
	case <-time.After(respawnPause):
		return true
	}
}

// SetLease notes the end of the lease, in nanoseconds of CLOCK_BOOTTIME. It costs
// one store to memory, and a byte in a pipe where the guard waits for it.
func (g *Guard) SetLease(stop int64) {
	p := g.State.p
	if now := ccm.Boottime(); now >= g.FirstLeaseEnd() {
		g.began.Store(now)
	}
	if q := g.quick.Load(); q != nil { // the plan may still be for an inherited lease of another length
		p.lead.Store(max(1, p.lease.Load()-int64(q.Lease+q.StopBound)))
	}
	p.stop.Store(stop)
	if p.want.Load() != 0 && p.want.Swap(0) != 0 {
		if w := g.pipe.Load(); w != nil {
			_, _ = w.Write([]byte{1}) // one byte a question: it never fills
		}
	}
	if cut := p.cut.Load(); cut != g.toldCut {
		g.toldCut = cut
		select {
		case g.Cut <- struct{}{}:
		default:
		}
	}
	if g.starting() {
		g.petFor() // a quorum has just confirmed this node
	}
}

// FirstLeaseEnd returns the end of the shortest lease: that of quick addresses, if there are any.
func (g *Guard) FirstLeaseEnd() int64 {
	if q := g.quick.Load(); q != nil {
		return g.State.Stop() - g.State.p.lead.Load() - int64(q.StopBound)
	}
	return g.State.Stop()
}

// LeaseBegan returns since when that lease has had no gap, or 0 if it was inherited without one.
func (g *Guard) LeaseBegan() int64 { return g.began.Load() }

// Steady reports whether that lease holds, and has had no gap for a time.
func (g *Guard) Steady(span time.Duration) bool {
	now := ccm.Boottime()
	return now < g.FirstLeaseEnd() && now-g.LeaseBegan() >= int64(span)
}

// Missing says why this node has no guard at the moment, or "".
func (g *Guard) Missing() string {
	if why := g.missing.Load(); why != nil {
		return *why
	}
	if s := g.State.silence(); s > g.State.maxSilence() {
		return fmt.Sprintf("the guard has not looked for %v", s.Round(time.Second))
	}
	return ""
}

// Instructions say what a guard releases, and how.
type Instructions struct {
	// Scripts is the directory of scripts of class heartbeat, "" the usual one, and
	// Env what scripts have in their environment beside the usual.
	Scripts string   `json:"scripts,omitempty"`
	Env     []string `json:"env,omitempty"`
	// Node, OCFRoot and Tools are those of [lrm.Config]; CIB is a file with the configuration.
	Node    string `json:"node,omitempty"`
	OCFRoot string `json:"ocf_root,omitempty"`
	Tools   string `json:"tools,omitempty"`
	CIB     string `json:"cib,omitempty"`
	// Plan has the deadlines and the order of the stops.
	Plan *exclusion.Plan `json:"plan,omitempty"`
}

// Instruct tells the guard what to release at the end of the lease.
func (g *Guard) Instruct(in Instructions) error {
	b, err := json.Marshal(in)
	if err != nil {
		return err
	}
	path := filepath.Join(g.opts.RunDir, keepName)
	if err = writeKeep(path, b); err == nil {
		g.told = &in
		if in.Plan != nil && len(in.Plan.Terms.Quick) > 0 {
			g.quick.Store(new(agree.PeriodsOf(in.Plan.Terms.QuickTakeover)))
		} else {
			g.quick.Store(nil)
		}
		if w := g.pipe.Load(); in.Plan != nil && g.State.p.lead.Swap(int64(in.Plan.Lead.Deadline)) < int64(in.Plan.Lead.Deadline) && w != nil {
			_, _ = w.Write([]byte{1}) // its next look may be too late now
		}
	}
	return err
}

// Handover tells the guard that this program is about to be replaced in its
// process. The guard goes on until the new one takes over; when the lease ends
// before, it releases everything.
func (g *Guard) Handover() {
	g.State.flag(flagRestart, true)
	close(g.quit)
}

// Stop ends the guard. Without goodbye in the state it releases what is left
// when this process ends, as after a crash.
func (g *Guard) Stop() {
	select {
	case <-g.quit:
		return
	default:
	}
	close(g.quit)
	if w := g.pipe.Swap(nil); w != nil {
		w.Close()
	}
	if g.State.has(flagGoodbye) {
		<-g.ended
		if d := g.opts.Watchdog; d != nil {
			if err := d.CloseInOrder(); err != nil {
				g.log.Error(fmt.Sprintf("watchdog %s: %v", d.Path, err))
			}
		}
	}
}
