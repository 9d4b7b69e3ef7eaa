package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// Review corrects what systemd or an init script has said at a start or monitor, and notes what a stop will need to know.
func (d *Driver) Review(ctx context.Context, r *lrmcore.Result) {
	op := &r.Op
	if op.Name != "start" && op.Name != "monitor" || r.Status != lrmcore.Done {
		return
	}
	if unit := cmp.Or(d.Of(op), d.scriptUnit(op)); unit != "" && d.hasSystemd() && (r.RC == lrmcore.OK || r.RC == lrmcore.NotRunning) {
		short, cancel := context.WithTimeout(ctx, op.Timeout/4) // an answer must not fail because systemd hangs now
		defer cancel()
		err := d.withSystemd(short, func(b *bus) error { return d.judgeUnit(short, b, r, unit) })
		if err != nil && !errors.Is(err, proc.ErrNotFound) {
			d.Logger.Warn(fmt.Sprintf("what systemd runs for %s is not known: %v", op.Resource, err))
		}
	}
	// The node holds what its monitors find, but not what a check beside the cluster does.
	if op.Name == "monitor" && d.Closed != nil && (r.RC == lrmcore.OK || r.RC == lrmcore.NotRunning && d.recorded(op) == nil) {
		if err := d.SetPermit(op, r.RC == lrmcore.OK); err != nil {
			d.Logger.Warn(fmt.Sprintf("systemd would skip a restart of %s: %v", op.Resource, err))
		}
	}
}

func (d *Driver) judgeUnit(ctx context.Context, b *bus, r *lrmcore.Result, name string) error {
	op := &r.Op
	unit, err := b.realName(ctx, name)
	if err != nil {
		return err
	}
	s, err := b.status(ctx, unit)
	if err != nil || r.RC == lrmcore.OK && s.stopped() && op.Unit == "" { // systemd also knows a unit for a script that bypasses it
		return err
	}
	t, err := d.ties(ctx, b, op, unit)
	if err != nil {
		return err
	}
	known := d.recorded(op)
	first := op.Name == "start" || known == nil || known.Unit == ""
	if r.RC == lrmcore.OK {
		op.Unit = unit
		err = d.judgeDaemon(ctx, b, r, unit, !first && !slices.Contains(known.Wrappers, unit))
	}
	if err == nil && !op.Shared {
		err = d.judgeByParts(ctx, b, r, unit, t.parts)
	}
	if r.RC != lrmcore.NotRunning {
		op.Unit = unit
	}
	if err != nil || r.RC != lrmcore.OK {
		return err
	}
	for _, other := range t.resources {
		if drop := d.readDropIn(other); len(drop.permits) > 0 {
			op.PullsIn = lrmcore.Added(op.PullsIn, drop.resource)
		}
	}
	slices.Sort(op.PullsIn)
	units, err := d.unitsOf(ctx, b, op)
	if err != nil {
		return err
	}
	return b.noteUnits(ctx, op, units, first)
}

// recorded returns what the journal has of an operation's resource, or nil.
func (d *Driver) recorded(op *lrmcore.Op) *lrmcore.Op {
	active := d.Journal.ActiveOps()
	if i := slices.IndexFunc(active, func(other *lrmcore.Op) bool { return other.Resource == op.Resource }); i >= 0 {
		return active[i]
	}
	return nil
}

