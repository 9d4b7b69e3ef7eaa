package lrm

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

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

func detaches(op *Op) bool { return op.Class == "ocf" && op.Type == "anything" && op.Name == "start" }

// startDetached gives a start a session of its own, and records that.
func (l *LRM) startDetached(p *process, resource string) {
	began := p.began
	p.ownSession, p.began = true, func(pid int) {
		began(pid)
		l.recordDetached(resource, pid)
	}
}

// noteDetached records the session in which a start has left the process of its pid file,
// unless another process leads that, such as a login shell.
func (l *LRM) noteDetached(op *Op) {
	pid := pidIn(cmp.Or(op.Params["pidfile"], "/var/run/anything_"+op.Resource+".pid"))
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
	group := autogroupOf(pid)
	if group == "" || group == autogroupOf(os.Getpid()) {
		return
	}
	l.forgetDetached(resource)
	if err := os.Symlink(bootID()+group, l.detachedRecord(resource)); err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("the workers of %s may not be found: %v", resource, err))
	}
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

// detachedGroup returns the recorded session of a resource, or "".
func (l *LRM) detachedGroup(resource string) string {
	record, err := os.Readlink(l.detachedRecord(resource))
	if err != nil {
		return ""
	}
	return strings.TrimPrefix(record, bootID()) // that of an earlier boot matches no process
}
