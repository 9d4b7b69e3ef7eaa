// Package rack gives the nodes of a lab what surrounds a daemon on a real machine:
// an init system, a reset line, a watchdog and a fence device. A reset kills the
// node and boots it again.
package rack

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/workload"
)

const (
	// dir holds the rack's files on each node's disk.
	dir       = "/var/lib/rack"
	resetPath = dir + "/reset"
	// unitPath has the program's name because the lab names the log after it.
	unitPath = dir + "/quorate"
	// Many real-time daemons share the computer: see docs/dev/architecture.md on GOMAXPROCS.
	// ARP is sped up like the timers of a lab, or each loss of carrier would last up to
	// a second longer.
	unit = `#!/bin/sh
for f in /proc/sys/net/ipv4/neigh/eth*/retrans_time_ms; do echo 100 >$f; done
export GOMAXPROCS=1 ` + guard.StandIn + `=1 ` + guard.ResetFile + `=` + resetPath + `
exec quorate "${1:-run}"
`

	respawnDelay = 100 * time.Millisecond // systemd's default RestartSec
	bootDelay    = time.Second
)

// Cause says what reset a machine.
type Cause string

// The causes of a reset.
const (
	BySelf     Cause = "itself"
	ByWatchdog Cause = "its watchdog"
	ByDevice   Cause = "the fence device"
)

// Reset is one reset of a machine.
type Reset struct {
	At time.Time
	// Due is when hardware would have reset the node. On a busy computer the rack is later.
	Due    time.Time
	Node   string
	Cause  Cause
	Detail string
}

func (r Reset) String() string {
	return fmt.Sprintf("%s was reset by %s at %s (%s)", r.Node, r.Cause, r.At.Format("15:04:05.000"), r.Detail)
}

// Rack is a set of machines behind one fence device. Its methods may be called
// from any goroutine.
type Rack struct {
	// DeviceFails makes every fencing request fail while it is set.
	DeviceFails atomic.Bool

	machines map[string]*Machine
	onBoot   func(context.Context, *lab.Node) error
	ctx      context.Context
	cancel   context.CancelFunc
	workers  sync.WaitGroup

	mu     sync.Mutex
	resets []Reset
	err    error
}

// New equips the nodes; no daemon runs yet. onBoot, if not nil, runs after each
// reboot before the daemon starts. Close the rack before its lab.
func New(nodes []*lab.Node, onBoot func(context.Context, *lab.Node) error) (*Rack, error) {
	r := &Rack{machines: map[string]*Machine{}, onBoot: onBoot}
	r.ctx, r.cancel = context.WithCancel(context.Background())
	for _, n := range nodes {
		r.machines[n.Name()] = &Machine{Node: n, rack: r}
	}
	for _, m := range r.machines {
		if err := m.equip(); err != nil {
			r.Close()
			return nil, err
		}
	}
	return r, nil
}

// Machine returns the machine of that name.
func (r *Rack) Machine(name string) *Machine { return r.machines[name] }

// Resets returns all resets so far, the oldest first.
func (r *Rack) Resets() []Reset {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.resets)
}

// UntilReset returns the runs without the writes that a node made only because its reset was late.
func (r *Rack) UntilReset(runs []workload.Run) []workload.Run {
	runs = slices.Clone(runs)
	for _, reset := range r.Resets() {
		for i, run := range runs {
			if run.Node == reset.Node && run.First.Before(reset.Due) && run.Last.After(reset.Due) && run.Last.Before(reset.At.Add(bootDelay)) {
				runs[i].Last = reset.Due
			}
		}
	}
	return runs
}

// Err returns what has gone wrong in the background, such as a failed boot or a
// daemon that exited with an error.
func (r *Rack) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// Close ends all resets and restarts. The nodes stay as they are.
func (r *Rack) Close() {
	r.cancel()
	r.workers.Wait()
}

// report records an error of background work. A node may go down at any moment.
func (r *Rack) report(err error) {
	if err == nil || errors.Is(err, lab.ErrDown) || errors.Is(err, context.Canceled) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.err = errors.Join(r.err, err)
}

// Machine is a node in a rack.
type Machine struct {
	*lab.Node
	// Arbiter, set before the daemon's first start, makes it an arbiter.
	Arbiter bool
	rack    *Rack

	mu         sync.Mutex
	daemon     *lab.Process
	cancelBoot context.CancelFunc
	unplugged  bool
	dogTimeout time.Duration
	dogExpires time.Time // zero while the watchdog is off
}

