package lrm

import (
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
)

// watchSystemd starts [LRM.watchUnits] once. It belongs to the goroutine that owns the state.
func (l *LRM) watchSystemd() {
	if !l.watching {
		l.watching = true
		go l.watchUnits()
	}
}

// watchUnits has the monitor of a unit run as soon as systemd says that the unit has ended.
// The monitor alone judges, so a signal that is lost only leaves the crash to its interval.
func (l *LRM) watchUnits() {
	for {
		err := l.withSystemd(l.open, l.followSignals)
		l.cfg.Logger.Debug(fmt.Sprintf("not following the signals of systemd: %v", err))
		select {
		case <-l.open.Done():
			return
		case <-time.After(time.Second):
		}
	}
}

func (l *LRM) followSignals(b *bus) error {
	signals := make(chan *dbus.Signal, 64)
	b.conn.Signal(signals)
	if err := b.subscribe(l.open, dbus.WithMatchMember("PropertiesChanged"), dbus.WithMatchSender(systemdName), dbus.WithMatchArg(0, systemdUnit)); err != nil {
		return err
	}
	if err := b.subscribe(l.open, dbus.WithMatchMember("Reloading"), dbus.WithMatchSender(systemdName)); err != nil {
		return err
	}
	l.monitorNow(func(string) bool { return true }) // for what has ended while nobody listened
	for s := range signals {
		if s.Name == systemdManager+".Reloading" && slices.Contains(s.Body, any(false)) && l.units.list.Load() != nil {
			l.refreshDropIns(settlePause) // a package may have brought a unit or a part of one
		}
		unit, failed := endedUnit(s)
		if unit == "" {
			continue
		}
		// An umbrella stays active when its part crashes. Only a failed unit is still loaded:
		// a question about another would load it again, and cause further signals.
		var wholes []string
		if failed {
			wholes, _ = b.related(l.open, unit, "PartOf", "StopPropagatedFrom")
			b.objects.Delete(unit)
		}
		l.monitorNow(func(u string) bool { return u == unit || slices.Contains(wholes, u) })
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

// monitorNow brings the recurring monitors of some units forward.
func (l *LRM) monitorNow(match func(unit string) bool) {
	l.post(func() {
		l.core.BringForward(time.Now(), func(op *Op) bool { unit := l.unitOf(op); return unit != "" && match(unit) })
	})
}
