package lrm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/godbus/dbus/v5"
)

// stopUnit stops a unit, and succeeds only when its processes and its parts are gone.
func (l *LRM) stopUnit(ctx context.Context, b *bus, r Result, unit string) (Result, error) {
	for _, wrapper := range r.Op.Wrappers { // under CollectMode=, systemd would forget its failure at once
		b.manager.CallWithContext(ctx, systemdManager+".RefUnit", 0, wrapper)
	}
	siblings, _ := b.siblingSockets(ctx, unit) // an error comes again with the parts
	for _, socket := range siblings {
		b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, socket, "replace")
	}
	// While quorate.service is stopping, the drop-in orders this job after the end of the
	// daemon, which waits for this job. It is queued first all the same, so that it loses
	// no time and no Restart= applies; systemdJob joins it and reports any error.
	if len(r.Op.Wrappers) == 0 { // the daemon-reload below would erase how their stop commands ended
		b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "replace")
	}
	warn := func(err error) {
		if err != nil {
			l.cfg.Logger.Warn(fmt.Sprintf("%s keeps the cluster's settings: %v", unit, err))
		}
	}
	// A reload holds up the stops of other units too, so it does not matter whose deadline it is.
	hurried := l.deadlineRuns.Load() && !slices.ContainsFunc(clusterUnits, func(own string) bool { return b.hasJob(ctx, own) })
	if !isMountUnit(unit) || !l.isTaken(unit) { // an earlier version has put the drop-in under the alias
		warn(errors.Join(l.returnUnit(ctx, b, unit, hurried), l.returnUnit(ctx, b, unitName(r.Op.Type), hurried)))
	} else if !hurried { // the job may still be waiting for other units
		warn(l.setDropIn(ctx, b, unit, noLazyUnmount))
	}
	r, err := l.systemdJob(ctx, b, r, "StopUnit", unit, "inactive")
	if err == nil && r.RC != OK && l.stopTriggers(ctx, b, &r.Op, unit) {
		r.ExitReason = ""
		r, err = l.systemdJob(ctx, b, r, "StopUnit", unit, "inactive")
	}
	if err == nil && r.RC != OK && isMountUnit(unit) {
		r, err = l.stopBusyMount(ctx, b, r, unit)
	}
	if err != nil || r.RC != OK {
		return r, err
	}
	if isMountUnit(unit) {
		warn(l.returnUnit(ctx, b, unit, l.deadlineRuns.Load()))
	}
	units, err := b.withParts(ctx, unit)
	for i := 0; err == nil && i < len(units); i++ {
		var triggered []string
		triggered, err = b.triggeredBy(ctx, units[i])
		for _, job := range triggered { // if that is refused, the wait below fails
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, job, "replace")
		}
	}
	for i := 1; err == nil && i < len(units); i++ {
		if b.waitsForCluster(ctx, units[i]) {
			b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, units[i], "ignore-dependencies")
		}
	}
	var sessions []string
	if err == nil {
		sessions, err = l.sessionsOf(ctx, b, &r.Op)
	}
	if err == nil {
		err = b.endSessions(ctx, sessions)
	}
	if err == nil {
		err = l.awaitParts(ctx, b, &r.Op, unit)
	}
	if err == nil {
		err = l.stopContainers(ctx, b, &r.Op, unit)
	}
	if err == nil {
		var left string
		if left, err = b.unstoppedWrapper(ctx, &r.Op); left != "" {
			r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, left
		}
	}
	return r, err
}

// stopBusyMount ends the users of a mount unit, as a Filesystem does, and gives those that it
// cannot end most of the stop's time, so that a shell or a short job costs no fencing.
func (l *LRM) stopBusyMount(ctx context.Context, b *bus, r Result, unit string) (Result, error) {
	only := &Op{Resource: r.Op.Resource} // other mounts of the device get their grace afterwards
	r.ExitReason = ""
	for end := mostOf(ctx); ; time.Sleep(settlePause) {
		attempt(ctx, func() error { l.unmountUnit(ctx, b, only, unit); return nil })
		last, err := l.systemdJob(ctx, b, r, "StopUnit", unit, "inactive")
		if err != nil || last.RC == OK || time.Now().After(end) {
			return last, err
		}
	}
}

// clusterUnits are the names under which systemd runs the daemon.
var clusterUnits = []string{"quorate.service", "heartbeat.service"}

// waitsForCluster reports whether the host's own settings order the stop of a unit after that of
// the daemon, which is under way. At shutdown that also holds through other units with a job: a socket
// waits for sockets.target, and that for all ordinary services.
func (b *bus) waitsForCluster(ctx context.Context, unit string) bool {
	leaving := slices.DeleteFunc(slices.Clone(clusterUnits), func(name string) bool {
		s, err := b.state(ctx, name)
		return err != nil || s.active != "deactivating"
	})
	seen := map[string]bool{unit: true}
	for queue := []string{unit}; len(leaving) > 0 && len(queue) > 0; queue = queue[1:] {
		later, _ := b.related(ctx, queue[0], "Before") // the stop itself reports a bus that fails
		if slices.ContainsFunc(later, func(other string) bool { return slices.Contains(leaving, other) }) {
			return true
		}
		for _, other := range later {
			if !seen[other] && b.hasJob(ctx, other) {
				queue = append(queue, other)
			}
			seen[other] = true
		}
	}
	return false
}

// serviceState holds properties of a service unit.
type serviceState struct {
	restart, killMode, result string
	sendsKill                 bool
}

func (b *bus) service(ctx context.Context, unit string) (s serviceState, err error) {
	all, err := b.properties(ctx, unit, systemdName+".Service", "Restart", "KillMode", "Result", "SendSIGKILL")
	for name, to := range map[string]*string{"Restart": &s.restart, "KillMode": &s.killMode, "Result": &s.result} {
		*to, _ = all[name].Value().(string)
	}
	s.sendsKill, _ = all["SendSIGKILL"].Value().(bool)
	return s, err
}

// survivors describes the processes that a service should have ended and did not, or
// returns "". systemd calls a service failed when it gives up on them (systemd.kill(5)).
func (b *bus) survivors(ctx context.Context, unit string) (string, error) {
	if !strings.HasSuffix(unit, ".service") {
		return "", nil
	}
	list, err := b.processes(ctx, unit)
	if e, ok := errors.AsType[dbus.Error](err); ok && e.Name == unknownMethod {
		return "", nil
	} else if err != nil || len(list) == 0 {
		return "", err
	}
	s, err := b.service(ctx, unit)
	if err != nil {
		return "", err
	}
	// These modes leave processes behind on purpose, as sshd does its sessions.
	if timedOut := s.result == "timeout"; s.killMode == "process" && (!timedOut || s.sendsKill) || s.killMode == "none" && !timedOut {
		return "", nil
	}
	return fmt.Sprintf(", but %d of its processes still run (pid %d)", len(list), list[0]), nil
}
