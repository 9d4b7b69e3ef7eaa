package lrm

import (
	"maps"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// alsoStopped returns [Result.AlsoStopped] for the result of a stop.
func (l *LRM) alsoStopped(r *lrmcore.Result) (resources []string) {
	if lrmcore.IsMount(&r.Op) {
		return l.mounts.UnmountedWith(&r.Op)
	}
	if !r.Succeeded() {
		return nil
	}
	for _, other := range l.journal.ActiveOps() {
		if mistakenFor(other, &r.Op) {
			resources = append(resources, other.Resource)
		}
	}
	return resources
}

// mistakenFor reports whether the probe that has found one resource has probably seen another,
// which was renamed or still had the parameters that the first has now.
func mistakenFor(found, stopped *lrmcore.Op) bool {
	if !lrmcore.IsProbe(found) || cib.BaseID(found.Resource) == cib.BaseID(stopped.Resource) {
		return false
	}
	if address := servedAddress(stopped); address.IsValid() {
		return servedAddress(found) == address
	}
	if !lrmcore.SameAgent(found, stopped) || stopped.Class == "stonith" {
		return false
	}
	// OCF agents without parameters, such as Dummy, often tell their resources apart by name.
	params := ownParams(stopped)
	return maps.Equal(ownParams(found), params) && (len(params) > 0 || stopped.Class != "ocf")
}

// ownParams returns the parameters of the resource among those of an operation.
func ownParams(op *lrmcore.Op) map[string]string {
	params := maps.Clone(op.Params)
	maps.DeleteFunc(params, func(name, _ string) bool { return lrmcore.OfOperation(name) })
	return params
}
