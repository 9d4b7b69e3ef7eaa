package unit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// startWatch is how long a service must live if it does not tell systemd when it is ready.
const startWatch = time.Second

// startUnit fails if the program exits at once. That moves the resource, whereas
// a failed monitor would restart it on the same node again and again.
func (d *Driver) startUnit(ctx context.Context, b *bus, r lrmcore.Result, unit string) (lrmcore.Result, error) {
	if all, _ := b.properties(ctx, unit, systemdUnit, "NeedDaemonReload"); all.is("NeedDaemonReload") {
		if err := b.reload(ctx); err != nil {
			return r, err
		}
	}
	r, err := b.activate(ctx, r, "StartUnit", unit)
	if err != nil || r.RC != lrmcore.OK || !isService(unit) {
		return r, err
	}
	// A service whose type cannot be read is watched too.
	if service, err := b.service(ctx, unit, "Type"); err == nil && !slices.Contains([]string{"simple", "exec", "idle"}, service.text("Type")) {
		return r, nil
	}
	if err := proc.Pause(ctx, min(startWatch, r.Op.Timeout/4)); err != nil {
		return r, err
	}
	s, err := b.settled(ctx, unit)
	if err == nil && !s.running() {
		r.RC, r.ExitReason = lrmcore.ErrGeneric, b.whyDown(ctx, &r.Op, unit, "ended right after its start")
	}
	return r, err
}

// AwaitNeeded waits, for half of a start's time at most, for the resources that a unit cannot do without:
// systemd would skip them, and start it all the same. It returns why the start must not be tried, or "".
func (d *Driver) AwaitNeeded(ctx context.Context, op *lrmcore.Op) (obstacle string) {
	d.awaitDropIns(ctx, op)
	unit := cmp.Or(d.Of(op), d.scriptUnit(op))
	if op.Name != "start" || unit == "" || d.config.list.Load() == nil || !d.hasSystemd() {
		return ""
	}
	end := time.Now().Add(time.Until(proc.MostOf(ctx)) / 2)
	err := d.withSystemd(ctx, func(b *bus) error {
		unit, err := b.realName(ctx, unit)
		if err != nil {
			return err
		}
		t, err := d.ties(ctx, b, op, unit)
		if obstacle = d.sharedDisk(t.parts); obstacle != "" {
			return nil
		}
		for needed := t.needed; err == nil && len(needed) > 0; {
			var s unitState
			s, err = b.status(ctx, needed[0])
			drop := d.readDropIn(needed[0])
			switch {
			case !s.stopped() || len(drop.permits) == 0 || d.permitted(drop.permits[0], forCluster):
				needed = needed[1:]
			case time.Now().After(end):
				obstacle = fmt.Sprintf("it needs %s, whose resource %s does not run on this node; start that first: quorate resource set %s --after %[2]s --with %[2]s", needed[0], drop.resource, op.Resource)
				return err
			default:
				err = cmp.Or(err, proc.Pause(ctx, proc.SettlePause))
			}
		}
		return err
	})
	if err != nil && !errors.Is(err, proc.ErrNotFound) && !isBusError(err, invalidArgs) { // the start itself reports those
		return "what systemd would start with it is not known: " + err.Error()
	}
	return obstacle
}

// sharedDisk describes a disk among some parts that several resources could mount on different nodes, or returns "".
func (d *Driver) sharedDisk(parts []string) string {
	for _, part := range slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return !IsMount(part) }) {
		permits := d.readDropIn(part).permits
		users := slices.DeleteFunc(slices.Clone(*d.config.list.Load()), func(u lrmcore.Unit) bool { return !slices.Contains(permits, d.systemdName(&u.Op)) })
		var ids []string
		for _, u := range users {
			ids = append(ids, u.Op.Resource)
		}
		leads := func(first string) bool {
			return !slices.ContainsFunc(users, func(u lrmcore.Unit) bool { return u.Op.Resource != first && !slices.Contains(u.Follows, first) })
		}
		if len(ids) > 1 && !slices.ContainsFunc(ids, leads) {
			return fmt.Sprintf("systemd mounts %s for each of %s, which could mount it on two nodes: put them in one group", part, strings.Join(ids, ", "))
		}
	}
	return ""
}
