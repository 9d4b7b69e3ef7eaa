package daemon

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// handoverEnv carries a handover to the program that replaces this one.
const handoverEnv = "QUORATE_HANDOVER"

// handover is what a daemon leaves to the program executed in its place.
type handover struct {
	// Attributes are those that the machine of haresources has set, with "crm no".
	Attributes []string `json:"attributes,omitempty"`
	// Stop is the end of the lease, nanoseconds of CLOCK_BOOTTIME; 0: none.
	Stop int64 `json:"stop,omitempty"`
	// Watchdog is the descriptor of the open device Path, 0: none.
	Watchdog int    `json:"watchdog,omitempty"`
	Path     string `json:"path,omitempty"`
	// SavesEvidence is for 0.3.0, which without it takes the lease for evidence about lost nodes.
	SavesEvidence bool `json:"saves_evidence,omitempty"`

	inPlace bool // there was a handover
}

// takeHandover returns what the program before this one in the process has
// left. A lease that is over is none: what it ran is stopped.
func takeHandover(log *slog.Logger) (h handover) {
	text, ok := os.LookupEnv(handoverEnv)
	os.Unsetenv(handoverEnv)
	if !ok {
		return h
	}
	if err := json.Unmarshal([]byte(text), &h); err != nil {
		log.Error(fmt.Sprintf("%s is not understood: %v", handoverEnv, err))
		return handover{}
	}
	h.inPlace = true
	if left := time.Duration(h.Stop - ccm.Boottime()); left > 0 {
		log.Info(fmt.Sprintf("Heartbeat restarted: what runs here stays if a quorum confirms this node within %v", left.Round(time.Millisecond)))
	} else if h.Stop != 0 {
		log.Warn("the lease ended during the restart: what runs here is stopped, unless it is served without quorum")
		h.Stop = 0
	}
	return h
}

// idleBound is how long a restart waits for operations under way.
const idleBound = 10 * time.Second

// settingsError is a fault in the administrator's files, as opposed to a bad moment for a restart.
type settingsError struct{ error }

// successorCanRun checks the files and the program that a new daemon would start from.
func (d *Daemon) successorCanRun(ctx context.Context, log *slog.Logger) error {
	s, err := readSettings(d.opts, log)
	if err != nil {
		return settingsError{err}
	}
	if err := cmp.Or(d.reloader.admit(s.conf, s.plan), d.reloader.admitKeys(&s.keys)); err != nil {
		return settingsError{err}
	}
	if err := unwritable(d.opts.StateDir); err != nil {
		return fmt.Errorf("a new daemon could not open its state: %w; make it writable first", err)
	}
	return checkNewProgram(ctx)
}

// idle reports whether no operation, migration or fencing is under way. A monitor with a start-delay or interval-origin may
// not begin for hours, and the next daemon gets it anew.
func (d *Daemon) idle() bool {
	operates := slices.ContainsFunc(d.lrm.InFlight(), func(op lrmcore.Op) bool { return op.Interval == 0 || op.StartDelay == 0 })
	busy, _ := snapshot(d, func() bool { return d.node.FencingUnsettled() || d.node.AwaitsGuest() || d.node.HandsOverGuest() })
	return !operates && !busy
}

// restart reads the files of the administrator anew and, if they are in order,
// ends run so that this program is executed anew with them. Resources stay: the
// lease goes on, and if the new program has none of its own at its end, it or
// the guard releases them. ready is called just before.
func (d *Daemon) restart(ctx context.Context, ready func()) (err error) {
	d.log.Info(fmt.Sprintf("Restarting heartbeat pid %d in place: its files are read anew, resources stay", os.Getpid()))
	if err := d.successorCanRun(ctx, d.log); err != nil {
		return err
	}
	deadline := time.Now().Add(idleBound)
	// A monitor that takes longer is killed: refusing would let a slow one prevent every upgrade.
	patience, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	resume := d.lrm.PauseMonitors(patience)
	defer func() {
		if err != nil {
			resume()
		}
	}()
	// What is under way should end first: a program that is not there cannot
	// learn its result.
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		if d.idle() {
			// The files may have changed during the wait, and an operation may begin during the check.
			if err := d.successorCanRun(ctx, slog.New(slog.DiscardHandler)); err != nil {
				return err
			}
			if d.idle() {
				break
			}
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("fencing or operations of resources are under way for %v; try again when they have ended", idleBound)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if file := stalled(d.writtenFiles(), stallBound); file != "" {
		return fmt.Errorf("writes to %s hang, so a restart would hang too and cost the resources; try again when its file system works", file)
	}
	refused := make(chan error, 1)
	d.call(func() {
		if d.node.ShuttingDown() { // the new program would not know, and start resources again
			refused <- errors.New("the daemon is shutting down; start it when it has ended")
			return
		}
		st := d.guard.State
		if fresh := time.Duration(ccm.Boottime() - st.Stop() + int64(d.info.lease)); st.Valid() && len(d.lrm.Active()) > 0 && fresh > d.info.lease/2 {
			refused <- fmt.Errorf("no quorum has confirmed this node for %v: a restart now could cost its resources; try again", fresh.Round(time.Millisecond))
			return
		}
		if err := d.restoreRunDir(); err != nil {
			refused <- fmt.Errorf("the run directory is not complete, so a restart could cost the resources: %w; try again", err)
			return
		}
		ready()
		d.restarts = true
		d.leave()
		refused <- nil
	})
	select {
	case err := <-refused:
		return err
	case <-d.done:
		return nil
	}
}

// restartLogged is restart with its refusal in the log; it returns the sentence.
func (d *Daemon) restartLogged(ctx context.Context, ready func()) string {
	err := d.restart(ctx, ready)
	if err == nil {
		return ""
	}
	text := fmt.Sprintf("Heartbeat pid %d NOT restarted: %v", os.Getpid(), err)
	if errors.As(err, new(settingsError)) {
		text = "Config errors: " + text
	}
	d.log.Error(text)
	return text
}

// serveRestart serves VerbRestart.
func (d *Daemon) serveRestart(done func(int, string)) {
	go func() {
		if text := d.restartLogged(context.Background(), func() { done(0, "") }); text != "" {
			done(exitcode.Config, text)
		}
	}()
}

// execute replaces this program by itself. It returns only when that fails; the
// guard releases everything at the end of the lease then.
func (d *Daemon) execute(closing context.Context, node *ccm.Node, end func()) error {
	d.guard.Handover()
	d.lrm.Close()
	if err := node.Close(); err != nil {
		d.log.Error(err.Error(), "component", "ccm")
	}
	d.file.close(closing)
	if d.inputs != nil {
		d.inputs.Close(closing)
	}
	end()
	h := handover{Stop: d.guard.State.Stop(), Attributes: d.v1.attributes(), SavesEvidence: true}
	if d.watchdog != nil {
		fd, err := d.watchdog.Keep()
		if err != nil {
			return err
		}
		h.Watchdog, h.Path = fd, d.watchdog.Path
	}
	b, err := json.Marshal(h)
	if err != nil {
		return err
	}
	self, err := installedProgram()
	if err != nil {
		return err
	}
	if o := d.opts.outlets; o != nil {
		o.flush(20 * time.Millisecond) // the lease goes on
	}
	// The new program protects itself, and gives its children the score that it finds.
	err = realtime.Unprotected(func() error { return syscall.Exec(self, os.Args, append(os.Environ(), handoverEnv+"="+string(b))) })
	return fmt.Errorf("restart in place: %s: %w; resources are released when the lease ends", self, err)
}
