package lrm

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/agents"
)

// pgdataOf returns the data directory of a pgsql resource, and "" for any other.
func pgdataOf(op *Op) string {
	if op.Class != "ocf" || op.Type != "pgsql" {
		return ""
	}
	return cmp.Or(op.Params["pgdata"], "/var/lib/pgsql/data")
}

// noteDataDir records where that path leads, because a link in it may change while the server runs.
func noteDataDir(ctx context.Context, op *Op) {
	path := pgdataOf(op)
	if path == "" {
		return
	}
	target := make(chan string, 1)
	go func() {
		dir, _ := filepath.EvalSymlinks(path) // "" leaves only the path to go by
		target <- dir
	}()
	select {
	case op.DataDir = <-target:
	case <-ctx.Done(): // its storage is stalled
	}
}

// backendsOf returns the PostgreSQL processes in the data directory of a pgsql resource or the init script. When their
// postmaster has died, nothing else may lead to them: they overwrite their environment, and the
// agent's su resets their limits and can move them to another cgroup.
func backendsOf(op *Op) (found []procStat) {
	var pids []int
	switch {
	case pgdataOf(op) != "":
		for _, dir := range slices.Compact([]string{pgdataOf(op), cmp.Or(op.DataDir, pgdataOf(op))}) {
			pids = append(pids, agents.PostgresProcesses(dir)...)
		}
		slices.Sort(pids)
		pids = slices.Compact(pids)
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
