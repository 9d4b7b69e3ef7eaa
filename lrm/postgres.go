package lrm

import (
	"cmp"
	"slices"

	"github.com/quorate/quorate/agents"
)

// backendsOf returns the PostgreSQL processes in the data directory of a pgsql resource. When their
// postmaster has died, nothing else may lead to them: they overwrite their environment, and the
// agent's su resets their limits and can move them to another cgroup.
func backendsOf(op *Op) (found []procStat) {
	if op.Class != "ocf" || op.Type != "pgsql" {
		return nil
	}
	for _, pid := range agents.PostgresProcesses(cmp.Or(op.Params["pgdata"], "/var/lib/pgsql/data")) {
		if p, err := readStat(pid); err == nil && p.state != "Z" {
			found = append(found, p)
		}
	}
	return found
}

// leftBy returns the processes that the stop of a resource has left. Unlike force, it may wait for storage.
func (l *LRM) leftBy(op *Op) []procStat {
	found := l.processesOf(op.Resource)
	return slices.Concat(found, without(backendsOf(op), found))
}
