package unit

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/lrm/proc"
)

// Watch has the monitor of a unit run as soon as systemd says that the unit has ended.
// The monitor alone judges, so a signal that is lost only leaves the crash to its interval.
func (d *Driver) Watch(ctx context.Context, monitorNow func(match func(unit string) bool)) {
	for {
		err := d.withSystemd(ctx, func(b *bus) error { return d.followSignals(ctx, b, monitorNow) })
		d.Logger.Debug(fmt.Sprintf("not following the signals of systemd: %v", err))
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
	}
}

func (d *Driver) followSignals(ctx context.Context, b *bus, monitorNow func(match func(unit string) bool)) error {
	signals := make(chan *dbus.Signal, 64)
	b.conn.Signal(signals)
	if err := b.subscribe(ctx, dbus.WithMatchMember("PropertiesChanged"), dbus.WithMatchSender(systemdName), dbus.WithMatchArg(0, systemdUnit)); err != nil {
		return err
	}
	if err := b.subscribe(ctx, dbus.WithMatchMember("Reloading"), dbus.WithMatchSender(systemdName)); err != nil {
		return err
	}
	monitorNow(func(string) bool { return true }) // for what has ended while nobody listened
	for s := range signals {
		if s.Name == systemdManager+".Reloading" && slices.Contains(s.Body, any(false)) && d.config.list.Load() != nil {
			d.refreshDropIns(proc.SettlePause) // a package may have brought a unit or a part of one
		}
		unit, failed := endedUnit(s)
		if unit == "" {
			continue
		}
		// An umbrella stays active when its part crashes. Only a failed unit is still loaded:
		// a question about another would load it again, and cause further signals.
		var wholes []string
		if failed {
			wholes, _ = b.related(ctx, unit, "PartOf", "StopPropagatedFrom")
			b.objects.Delete(unit)
		}
		monitorNow(func(u string) bool { return u == unit || slices.Contains(wholes, u) })
	}
	return errors.New("the connection was closed")
}

// endedUnit returns the unit of which a signal says that it has ended or has lost its processes, or "".
// One with a job has not: somebody is restarting it, as the upgrade of a package does.
func endedUnit(s *dbus.Signal) (unit string, failed bool) {
	var iface string
	var changed properties
	if path.Dir(string(s.Path)) != string(systemdPath)+"/unit" || dbus.Store(s.Body, &iface, (*map[string]dbus.Variant)(&changed), new([]string)) != nil || iface != systemdUnit {
		return "", false
	}
	var job struct {
		ID   uint32
		Path dbus.ObjectPath
	}
	active := changed.text("ActiveState")
	if v, ok := changed["Job"]; !(unitState{active: active}).stopped() && changed.text("SubState") != "exited" || ok && v.Store(&job) == nil && job.ID != 0 {
		return "", false
	}
	// Object paths escape bytes as URLs do, but with an underscore.
	unit, _ = url.PathUnescape(strings.ReplaceAll(path.Base(string(s.Path)), "_", "%"))
	return unit, active == "failed"
}
