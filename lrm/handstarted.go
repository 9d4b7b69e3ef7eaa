package lrm

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// handStarted returns the process in the pid file of an init script, unless it is among those that the node
// tracks. Somebody has restarted such a service by hand, and the script's stop may return before it has ended.
// If the file is gone, it is the process that the file named last.
func handStarted(op *Op, tracked []procStat) []procStat {
	if found := inPidFile(op); len(found) > 0 {
		return without(found, tracked)
	}
	var pid int
	_, _ = fmt.Sscanf(op.InPidFile, "%d@", &pid) // 0 is no process
	if p, err := readStat(pid); err == nil && p.identity() == op.InPidFile {
		return without([]procStat{p}, tracked)
	}
	return nil
}

// notePidFile notes in the result of an operation that has found a service which process its pid file names.
func (l *LRM) notePidFile(op *Op) {
	if !mayHaveProcesses(op) || l.unitOf(op) != "" {
		return
	}
	for _, p := range inPidFile(op) {
		op.InPidFile = p.identity()
	}
}

// inPidFile returns the process in the pid file of an init script, if the file can be trusted.
func inPidFile(op *Op) []procStat {
	if op.Class == "ocf" || op.Params["1"] != "" { // the file may be that of another instance
		return nil
	}
	file := filepath.Join(pidDir, filepath.Base(op.Type)+".pid")
	p, err := readStat(pidIn(file))
	if err != nil || p.pid <= 1 || p.pid == os.Getpid() || !isOlderThan(&p, file) || !writersMayKill(file, p.pid) {
		return nil
	}
	return []procStat{p}
}

// writersMayKill reports whether all who can write a pid file could end its process themselves.
func writersMayKill(file string, pid int) bool {
	info, err := os.Lstat(file)
	if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o022 != 0 {
		return false
	}
	owner := info.Sys().(*syscall.Stat_t).Uid
	return owner == 0 || runsAs(pid, int(owner))
}

// endHandStarted ends what [handStarted] had found before a successful stop. Its children stay,
// because they may be logins.
func (l *LRM) endHandStarted(ctx context.Context, r *Result, found []procStat) {
	left := func() []procStat {
		return slices.DeleteFunc(slices.Clone(found), func(p procStat) bool { return !p.runs() })
	}
	if stays := awaitEffect(ctx, left, found); len(stays) > 0 {
		l.cfg.Logger.Info(fmt.Sprintf("%s: ending %s [%d], which is in its pid file and has outlived its stop", r.Op.Resource, clean(stays[0].name), stays[0].pid))
		endProcesses(ctx, r, left, func() { l.killFound(r.Op.Resource, left()) })
	}
}
