package lrm

import (
	"cmp"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"golang.org/x/sys/unix"
)

// Redis and nginx overwrite their environment with a title. After su, or a start by version 0.2.0, they have
// no mark either. But each leads a session of its own, in which its workers stay.

// noteTitled records the session of such a server, if its pid file names a process of that program.
func (l *LRM) noteTitled(op *Op) {
	var file, program string
	switch script := op.Class != "ocf"; {
	case op.Type == "nginx":
		file, program = nginxPidFile(cmp.Or(op.Params["configfile"], "/etc/nginx/nginx.conf")), "nginx"
	case op.Type == "redis" && !script, op.Type == "redis-server" && script:
		file, program = filepath.Join(cmp.Or(op.Params["rundir"], "/var/run/redis"), cmp.Or(op.Params["pidfile_name"], "redis-server.pid")), "redis-server"
	default:
		return
	}
	p, err := readStat(pidIn(file))
	if err != nil || p.name != program || !isOlderThan(&p, file) {
		return
	}
	// A site's own script may use another pid file, so what is found otherwise comes first.
	if leader, err := unix.Getsid(p.pid); err == nil && leader == p.pid && len(l.processesOf(op.Resource)) == 0 {
		l.recordDetached(op.Resource, p.pid)
	}
}

// nginxPidFile returns the absolute path that a configuration gives the pid file, or "".
func nginxPidFile(config string) string {
	f, err := os.OpenFile(config, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	text, _ := io.ReadAll(io.LimitReader(f, 1<<20)) // a part may be enough
	if m := regexp.MustCompile(`(?m)^(?:[^#\n]*[;}])?\s*pid\s+["']?(/[^\s"';]+)`).FindSubmatch(text); m != nil {
		return string(m[1])
	}
	return ""
}
