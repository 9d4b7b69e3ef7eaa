package script

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// TakeOver deals with the cgroups and scripts that an earlier daemon left, and tells a core that has
// inherited its resources what follows for them. It follows stops that still run until quit is closed.
func (d *Driver) TakeOver(old journal.State, c *lrmcore.Core, quit <-chan struct{}) {
	if old.Cgroups() == "" || old.Cgroups() != d.Journal.Cgroups() {
		d.adoptCgroups(old)
		c.MarkUnreachable(func(op *lrmcore.Op) bool { return d.IsService(op) && d.OutOfReach(op) })
	}
	for _, line := range old.InFlight() {
		if line.Op != nil {
			d.takeOverScript(d.withProcess(line), c, quit)
		}
	}
	for _, resource := range d.Journal.Cgroups().Children() {
		d.endChecks(resource)
		if !d.HasOrphan(resource.Name()) {
			closeStops(resource)
		}
	}
}

// adoptCgroups moves the processes of resources into the cgroups of this executor. The earlier one may have run
// elsewhere, as in a login session, or it was of version 0.3.0, which had groups quorate-lrm-PID/NUMBER-TAG.
func (d *Driver) adoptCgroups(old journal.State) {
	move := func(resource string, from cgroup.Group, name string) {
		if err := from.MoveTo(d.CgroupOf(resource).Child(name)); err != nil {
			d.Logger.Warn(fmt.Sprintf("force may miss processes of %s until it is restarted: %v", resource, err))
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
		tag := ServiceTag(d.RunDir, left.Op.Resource)
		resources[tag] = left.Op.Resource
		for _, session := range proc.SessionsWith(d.formerMarks(tag)...) {
			move(left.Op.Resource, session, leftGroup)
		}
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

// formerMarks returns how version 0.3.0 knew the processes of a resource: by their environment, by a resource
// limit for servers that overwrite that, and after "su -" by the scheduler's name for their session.
func (d *Driver) formerMarks(tag string) []proc.Mark {
	number, _ := strconv.ParseUint(tag, 16, 64) // ServiceTag has made it
	marks := []proc.Mark{{File: "environ", Text: "QUORATE_SERVICE=" + tag + "\x00"}, {File: "limits", Text: fmt.Sprintf(" %d ", number>>2|1<<62)}}
	record, _ := os.Readlink(filepath.Join(d.RunDir, ".session-"+tag)) // most have none
	if groups, thisBoot := strings.CutPrefix(record, procfs.BootID()); thisBoot {
		for group := range strings.FieldsSeq(groups) {
			marks = append(marks, proc.Mark{File: "autogroup", Text: group + " "})
		}
	}
	return marks
}

// withProcess adds to a line of the journal the script that it lacks: a script runs a moment before the journal has its process.
func (d *Driver) withProcess(line journal.Line) journal.Line {
	if line.Group != 0 {
		return line
	}
	for _, p := range proc.ProcessesIn(d.CgroupOf(line.Op.Resource).Child(cgroup.OperationName(line.Op.Name, line.Begin))) {
		if session, _ := unix.Getsid(p.PID); p.PGID == p.PID && session != p.PID { // a daemon leads a session too
			line.Group, line.Started = p.PID, p.StartTime
			break
		}
	}
	return line
}

// takeOverScript waits for a stop that was in flight, and kills any other operation: nobody would learn its result.
func (d *Driver) takeOverScript(line journal.Line, c *lrmcore.Core, quit <-chan struct{}) {
	op := line.Op
	leader, err := procfs.ReadStat(line.Group)
	switch alive := err == nil && leader.StartTime == line.Started; {
	case op.Name == "stop":
		c.LoseStop(op.Resource, d.StopsKilled && (!alive || leader.State == "Z"))
		if alive {
			d.adoptStop(line, leader, quit)
		}
	case alive:
		d.Logger.Warn(fmt.Sprintf("%s of %s was in flight when an earlier daemon ended: killed %s", op.Name, op.Resource, proc.TerminateAll(line.Group, "", op.Hide)))
	case line.Group != 0 && unix.Kill(-line.Group, unix.SIGKILL) == nil:
		d.Logger.Warn(fmt.Sprintf("%s of %s was in flight when an earlier daemon ended: killed the rest of process group %d", op.Name, op.Resource, line.Group))
	}
	if op.Name == "start" {
		d.Force(context.Background(), op) // its server may have no pid file yet
	}
}

// endChecks kills the scripts that change no state, such as monitors. One that has outlived
// its daemon has no timeout any more, and may hold a lock that the stop needs.
func (d *Driver) endChecks(resource cgroup.Group) {
	for _, g := range resource.Children() {
		if name := g.Operation(); name == "" || lrmcore.ChangesState(&lrmcore.Op{Name: name}) {
			continue
		}
		if found := proc.ProcessesIn(g); len(found) > 0 {
			proc.TerminateAll(found[0].PID, g, func(string) string { return "" })
			d.Logger.Warn(fmt.Sprintf("killed %s [%d], a check that an earlier daemon had left running", proc.Clean(found[0].Name), found[0].PID))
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
