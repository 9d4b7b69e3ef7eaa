package lrm

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
)

// takeOver deals with what an earlier daemon left.
func (l *LRM) takeOver(old journalState) {
	l.leftovers = old.leftovers()
	l.inheritDevices(l.leftovers)
	for _, n := range old.order {
		l.core.Inherit(Leftover{Op: *old.active[n].op, Active: true, Promoted: old.active[n].promoted})
	}
	if old.cgroups == "" || old.cgroups != l.journal.cgroups {
		l.adoptCgroups(old)
	}
	for _, line := range old.flight {
		if line.Op != nil {
			l.takeOverScript(l.withProcess(line))
		}
	}
	for _, resource := range l.journal.cgroups.Children() {
		l.endChecks(resource)
		if _, stopping := l.orphans[resource.Name()]; !stopping {
			closeStops(resource)
		}
	}
	for _, left := range l.leftovers {
		if left.InFlight {
			l.core.loseRole(&left.Op)
		}
		if left.InFlight && left.Op.Name == "start" {
			l.core.loseStop(left.Op.Resource, false)
		}
	}
}

// adoptCgroups moves the processes of resources into the cgroups of this executor. The earlier one may have run
// elsewhere, as in a login session, or it was of version 0.3.0, which had groups quorate-lrm-PID/NUMBER-TAG.
func (l *LRM) adoptCgroups(old journalState) {
	move := func(resource string, from cgroup.Group, name string) {
		if err := from.MoveTo(l.cgroupOf(resource).Child(name)); err != nil {
			l.cfg.Logger.Warn(fmt.Sprintf("force may miss processes of %s until it is restarted: %v", resource, err))
		}
	}
	for _, resource := range old.cgroups.Children() {
		for _, g := range resource.Children() {
			move(resource.Name(), g, g.Name())
		}
	}
	old.cgroups.Remove()
	resources := map[string]string{}
	for _, name := range old.order {
		resources[l.serviceTag(name)] = name
	}
	for _, daemon := range cgroup.Own().Children() {
		if !strings.HasPrefix(daemon.Name(), "quorate-lrm-") {
			continue
		}
		for _, g := range daemon.Children() {
			if _, tag, _ := strings.Cut(g.Name(), "-"); resources[tag] != "" {
				move(resources[tag], g, leftGroup)
			}
		}
		daemon.Remove()
	}
	for _, name := range old.order {
		if a := l.core.active.m[name]; !a.op.Unreachable && l.isScriptService(&a.op) && l.scriptOutOfReach(&a.op) {
			a.op.Unreachable = true
			l.core.noteActive(name)
		}
	}
}

// withProcess adds to a line of the journal the script that it lacks: a script runs a moment before the journal has its process.
func (l *LRM) withProcess(line journalLine) journalLine {
	if line.Group != 0 {
		return line
	}
	for _, p := range processesIn(l.cgroupOf(line.Op.Resource).Child(cgroup.OperationName(line.Op.Name, line.Begin))) {
		if session, _ := unix.Getsid(p.pid); p.pgrp == p.pid && session != p.pid { // a daemon leads a session too
			line.Group, line.Started = p.pid, p.startTime
			break
		}
	}
	return line
}

// takeOverScript waits for a stop that was in flight, and kills any other operation: nobody would learn its result.
func (l *LRM) takeOverScript(line journalLine) {
	op := line.Op
	leader, err := readStat(line.Group)
	switch alive := err == nil && leader.startTime == line.Started; {
	case op.Name == "stop":
		l.core.loseStop(op.Resource, l.cfg.StopsKilled && (!alive || leader.state == "Z"))
		if alive {
			l.adoptStop(line, leader)
		}
	case alive:
		l.cfg.Logger.Warn(fmt.Sprintf("%s of %s was in flight when an earlier daemon ended: killed %s", op.Name, op.Resource, terminateAll(line.Group, "", op.hide)))
	case line.Group != 0 && unix.Kill(-line.Group, unix.SIGKILL) == nil:
		l.cfg.Logger.Warn(fmt.Sprintf("%s of %s was in flight when an earlier daemon ended: killed the rest of process group %d", op.Name, op.Resource, line.Group))
	}
	if op.Name == "start" {
		l.killCgroup(context.Background(), op) // its server may have no pid file yet
	}
}

// endChecks kills the scripts that change no state, such as monitors. One that has outlived
// its daemon has no timeout any more, and may hold a lock that the stop needs.
func (l *LRM) endChecks(resource cgroup.Group) {
	for _, g := range resource.Children() {
		if name := g.Operation(); name == "" || changesState(&Op{Name: name}) {
			continue
		}
		if found := processesIn(g); len(found) > 0 {
			terminateAll(found[0].pid, g, func(string) string { return "" })
			l.cfg.Logger.Warn(fmt.Sprintf("killed %s [%d], a check that an earlier daemon had left running", clean(found[0].name), found[0].pid))
		}
		g.Remove()
	}
}

// closeStops gives up the groups of a resource's ended stops, so that force no longer spares what they have left.
func closeStops(resource cgroup.Group) {
	for _, g := range resource.Children() {
		if g.Operation() == "stop" {
			_ = g.MoveTo(resource.Child(leftGroup)) // the next stop ends them wherever they are
		}
	}
}
