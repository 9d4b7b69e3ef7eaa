package daemon

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/node/exclusion"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// guarding is the guard of this daemon, and what it has taken over from the one before.
type guarding struct {
	guard    *guard.Guard
	watchdog *guard.Watchdog // nil: none
	means    exclusion.Means
	// plan is that of the resources that are still active, nil if there are none, and
	// leaseEnd the lease that goes on, or 0.
	plan     *exclusion.Plan
	leaseEnd int64
	// unguarded is [guard.Predecessor.Unguarded].
	unguarded bool
}

// startGuard takes over from an earlier daemon, opens the watchdog and starts the guard.
// waiting is called if that has to wait for stops.
func startGuard(o Options, s *settings, again handover, prio int, waiting func(), log *slog.Logger) (g guarding, err error) {
	opts := guard.Options{RunDir: o.RunDir, Lease: s.timing.Lease, Bound: s.timing.StopBound, Fresh: s.timing.EchoAge,
		Priority: prio, Stop: again.Stop, NoSysrq: s.conf.NoSysrqReset, ErrOut: os.Stderr, Logger: log}
	prev, err := guard.Succeed(opts, waiting) // its guard may have the watchdog, which only one process can open
	if err != nil {
		return g, err
	}
	defer prev.Close()
	if opts.Watchdog, err = openWatchdog(o, s, again, log); err != nil {
		if again.Stop == 0 { // no guard is left
			prev.Abort(opts)
		}
		return g, err
	}
	g = guarding{watchdog: opts.Watchdog, plan: prev.Finish(opts), leaseEnd: prev.LeaseEnd, unguarded: prev.Unguarded,
		means: exclusion.Means{Timing: s.timing, Watchdog: opts.Watchdog != nil, Reset: opts.Watchdog != nil || len(opts.Resets()) > 0, Release: s.conf.ReleaseTimeout}}
	opts.Stop = prev.LeaseEnd
	if g.guard, err = guard.Start(opts); err != nil && again.Stop == 0 {
		prev.Abort(opts)
	}
	return g, err
}

// saved is the content of [nodecore.AttributesFile].
type saved struct {
	nodecore.Attributes
	// Haresources are those that the machine of haresources has set, with "crm no".
	Haresources []string `json:"haresources,omitempty"`
}

// inheritance returns what the node core takes over. Attributes go with the resources: a
// daemon that starts with nothing running starts without them.
func (g guarding) inheritance(runDir string, again handover, log *slog.Logger) (in nodecore.Inheritance, haresources []string) {
	if in.Plan = g.plan; g.leaseEnd != 0 {
		in.LeaseEnd = wallTime(g.leaseEnd)
	}
	file, s := filepath.Join(runDir, nodecore.AttributesFile), saved{Haresources: again.Attributes}
	if g.plan == nil && !again.inPlace {
		_ = os.Remove(file) // it is written anew within a second
		return in, nil
	}
	b, err := bounded.ReadFile(file, bounded.State)
	if err == nil {
		err = json.Unmarshal(b, &s)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn(fmt.Sprintf("the transient attributes of this node are lost: %s: %v", file, err))
	}
	in.Attributes = s.Attributes
	return in, s.Haresources
}

// saveAttributes writes the attributes for the next daemon, if they have changed.
func (d *Daemon) saveAttributes() {
	b, err := json.Marshal(saved{d.node.Attributes(), d.v1.attributes()})
	if bytes.Equal(b, d.attrs.saved) {
		return
	}
	d.attrs.saved = b
	file := filepath.Join(d.opts.RunDir, nodecore.AttributesFile)
	if err == nil {
		err = os.WriteFile(file+".new", b, 0o600) // not synced: it matters while this boot lasts
	}
	if err == nil {
		err = os.Rename(file+".new", file)
	}
	if err != nil && d.sayOnce(err.Error()) {
		d.log.Warn(fmt.Sprintf("a restart would lose the transient attributes of this node: %v", err))
	}
}