func (m *Machine) equip() error {
	return errors.Join(
		os.MkdirAll(m.Disk(dir), 0o755),
		os.WriteFile(m.Disk(unitPath), []byte(unit), 0o755),
		os.WriteFile(m.Disk(dir, FenceAgent), []byte(fenceScript), 0o755),
		m.listen(resetPath, m.serveResets),
		m.listen(WatchdogPath, m.serveWatchdog),
		m.listen(fencePath, m.serveFencing),
	)
}

// listen makes a FIFO in the node and serves it until the rack closes.
func (m *Machine) listen(path string, serve func(*os.File)) error {
	if err := syscall.Mkfifo(m.Disk(path), 0o600); err != nil {
		return fmt.Errorf("mkfifo %s: %w", m.Disk(path), err)
	}
	// Open for writing too, so that there is no end of file between writers.
	f, err := os.OpenFile(m.Disk(path), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	context.AfterFunc(m.rack.ctx, func() { f.Close() })
	m.rack.workers.Go(func() { serve(f) })
	return nil
}

// StartDaemon starts the daemon unless it runs, and starts it again whenever a
// signal kills it, as the systemd unit does.
func (m *Machine) StartDaemon() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if running(m.daemon) {
		return nil
	}
	root, err := m.Root()
	if err != nil {
		return err
	}
	if err := os.Symlink(dir+"/"+FenceAgent, filepath.Join(root, "lab/bin", FenceAgent)); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	if err := m.readWatchdogTimeout(); err != nil {
		return err
	}
	command := "run"
	if m.Arbiter {
		command = "arbiter"
	}
	p, err := m.Start(unitPath, command)
	if err != nil {
		return err
	}
	m.daemon = p
	m.rack.workers.Go(func() {
		switch code, err := p.Wait(m.rack.ctx); {
		case err != nil || code == 0:
		case code < 128:
			m.rack.report(fmt.Errorf("the daemon on %s exited with code %d", m.Name(), code))
		case sleep(m.rack.ctx, respawnDelay):
			m.rack.report(m.StartDaemon())
		}
	})
	return nil
}

// Daemon returns the process that was started last; it may have ended.
func (m *Machine) Daemon() *lab.Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.daemon
}

// Unplug kills the node. It stays off until the next PowerCycle, also if the device resets it.
func (m *Machine) Unplug() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.powerOff()
	m.unplugged = true
}

// powerOff needs m.mu.
func (m *Machine) powerOff() {
	if m.cancelBoot != nil {
		m.cancelBoot()
	}
	m.rack.report(m.Crash())
	m.dogExpires = time.Time{}
}

// PowerCycle kills the node and boots it again after a while, with all cables
// connected. It returns when the node is off.
func (m *Machine) PowerCycle(off time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.unplugged = false
	m.cycle(off)
}

// cycle needs m.mu.
func (m *Machine) cycle(off time.Duration) {
	m.powerOff()
	ctx, cancel := context.WithCancel(m.rack.ctx)
	m.cancelBoot = cancel
	m.rack.workers.Go(func() {
		if !sleep(ctx, off) {
			return
		}
		if err := m.boot(ctx); ctx.Err() == nil {
			m.rack.report(err)
		}
	})
}

func (m *Machine) boot(ctx context.Context) error {
	m.mu.Lock()
	err := ctx.Err()
	if err == nil {
		err = m.Boot()
	}
	m.mu.Unlock()
	if err == nil && m.rack.onBoot != nil {
		err = m.rack.onBoot(ctx, m.Node)
	}
	if err != nil {
		return err
	}
	return m.StartDaemon()
}

func (m *Machine) reset(due time.Time, cause Cause, detail string) {
	m.rack.mu.Lock()
	m.rack.resets = append(m.rack.resets, Reset{time.Now(), due, m.Name(), cause, detail})
	m.rack.mu.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.unplugged {
		m.cycle(bootDelay)
	}
}

func running(p *lab.Process) bool {
	if p == nil {
		return false
	}
	select {
	case <-p.Done():
		return false
	default:
		return true
	}
}

// sleep reports whether the time passed before ctx ended.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
