package lrm

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/lrm/journal"
)

// takeOver deals with what an earlier daemon left.
func (l *LRM) takeOver(old journal.State) {
	l.leftovers = old.Leftovers()
	l.inheritDevices(l.leftovers)
	for _, left := range old.Active() {
		l.core.Inherit(left)
	}
	if old.Cgroups() == "" || old.Cgroups() != l.journal.Cgroups() {
		l.adoptCgroups(old)
		l.core.MarkUnreachable(func(op *Op) bool { return l.isScriptService(op) && l.scriptOutOfReach(op) })
	}
	for _, line := range old.InFlight() {
		if line.Op != nil {
			l.takeOverScript(l.withProcess(line))
		}
	}
	for _, resource := range l.journal.Cgroups().Children() {
		l.endChecks(resource)
		if _, stopping := l.orphans[resource.Name()]; !stopping {
			closeStops(resource)
		}
	}
	for _, left := range l.leftovers {
		if left.InFlight {
			l.core.LoseRole(&left.Op)
		}
		if left.InFlight && left.Op.Name == "start" {
			l.core.LoseStop(left.Op.Resource, false)
		}
	}
}

// adoptCgroups moves the processes of resources into the cgroups of this executor. The earlier one may have run
// elsewhere, as in a login session, or it was of version 0.3.0, which had groups quorate-lrm-PID/NUMBER-TAG.
func (l *LRM) adoptCgroups(old journal.State) {
	move := func(resource string, from cgroup.Group, name string) {
		if err := from.MoveTo(l.cgroupOf(resource).Child(name)); err != nil {
			l.cfg.Logger.Warn(fmt.Sprintf("force may miss processes of %s until it is restarted: %v", resource, err))
		}
	}
	for _, resource := range old.Cgroups().Children() {
		for _, g := range resource.Children() {
			move(resource.Name(), g, g.Name())
		}
	}
	old.Cgroups().Remove()
	resources := map[string]string{}
	for _, left := range old.Active() {
		resources[l.serviceTag(left.Op.Resource)] = left.Op.Resource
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
}

// withProcess adds to a line of the journal the script that it lacks: a script runs a moment before the journal has its process.
func (l *LRM) withProcess(line journal.Line) journal.Line {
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
func (l *LRM) takeOverScript(line journal.Line) {
	op := line.Op
	leader, err := readStat(line.Group)
	switch alive := err == nil && leader.startTime == line.Started; {
	case op.Name == "stop":
		l.core.LoseStop(op.Resource, l.cfg.StopsKilled && (!alive || leader.state == "Z"))
		if alive {
			l.adoptStop(line, leader)
		}
	case alive:
		l.cfg.Logger.Warn(fmt.Sprintf("%s of %s was in flight when an earlier daemon ended: killed %s", op.Name, op.Resource, terminateAll(line.Group, "", op.Hide)))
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
		if name := g.Operation(); name == "" || core.ChangesState(&Op{Name: name}) {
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
