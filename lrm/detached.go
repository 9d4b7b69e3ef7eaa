package lrm

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// Debian's "anything" launches its program by "su -", which drops the environment and the limits, and may change
// the cgroup. But the program and its workers keep their session (setsid(2)): that of the start, or
// the one that su makes for another user than root.

// autogroupOf returns the scheduler's name for the session of a process, or "". Unlike a session's number it is not reused.
func autogroupOf(pid int) string {
	text, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/autogroup") // it may have ended
	name, _, _ := strings.Cut(string(text), " ")
	return name
}

func (l *LRM) detachedRecord(resource string) string {
	return filepath.Join(l.cfg.RunDir, ".session-"+l.serviceTag(resource))
}

func detaches(op *Op) bool { return op.Class == "ocf" && op.Type == "anything" }

// startDetached gives a start a session of its own, and records that.
func (l *LRM) startDetached(p *process, resource string) {
	began := p.began
	p.ownSession, p.began = true, func(pid int) {
		began(pid)
		l.recordDetached(resource, pid)
	}
}

// noteDetached records the session in which a start has left the process of its pid file,
// unless another process leads that, such as a login shell. What a probe finds may share its session,
// as after a start by version 0.2.0, so that process and its descendants get the mark instead.
func (l *LRM) noteDetached(op *Op) {
	file := cmp.Or(op.Params["pidfile"], "/var/run/anything_"+op.Resource+".pid")
	pid := pidIn(file)
	if op.Name != "start" {
		found := family(0, func(p *procStat) bool { return p.pid == pid && isOlderThan(p, file) })
		if !slices.ContainsFunc(found, func(p procStat) bool { return p.pid == os.Getpid() }) && len(l.processesOf(op.Resource)) == 0 {
			for _, p := range found {
				mark(p.pid, l.serviceTag(op.Resource))
			}
		}
		return
	}
	leader, err := unix.Getsid(pid)
	if err != nil || leader == 0 {
		return
	}
	if p, err := readStat(leader); leader == pid || err != nil || p.state == "Z" {
		l.recordDetached(op.Resource, pid)
	}
}

// recordDetached writes the session of a process where the guard and a later daemon find it too.
func (l *LRM) recordDetached(resource string, pid int) {
	l.recordGroup(resource, autogroupOf(pid), nil)
}

func (l *LRM) recordGroup(resource, group string, kept []string) {
	if group == "" || group == autogroupOf(os.Getpid()) {
		return
	}
	l.forgetDetached(resource)
	if err := os.Symlink(bootID()+strings.Join(append(kept, group), " "), l.detachedRecord(resource)); err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("the workers of %s may not be found: %v", resource, err))
	}
}

// isOlderThan reports whether a process existed when a file was written. A younger one has only reused the number in it.
func isOlderThan(p *procStat, file string) bool {
	const tick, slack = 10 * time.Millisecond, time.Second
	var up unix.Timespec
	info, err := os.Stat(file)
	if err != nil || unix.ClockGettime(unix.CLOCK_BOOTTIME, &up) != nil {
		return false
	}
	return time.Duration(up.Nano())-time.Duration(p.startTime)*tick+slack > time.Since(info.ModTime())
}

// pidIn returns the number in a pid file, or 0.
func pidIn(file string) (pid int) {
	f, err := os.OpenFile(file, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return 0
	}
	defer f.Close()
	if info, err := f.Stat(); err == nil && info.Mode().IsRegular() {
		_, _ = fmt.Fscanf(f, "%10d", &pid) // anything else names no process
	}
	return pid
}

func (l *LRM) forgetDetached(resource string) {
	_ = os.Remove(l.detachedRecord(resource)) // one that stays names an empty session
}

// detachedGroups returns the recorded sessions of a resource.
func (l *LRM) detachedGroups(resource string) []string {
	record, _ := os.Readlink(l.detachedRecord(resource)) // most have none
	if groups, thisBoot := strings.CutPrefix(record, bootID()); thisBoot {
		return strings.Fields(groups)
	}
	return nil
}
