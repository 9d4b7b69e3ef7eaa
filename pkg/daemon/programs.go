package daemon

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/lrm/complaint"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/cadence"
	"github.com/quorate/quorate/pkg/sys/procfs"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// programCheck is how often the daemon looks whether its program was replaced.
const programCheck = 3 * time.Second

// deletedSuffix marks, in /proc/PID/exe, a file that was removed or replaced.
const deletedSuffix = " (deleted)"

// helperCommands are the services, beside the daemon and its guard, that this program runs.
var helperCommands = []string{"ldirectord", "mon", "ha_logd", "console", "arbiter"}

// programWatch knows the processes of this node that run a replaced program.
type programWatch struct {
	old atomic.Pointer[[]client.OldProgram]
}

// helper is a process of one of the helperCommands.
type helper struct {
	client.OldProgram
	args []string
}

func (w *programWatch) results() []client.OldProgram {
	if old := w.old.Load(); old != nil {
		return *old
	}
	return nil
}

// run renews the directors that an upgrade has left behind, and then keeps the results
// current. One search is enough: a later replacement also concerns this daemon.
func (w *programWatch) run(ctx context.Context, d *Daemon) {
	path, err := installedProgram()
	if err != nil {
		return // there is no /proc
	}
	helpers := oldHelpers(path)
	if len(helpers) > 0 && d.awaitQuorum(ctx) { // a new director gives up if it gets no CIB
		for _, h := range helpers {
			d.renewDirector(ctx, h)
		}
	}
	for {
		var old []client.OldProgram
		if procfs.Link(os.Getpid(), "exe") != path { // replaced, removed or renamed
			old = append(old, client.OldProgram{Name: "daemon", PID: os.Getpid()})
		}
		helpers = slices.DeleteFunc(helpers, func(h helper) bool { return !runsReplaced(h.PID, path) })
		for _, h := range helpers {
			old = append(old, h.OldProgram)
		}
		w.old.Store(&old)
		select {
		case <-cadence.Next(programCheck):
		case <-ctx.Done():
			return
		}
	}
}

func (d *Daemon) awaitQuorum(ctx context.Context) bool {
	for {
		view, changed := d.cluster.View()
		if view.Quorum {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

func runsReplaced(pid int, path string) bool { return procfs.Link(pid, "exe") == path+deletedSuffix }

// oldHelpers finds the helpers that run a former file of this path. Those in other network
// namespaces belong to other nodes.
func oldHelpers(path string) (out []helper) {
	network := procfs.Link(os.Getpid(), "ns/net")
	for _, pid := range procfs.PIDs() {
		if !runsReplaced(pid, path) || procfs.Link(pid, "ns/net") != network {
			continue
		}
		if name, args := helperCommand(procfs.Args(pid)); name != "" {
			out = append(out, helper{client.OldProgram{Name: name, PID: pid}, args})
		}
	}
	return out
}

// helperCommand splits "NAME ARGS" or "quorate NAME ARGS". The name is "" for other commands.
func helperCommand(argv []string) (name string, args []string) {
	if len(argv) == 0 { // it has ended
		return "", nil
	}
	if name := filepath.Base(argv[0]); slices.Contains(helperCommands, name) {
		return name, argv[1:]
	}
	if len(argv) > 1 && slices.Contains(helperCommands, argv[1]) {
		return argv[1], argv[2:]
	}
	return "", nil
}

// renewDirector has a director that runs in the background execute the new program, which
// takes the kernel's table over as it is. Other helpers cannot restart without a gap.
func (d *Daemon) renewDirector(ctx context.Context, h helper) {
	if h.Name != "ldirectord" || len(h.args) != 2 || h.args[1] != "serve" {
		return
	}
	cmd := exec.CommandContext(ctx, "/proc/self/exe", h.args[0], "try-restart")
	var out bounded.Buffer
	cmd.Args[0], cmd.Dir, cmd.Env, cmd.Stderr, cmd.WaitDelay = h.Name, "/", append(os.Environ(), "HA_RUNDIR="+d.opts.RunDir), &out, time.Second
	if err := realtime.Run(cmd); err != nil {
		d.log.Warn(fmt.Sprintf("ldirectord for %s was not restarted with the new program: %v: %s", h.args[0], err, complaint.Line(out.String())))
		return
	}
	d.log.Info(fmt.Sprintf("ldirectord for %s was restarted with the new program", h.args[0]))
}
