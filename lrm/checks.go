package lrm

import (
	"fmt"
	"os"
	"path/filepath"
)

// A check is a script that changes no state, such as a monitor. One that outlives its daemon has
// no timeout any more, and may hold a lock that the stop needs. Each running check has an empty
// file, named after its process. The journal would do too, but the guard reads that on every change.
const checkName = "%d-%d" // process and its start time

func checksDir(runDir string) string { return filepath.Join(runDir, "quorate-lrm.checks") }

// noteCheck records a running check until done is called. One that cannot be recorded runs anyway.
func (l *LRM) noteCheck(pgid int) (done func()) {
	leader, err := readStat(pgid)
	if err != nil || l.journal.file == "" {
		return func() {}
	}
	dir := checksDir(l.cfg.RunDir)
	file := filepath.Join(dir, fmt.Sprintf(checkName, pgid, leader.startTime))
	if os.WriteFile(file, nil, 0o600) != nil && os.Mkdir(dir, 0o700) == nil {
		_ = os.WriteFile(file, nil, 0o600)
	}
	return func() { _ = os.Remove(file) }
}

// killChecks kills the checks that an earlier daemon has left running.
func (l *LRM) killChecks() {
	dir := checksDir(l.cfg.RunDir)
	files, _ := os.ReadDir(dir) // it is made with the first check
	for _, f := range files {
		var noted procStat
		if _, err := fmt.Sscanf(f.Name(), checkName, &noted.pid, &noted.startTime); err == nil {
			if p, err := readStat(noted.pid); err == nil && p.same(noted) && p.state != "Z" {
				terminateAll(p.pid, &cgroup{}, nil, func(string) string { return "" })
				l.cfg.Logger.Warn(fmt.Sprintf("killed %s [%d], a check that an earlier daemon had left running", clean(p.name), p.pid))
			}
		}
		_ = os.Remove(filepath.Join(dir, f.Name()))
	}
}
