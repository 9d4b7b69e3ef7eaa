package readiness

import (
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/internal/finding"
)

// started returns when the process began, or the present if it has ended.
func (p process) started() time.Time {
	const field, tick = 19, 10 * time.Millisecond // starttime, counted from the state
	stat := p.read("stat")
	f := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	var uptime unix.Timespec
	if len(f) <= field || unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime) != nil {
		return time.Now()
	}
	ticks, _ := strconv.ParseInt(f[field], 10, 64)
	return time.Now().Add(time.Duration(ticks)*tick - time.Duration(uptime.Nano()))
}

// needReload looks at a proxy that already runs on a standby. nginx and HAProxy start new workers at a reload.
func (c *check) needReload(t *tree, family string, servers []process) {
	if t == nil || len(servers) == 0 || c.Setup.Active || family != "nginx" && family != "haproxy" {
		return
	}
	var loaded time.Time
	for _, p := range servers {
		if at := p.started(); at.After(loaded) {
			loaded = at
		}
	}
	c.unchangedSince(loaded, t.files)
}

// unchangedSince reports a file that a running standby has not read. A failover does not restart it,
// so equal files on all nodes prove nothing. A fault in the files is the better finding.
func (c *check) unchangedSince(loaded time.Time, files []string) {
	for _, file := range files {
		st, err := os.Stat(file)
		if err != nil || st.ModTime().Sub(loaded) < time.Second || time.Until(st.ModTime()) > 0 {
			continue
		}
		if c.ok() && c.lasts("reload") {
			c.problem(finding.Warning, finding.NotReloaded, "reload the server there", "%s has changed since the server read it, so a failover would bring back the old settings", file)
		}
		return
	}
}
