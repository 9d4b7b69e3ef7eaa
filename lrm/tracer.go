package lrm

import (
	"fmt"
	"os"
	"strings"
)

// killTracers kills the debuggers that hold dead processes. Until then systemd is not told of their
// end, so the unit does not stop and the node would be reset.
func (l *LRM) killTracers(resource string, found []procStat) {
	for _, p := range found {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid)) // it may be gone
		_, field, _ := strings.Cut(string(status), "\nTracerPid:")
		var pid int
		if _, err := fmt.Sscan(field, &pid); err != nil || pid <= 1 || !strings.Contains(string(status), "\nState:\tZ") {
			continue
		}
		if tracer, err := readStat(pid); err == nil {
			kill([]procStat{tracer})
			l.cfg.Logger.Warn(fmt.Sprintf("%s: killed the debugger %s [%d], which held the dead process %d", resource, clean(tracer.name), pid, p.pid))
		}
	}
}
