package lab

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Usage is what the processes of a node use together; the lab's own first
// process is left out.
type Usage struct {
	// RSS is the memory they are resident in, in bytes. Pages of files that several
	// of them show, such as those of their program, are there once and count once.
	RSS int64
	// CPU is the processor time used so far, user and system, that of ended
	// children included.
	CPU time.Duration
	// Written is how many bytes the processes that run now have written to files,
	// pipes and local sockets (/proc/PID/io, wchar; write_bytes counts a whole folio
	// of the page cache, which may be megabytes, for every page in it).
	Written int64
	// Commands are the names of the processes.
	Commands []string
}

// Usage adds up /proc of the node's processes.
func (n *Node) Usage() (Usage, error) {
	var u Usage
	resident := residentSet{shared: map[page]bool{}}
	m := n.machine()
	if m == nil {
		return u, fmt.Errorf("node %s: %w", n.spec.Name, ErrDown)
	}
	first := m.cmd.Process.Pid
	ns, err := os.Readlink(procfs.Dir(first) + "/ns/pid")
	if err != nil {
		return u, fmt.Errorf("node %s: %w", n.spec.Name, err)
	}
	for _, p := range procfs.Stats() {
		if procfs.Link(p.PID, "ns/pid") != ns {
			continue
		}
		if u.CPU += p.ChildrenCPU; p.PID == first {
			continue
		}
		u.CPU += p.CPU
		resident.add(p.PID)
		u.Written += procWritten(p.PID)
		u.Commands = append(u.Commands, p.Name)
	}
	u.RSS = resident.bytes()
	return u, nil
}

func procWritten(pid int) int64 {
	for line := range strings.Lines(procfs.Read(pid, "io")) {
		if v, ok := strings.CutPrefix(line, "wchar:"); ok {
			n, _ := strconv.ParseInt(strings.TrimSpace(v), 10, 64)
			return n
		}
	}
	return 0
}
