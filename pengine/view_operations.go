package pengine

import (
	"slices"
	"strings"
)

// MonitoredRoles returns the role of each enabled recurring monitor, "" if it names none.
func (r Resource) MonitoredRoles() (roles []string) {
	for _, op := range r.r.opsXML {
		if enabled, known := parseBool(op.Get("enabled")); op.Get("name") == tMonitor && (enabled || !known) && parseInterval(op) > 0 {
			roles = append(roles, op.Get("role"))
		}
	}
	return roles
}

// FencesOnFailure reports whether on-fail=fence is set for an operation other than stop.
func (r Resource) FencesOnFailure() bool {
	keys := []opKey{{tStart, 0}}
	for _, op := range r.r.opsXML {
		if name := op.Get("name"); name != tStop {
			keys = append(keys, opKey{name, parseInterval(op)})
		}
	}
	return slices.ContainsFunc(keys, func(k opKey) bool { return r.s.operation(r.r, k.task, k.interval).meta["on-fail"] == "fence" })
}

// StopSparesNode reports whether on-fail forbids fencing after a failed stop.
func (r Resource) StopSparesNode() bool {
	return slices.Contains([]string{"block", "ignore"}, strings.ToLower(r.s.operation(r.r, tStop, 0).meta["on-fail"]))
}

// ToleratesFailure reports whether a primitive has recurring monitors for a role, and each of them
// is disabled or has an on-fail that leaves it running.
func (r Resource) ToleratesFailure(promoted bool) (found bool) {
	for _, op := range r.r.opsXML {
		interval := parseInterval(op)
		role := parseRole(op.Get("role"))
		if op.Get("name") != tMonitor || interval <= 0 || role == roleStopped || (role == rolePromoted) != promoted {
			continue
		}
		onFail := r.s.operation(r.r, tMonitor, interval).onFail
		if onFail != failIgnore && onFail != failBlock && r.s.findOp(r.r, tMonitor, interval, false) != nil {
			return false
		}
		found = true
	}
	return found
}
