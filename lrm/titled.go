package lrm

import (
	"cmp"
	"context"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Redis and nginx overwrite their environment with a title, and Apache's init script clears it. After su, or a start
// by version 0.2.0, they have no mark either. But each leads a session of its own, in which its workers stay.

// untrackedServer returns such a server by its pid file, if it has a session to itself that is not recorded, and no mark.
func (l *LRM) untrackedServer(op *Op) (procStat, bool) {
	var file, program string
	switch script := op.Class != "ocf"; {
	case op.Type == "nginx":
		file, program = settingIn(cmp.Or(op.Params["configfile"], "/etc/nginx/nginx.conf"), nginxPid), "nginx"
	case isApacheScript(op):
		file, program = apachePidFile(op.Type), "apache2"
	case op.Type == "apache" && !script:
		file, program = pidFileOfApache(op.Params), "apache2"
	case op.Type == "redis" && !script, op.Type == "redis-server" && script:
		file, program = filepath.Join(cmp.Or(op.Params["rundir"], "/var/run/redis"), cmp.Or(op.Params["pidfile_name"], "redis-server.pid")), "redis-server"
	default:
		return procStat{}, false
	}
	p, err := readStat(pidIn(file))
	if err != nil || p.name != program || !isOlderThan(&p, file) || marked(p.pid, l.serviceTag(op.Resource)) ||
		slices.Contains(l.detachedGroups(op.Resource), autogroupOf(p.pid)) {
		return p, false
	}
	leader, err := unix.Getsid(p.pid)
	return p, err == nil && leader == p.pid && !sharesSession(p)
}

// noteTitled records the session of such a server.
func (l *LRM) noteTitled(ctx context.Context, op *Op) {
	server := make(chan procStat, 1)
	go func(op Op) {
		defer close(server)
		if p, ok := l.untrackedServer(&op); ok {
			server <- p
		}
	}(*op)
	select {
	case <-ctx.Done(): // its files may be on stalled storage; the next monitor or stop looks again
	case p, ok := <-server:
		if !ok {
			return
		}
		// A site's own script may use another pid file, so what is found otherwise comes first.
		if found := l.processesOf(op.Resource); len(found) == 0 || slices.ContainsFunc(found, p.same) {
			l.recordDetached(op.Resource, p.pid)
		}
	}
}

// pidFilePatience is how long a stop waits for the files of its server, which may be on stalled storage.
const pidFilePatience = 250 * time.Millisecond

// watchTitled looks for a server that was restarted by hand before a stop. The returned function
// records its session if the stop has ended it, which shows that it was the resource's.
func (l *LRM) watchTitled(op Op, patience time.Duration) (afterStop func()) {
	nothing := func() {}
	if op.Name != "stop" || !needsMark(&op) || l.unitOf(&op) != "" {
		return nothing
	}
	answer := make(chan func(), 1)
	go func() {
		p, ok := l.untrackedServer(&op)
		group := autogroupOf(p.pid)
		answer <- func() {
			if ok && !p.runs() {
				l.recordGroup(op.Resource, group, l.detachedGroups(op.Resource))
			}
		}
	}()
	select {
	case afterStop = <-answer:
		return afterStop
	case <-time.After(patience):
		return nothing
	}
}

// sharesSession reports whether more than a server and its workers run in its session, as when a script
// has launched a job or a second server and then become the server.
func sharesSession(server procStat) bool {
	other := func(p *procStat) bool {
		leader, _ := unix.Getsid(p.pid)                                                     // it may have ended
		worker := p.name == server.name && p.ppid == server.pid && p.name != "redis-server" // which has none
		return leader == server.pid && p.pid != server.pid && !worker && p.state != "Z"
	}
	return !server.forked && len(family(0, other)) > 0 // one that has detached itself has launched them all
}

const nginxPid = `(?m)^(?:[^#\n]*[;}])?\s*pid\s+["']?(/[^\s"';]+)`

// settingIn returns what the group of a regular expression matches in a configuration file, or "".
func settingIn(config, pattern string) string {
	f, err := os.OpenFile(config, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	text, _ := io.ReadAll(io.LimitReader(f, 1<<20)) // a part may be enough
	if m := regexp.MustCompile(pattern).FindSubmatch(text); m != nil {
		return string(m[1])
	}
	return ""
}
