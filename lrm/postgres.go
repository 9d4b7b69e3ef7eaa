package lrm

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/agents"
)

// backendsOf returns the PostgreSQL processes in the data directory of a pgsql resource or the init script. When their
// postmaster has died, nothing else may lead to them: they overwrite their environment, and the
// agent's su resets their limits and can move them to another cgroup.
func backendsOf(op *Op) (found []procStat) {
	var pids []int
	switch {
	case op.Class == "ocf" && op.Type == "pgsql":
		pids = agents.PostgresProcesses(cmp.Or(op.Params["pgdata"], "/var/lib/pgsql/data"))
	case op.Type == "postgresql" && needsMark(op):
		pids = orphanedBackends("/etc/postgresql")
	}
	for _, pid := range pids {
		if p, err := readStat(pid); err == nil && p.state != "Z" {
			found = append(found, p)
		}
	}
	return found
}

// orphanedBackends returns what remains of the crashed servers that Debian's configuration directory lists.
// One that still has its postmaster may be the node's own.
func orphanedBackends(configDir string) (orphans []int) {
	files, _ := filepath.Glob(configDir + "/*/*/postgresql.conf") // the pattern is valid
	for _, file := range files {
		if data := settingIn(file, `(?m)^\s*data_directory\s*=?\s*'(/[^']+)'`); data != "" {
			if pids := agents.PostgresProcesses(data); !slices.Contains(pids, pidIn(filepath.Join(data, "postmaster.pid"))) {
				orphans = append(orphans, pids...)
			}
		}
	}
	return orphans
}

// leftBy returns the processes that the stop of a resource has left. Unlike force, it may wait for storage.
func (l *LRM) leftBy(op *Op) []procStat {
	found := l.processesOf(op.Resource)
	return slices.Concat(found, without(backendsOf(op), found))
}
