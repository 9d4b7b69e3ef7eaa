package lrmcore

import (
	"cmp"
	"sort"
	"strings"
)

// activeSet is what this node believes, or must fear, to be active here. It
// depends on no history: a cleanup forgets results, not the need to stop.
type activeSet struct {
	clock int
	m     map[string]*activeResource
}

// activeResource is one such resource.
type activeResource struct {
	// op tells the agent and its parameters.
	op Op
	// began and ended are logical times of the operation that made it active;
	// ended is 0 while that is under way.
	began, ended int
	// promoted tells that it is, or may be, in the promoted role.
	promoted bool
	// doubtful tells that a start, a stop or a probe has failed since it was last
	// known to run: its parameters may be at fault.
	doubtful bool
	// missing tells that a monitor has not found it, which proves no release.
	missing bool
	// confirmed tells that an administrator has cleaned up its failed stop.
	confirmed bool
	// cleaned tells that an administrator has asked for the next probe. A new daemon probes too,
	// and nobody answers for that.
	cleaned bool
}

func newActiveSet() *activeSet { return &activeSet{m: map[string]*activeResource{}} }

// begin notes that an operation is about to be executed. It reports whether the
// resource became active by that.
func (s *activeSet) begin(op *Op) bool {
	if !Activates(op.Name) {
		return false
	}
	s.clock++
	if a := s.m[op.Resource]; a != nil {
		// A migrate_from may fail or be killed while the guest is still on its way.
		incoming := op.Name == Incoming || op.Name == "migrate_from" && a.op.Incoming
		a.op.Params, a.op.NeverRan, a.op.Incoming, a.confirmed = op.Params, false, incoming, false
		a.promoted, a.op.Migrated = a.promoted || op.Name == "promote", false
		return false
	}
	s.m[op.Resource] = &activeResource{op: *op, began: s.clock, promoted: op.Name == "promote"}
	s.m[op.Resource].op.Incoming = op.Name == Incoming
	return true
}

// asStarted gives a stop the parameters with which the resource was made
// active: those it comes with may be newer, and would stop something else. So does
// a probe of what runs: it would not find the old address, and with the digests of
// parameters that the resource does not have nobody would reload or restart it.
func (s *activeSet) asStarted(op *Op) {
	a := s.m[op.Resource]
	// The probe of a removed resource comes without parameters.
	if a == nil || a.op.Params == nil || op.Name != "stop" && (!IsProbe(op) || a.doubtful && op.Params != nil || !SameAgent(&a.op, op)) {
		return
	}
	op.Inherit(&a.op)
}

// Inherit takes over the parameters of the resource from an earlier operation.
func (op *Op) Inherit(started *Op) {
	params := map[string]string{}
	for k, v := range started.Params {
		if !OfOperation(k) {
			params[k] = v
		}
	}
	for k, v := range op.Params {
		// What was put into a clone while it ran did not run as a clone.
		if OfOperation(k) && (k != "CRM_meta_clone" || op.Name != "stop" || started.Params[k] != "") {
			params[k] = v
		}
	}
	// The command for a removed or changed instance no longer says which one it was.
	unique := started.Params["CRM_meta_globally_unique"] == "true"
	for _, name := range cloneAttributes {
		k := "CRM_meta_" + name
		identifies := name == "globally_unique" || unique && name == "clone"
		if v := started.Params[k]; v != "" && !IsProbe(op) && (params[k] == "" || identifies) {
			params[k] = v
		}
	}
	op.Params = params
}

var cloneAttributes = []string{"clone", "globally_unique", "clone_max", "clone_node_max", "promoted_max", "promoted_node_max", "master_max", "master_node_max", "notify"}

// OfOperation tells parameters that belong to an operation, not to the resource.
func OfOperation(name string) bool {
	return strings.HasPrefix(name, "CRM_meta_") && name != PreferBuiltin || name == CheckLevel
}

