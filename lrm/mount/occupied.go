package mount

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// Two Filesystem resources may have one directory, to be used on different nodes. An agent that looks only
// at the directory takes the mount of one for the other, and its stop then unmounts that.

// occupant returns the other resource whose different device is mounted on or below the directory of a file system, or "".
func (d *Driver) occupant(op *lrmcore.Op) string {
	active := d.Journal.ActiveOps()
	if slices.ContainsFunc(active, func(o *lrmcore.Op) bool { return o.Resource == op.Resource && o.Mount != "" }) {
		return "" // it has been mounted here itself
	}
	for _, other := range active {
		if other.Mount != "" && directoryOf(other) == directoryOf(op) && other.Mount == agents.MountOf(op.Params) && deviceName(op) != deviceName(other) {
			return other.Resource
		}
		if op.Name != "monitor" && wouldCover(op, other) {
			return other.Resource
		}
	}
	return ""
}

// wouldCover reports whether mounting a file system would hide the mount of another resource, which could then not be unmounted.
func wouldCover(op, other *lrmcore.Op) bool {
	return mountedBelow(other, op) && agents.MountOf(op.Params) == "" && agents.MountOf(other.Params) == other.Mount
}

func mountedBelow(inner, outer *lrmcore.Op) bool {
	return inner.Mount != "" && strings.HasPrefix(directoryOf(inner), directoryOf(outer)+"/")
}

// UnmountedWith returns the other active resources whose mounts a stop has taken with it.
func (d *Driver) UnmountedWith(stop *lrmcore.Op) (resources []string) {
	if !lrmcore.IsMount(stop) {
		return nil
	}
	for _, inner := range d.Journal.ActiveOps() {
		_, stopped := d.unmounted.Load(inner.Resource)
		sameDisk := stop.Device != "" && !stopped && inner.Mount.SameFileSystem(stop.Mount)
		renamed := inner.Mount != "" && inner.Mount == stop.Mount
		if inner.Resource == stop.Resource || !sameDisk && !renamed && !mountedBelow(inner, stop) {
			continue
		}
		if dir, _ := inner.Mount.Dir(); dir == "" { // a probe also settles what is unknown
			resources = append(resources, inner.Resource)
		}
	}
	return resources
}

func directoryOf(op *lrmcore.Op) string {
	return strings.TrimRight(cmp.Or(op.Params["directory"], op.Params["2"]), "/")
}

func deviceName(op *lrmcore.Op) string { return cmp.Or(op.Params["device"], op.Params["1"]) }

// AnswerOccupied answers in place of the agent while a file system has a [Driver.occupant], and
// reports whether it has. A start waits for most of its time, because the two may be trading nodes.
func (d *Driver) AnswerOccupied(ctx context.Context, r *lrmcore.Result) bool {
	op := &r.Op
	if !lrmcore.IsMount(op) || op.Name != "start" && op.Name != "monitor" && (op.Name != "stop" || !op.NeverRan) {
		return false
	}
	other := d.occupant(op)
	for end := proc.MostOf(ctx); other != "" && op.Name == "start" && ctx.Err() == nil && time.Now().Before(end); other = d.occupant(op) {
		time.Sleep(proc.SettlePause)
	}
	if other == "" {
		return false
	}
	switch r.RC, r.Status = lrmcore.OK, lrmcore.Done; op.Name {
	case "monitor":
		r.RC = lrmcore.NotRunning
	case "start":
		r.RC, r.ExitReason = lrmcore.ErrGeneric, fmt.Sprintf("the resource %s has another device mounted on or below %s: order the outer one first, keep the two on different nodes, or choose another directory", other, directoryOf(op))
	}
	return true
}