var statusAction = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\bstatus["']?\s*[)|]`) })

// judgeDaemon looks at a forking service that systemd calls active whatever becomes of its processes. It is right
// to have none for an init script that sets up a firewall, so the script is asked where it can tell.
func (d *Driver) judgeDaemon(ctx context.Context, b *bus, r *lrmcore.Result, unit string, hadProcesses bool) error {
	service, err := b.service(ctx, unit, "Type", "RemainAfterExit")
	if service.text("Type") != "forking" || !service.is("RemainAfterExit") {
		return err
	}
	look := func() (properties, error) {
		return b.properties(ctx, unit, systemdUnit, "SourcePath", "ActiveState", "SubState", "ActiveEnterTimestampMonotonic")
	}
	before, err := look()
	if err != nil {
		return err
	}
	empty, script := before.text("SubState") == "exited", before.text("SourcePath")
	dead := empty && hadProcesses
	if source, _ := os.ReadFile(script); filepath.Base(filepath.Dir(script)) == "init.d" && statusAction().Match(source) {
		// The distribution's library would pass the question back to systemd.
		rc, _, err := proc.Program{File: script, Args: []string{"status"}, Env: append(d.Scripts.Environ(&r.Op), "SYSTEMCTL_SKIP_REDIRECT=1")}.Run(ctx)
		if err != nil {
			return err
		}
		// Beside processes, only a status that has been right about this run is believed.
		run := before["ActiveEnterTimestampMonotonic"].Value()
		if rc == 0 {
			d.config.statusWorks.Store(unit, run)
		}
		worked, _ := d.config.statusWorks.Load(unit)
		dead = rc != 0 && dead || 1 <= rc && rc <= 3 && (empty || worked == run)
	}
	if !dead {
		return nil
	}
	if after, err := look(); err != nil || !reflect.DeepEqual(before, after) { // somebody is restarting it
		return err
	}
	if r.RC, r.ExitReason = lrmcore.NotRunning, fmt.Sprintf("the daemon of %s has ended; see journalctl -u %[1]s", unit); r.Op.Name == "start" {
		r.RC = lrmcore.ErrGeneric
	}
	return nil
}

// judgeByParts looks beyond the state of a resource's unit. That of an umbrella, a target or a RemainAfterExit= service, says
// little: Debian's postgresql stays active when its instance has crashed, and inactive when pg_ctlcluster starts that.
func (d *Driver) judgeByParts(ctx context.Context, b *bus, r *lrmcore.Result, unit string, parts []string) error {
	op := &r.Op
	service, err := b.service(ctx, unit, "RemainAfterExit")
	if err != nil {
		return err
	}
	umbrella := path.Ext(unit) == ".target" || service.is("RemainAfterExit")
	var live, failed, mounted string
	complete := true
	for _, part := range parts {
		s, err := b.status(ctx, part)
		switch {
		case err != nil:
			return err
		case len(d.readDropIn(part).permits) > 1 && r.RC != lrmcore.OK: // it may be running for another resource
		case IsMount(part) && !s.stopped():
			mounted = part
		case !umbrella || !isService(part) && path.Ext(part) != ".socket":
		case !s.stopped():
			live, complete = part, complete && s.running()
		case s.active == "failed":
			failed, complete = part, false
		default:
			complete = false
		}
	}
	switch missed := op.Name == "monitor" && r.RC == lrmcore.NotRunning; {
	case missed && live != "":
		if r.RC, r.ExitReason = lrmcore.OK, fmt.Sprintf("unit %s is inactive, but its part %s runs", unit, live); !complete && !lrmcore.IsProbe(op) {
			r.RC = lrmcore.ErrGeneric
		}
	case missed && mounted != "" && lrmcore.IsProbe(op):
		r.RC, r.ExitReason = lrmcore.ErrGeneric, fmt.Sprintf("unit %s is inactive, but its disk %s is mounted", unit, mounted)
	case r.RC == lrmcore.OK && !lrmcore.IsProbe(op) && live == "" && failed != "": // one failure among running parts is not worth their restart
		r.RC, r.ExitReason = lrmcore.ErrGeneric, fmt.Sprintf("unit %s is active, but its part %s has failed and no other runs", unit, failed)
	}
	return nil
}

// monitorUnit asks systemd whether a unit runs.
func (d *Driver) monitorUnit(ctx context.Context, b *bus, op *lrmcore.Op, unit string) (rc int, reason string, err error) {
	s, err := b.state(ctx, unit)
	for ; err == nil && !s.running() && !s.stopped(); s, err = b.state(ctx, unit) {
		// The next try of a unit that keeps failing could succeed beside the copy on another node.
		if strings.HasPrefix(s.sub, "auto-restart") && lrmcore.IsProbe(op) && op.TransitionKey != "" && !op.Unmanaged {
			_ = b.call(ctx, "StopUnit", unit, "replace") // it is tried again
		}
		time.Sleep(proc.SettlePause / 2) // the default RestartSec= is one SettlePause
	}
	if err != nil || s.running() {
		return lrmcore.OK, "", err
	}
	switch found, err := b.processes(ctx, unit); {
	case err != nil:
		return 0, "", err
	case len(found) > 0 && !op.KeepsProcesses():
		return lrmcore.ErrGeneric, fmt.Sprintf("unit %s is %s, but these processes of it still run: %s", unit, s.active, proc.Describe(found, op.Hide)), nil
	case s.active == "failed":
		return lrmcore.NotRunning, b.whyDown(ctx, op, unit, "has failed"), nil
	}
	return lrmcore.NotRunning, "", nil
}