// end takes a result in; it reports whether the set changed.
func (s *activeSet) end(r *Result) bool {
	s.clock++
	name, a := r.Op.Resource, s.m[r.Op.Resource]
	known := r.Status == Done
	fine := known && Running(r.RC)
	// A script without "status" is known to run by its start, which a probe that hangs does not refute.
	unanswered := r.Op.Class == "heartbeat" && IsProbe(&r.Op) && r.Status == TimedOut
	if a != nil && r.Status != Cancelled && !unanswered && (fine || r.Op.Interval == 0) {
		a.doubtful = !fine
	}
	if a != nil && known && IsProbe(&r.Op) && (fine || r.Op.CleanedUp != nil || !r.Op.Unmanaged) { // else it began before the cleanup
		a.cleaned = false
	}
	switch {
	case r.Op.HandBack && (a == nil || fine && r.Op.Unmanaged):
		delete(s.m, name)
		return a != nil
	case a != nil && fine && IsProbe(&r.Op) && !SameAgent(&a.op, &r.Op):
		// The cluster takes this for the service from now on, and the former agent might not stop it.
		s.m[name] = &activeResource{op: r.Op, began: a.began, ended: s.clock, promoted: promoted(r.RC)}
		s.m[name].op.RoleLost = a.op.RoleLost
		return true
	}
	changed := a != nil && fine && a.seenRunning(&r.Op)
	switch {
	case r.Op.Name == "stop" && r.Succeeded(): // see Core.judge
		delete(s.m, name)
		return a != nil
	case a != nil && known && r.Op.Name == "monitor" && r.RC == NotRunning:
		a.missing, a.doubtful = true, true
	case r.Op.Name == "monitor" && a == nil && !Absent(r):
		s.m[name] = &activeResource{op: r.Op, began: s.clock, ended: s.clock, promoted: promoted(r.RC) || !fine, doubtful: !fine}
		return true
	case a != nil && known && r.Op.Name == "demote" && r.RC == OK,
		a != nil && known && r.Op.Name == "monitor" && Running(r.RC) && promoted(r.RC) != a.promoted && (!a.promoted || r.Op.Interval == 0):
		a.promoted = r.Op.Name == "monitor" && promoted(r.RC)
		return true
	case a != nil && strings.HasPrefix(r.Op.Name, "reload") && known && r.RC == OK:
		a.op.Params = r.Op.Params // a stop must let go of what it is now
		return true
	case a != nil && r.Op.Name == "migrate_to" && r.Succeeded():
		a.op.Migrated = true
		return true
	case a != nil && a.ended == 0:
		a.ended = s.clock
	}
	return changed
}

// seenRunning takes an operation that has succeeded, or found the resource running. It reports
// whether the journal has to change.
func (a *activeResource) seenRunning(op *Op) bool {
	if op.Name != "start" && op.Name != "migrate_from" && op.Name != "monitor" {
		return false
	}
	was := a.op
	a.missing, a.confirmed, a.op.StopKilled, a.op.StopLost, a.op.Incoming = false, false, false, false, false
	a.op.Migrated, a.op.StopFailed = false, a.op.StopFailed && op.Name == "monitor"
	more := a.op.addOutside(op)
	a.op.Unreachable = a.op.Unreachable || op.Unreachable
	if op.Interval == 0 {
		a.op.WrapperFailed = false
		a.op.Unit, a.op.Unreachable = cmp.Or(op.Unit, a.op.Unit), op.Unreachable
		a.op.Device = cmp.Or(a.op.Device, op.Device)
		a.op.KeepProcesses = cmp.Or(op.KeepProcesses, a.op.KeepProcesses)
		a.op.Mount = cmp.Or(op.Mount, a.op.Mount)
	}
	return a.op.AddDevices(op.Devices) || more || was.WrapperFailed != a.op.WrapperFailed ||
		was.KeepProcesses != a.op.KeepProcesses || was.Device != a.op.Device || was.Mount != a.op.Mount || was.StopKilled || was.StopLost || was.StopFailed != a.op.StopFailed || was.Incoming || was.Migrated || was.Unit != a.op.Unit || was.Unreachable != a.op.Unreachable
}

// Running tells return codes of a monitor that mean active in some way.
func Running(rc int) bool {
	switch rc {
	case OK, RunningPromoted, FailedPromoted, Degraded, DegradedPromoted:
		return true
	}
	return false
}

// Absent tells that a monitor has failed for a reason that lies in the agent or its
// parameters, so that nothing speaks for a resource which nobody started here. All
// else that fails, an error or a timeout, leaves open whether it is active, as for
// the policy engine.
func Absent(r *Result) bool {
	switch r.RC {
	case ErrArgs, ErrUnimplemented, ErrInstalled, ErrConfigured, NotRunning:
		return true
	}
	return r.Status == Cancelled
}

// names returns the resources in the order in which they became active.
func (s *activeSet) names() []string {
	out := make([]string, 0, len(s.m))
	for n := range s.m {
		out = append(out, n)
	}
	sort.Slice(out, func(i, j int) bool {
		a, b := s.m[out[i]], s.m[out[j]]
		if a.began != b.began {
			return a.began < b.began
		}
		return out[i] < out[j]
	})
	return out
}

// promoted tells return codes of a monitor that mean the promoted role.
func promoted(rc int) bool {
	return rc == RunningPromoted || rc == FailedPromoted || rc == DegradedPromoted
}
