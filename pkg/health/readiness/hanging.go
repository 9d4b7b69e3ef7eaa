package readiness

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// process is a process without a terminal, as a service has them.
type process struct {
	pid, parent int
	name        string
	stopped     bool
}

// asProcess leaves out kernel threads and what somebody runs in a terminal.
func asProcess(p procfs.Stat) (process, bool) {
	return process{pid: p.PID, parent: p.PPID, name: p.Name, stopped: p.State == "T"}, p.PID > 0 && !p.HasTerminal && !p.KernelThread
}

func readProcess(pid int) (process, bool) {
	stat, _ := procfs.ReadStat(pid) // it may have ended
	return asProcess(stat)
}

func readProcesses() (out []process) {
	for _, stat := range procfs.Stats() {
		if p, ok := asProcess(stat); ok {
			out = append(out, p)
		}
	}
	return out
}

func (p process) path(name string) string { return procfs.Dir(p.pid) + "/" + name }

// holds reports whether the process has a listening socket open. Those are opened early.
func (p process) holds(inode uint32) bool {
	for fd := range 256 {
		if target, _ := os.Readlink(p.path("fd/" + strconv.Itoa(fd))); target == fmt.Sprintf("socket:[%d]", inode) {
			return true
		}
	}
	return false
}

// processNames returns the names that the processes of a well-known service have.
func (r *resource) processNames() []string {
	switch name := strings.TrimSuffix(r.op.Type, ".service"); name {
	case "mysql", "mariadb":
		return []string{"mysqld", "mariadbd"}
	case "pgsql", "pgsqlms":
		return []string{"postgres", "postmaster"}
	case "apache", "apache2", "httpd":
		return []string{"apache2", "httpd"}
	case "ssh", "sshd": // the node has another for its administrators
		return nil
	default:
		return strings.Fields(services[name].program)
	}
}

// named returns the processes of a well-known service by their name, because such servers overwrite
// their environment. It returns none if the node has several servers of that name.
func (c *check) named() (out []process) {
	names := c.processNames()
	for _, p := range c.host.processes() {
		if slices.Contains(names, p.name) && p.neighbor() {
			out = append(out, p)
		}
	}
	servers := 0
	for _, p := range out {
		if !slices.ContainsFunc(out, func(o process) bool { return o.pid == p.parent }) {
			servers++
		}
	}
	if servers != 1 {
		return nil
	}
	return out
}

// neighbor reports whether the process is on this node's network, and so in no container.
func (p process) neighbor() bool {
	own, _ := os.Readlink("/proc/self/ns/net")
	its, _ := os.Readlink(p.path("ns/net"))
	return own == its
}

func (c *check) unitName() string { return strings.TrimSuffix(c.op.Type, ".service") + ".service" }

// started reports whether a process is in the resource's unit or cgroup.
func (c *check) started(p process) bool {
	if c.real.Class == "systemd" {
		return p.neighbor() && strings.Contains(procfs.Read(p.pid, "cgroup"), "/"+c.unitName()+"\n")
	}
	return p.neighbor() && slices.ContainsFunc(c.Held, func(instance string) bool {
		return cib.BaseID(instance) == c.id && lrm.CgroupOf(c.executor, instance).Contains(cgroup.Of(p.pid))
	})
}

// recordedProcess returns the process in the agent's pid file, or 0. It finds a service that is out of reach.
func (c *check) recordedProcess() int {
	file := c.param("pidfile", c.param("pid", ""))
	if file == "" && c.op.Type == "anything" {
		file = "/var/run/anything_" + c.id + ".pid"
	}
	if !filepath.IsAbs(file) || c.onClusterStorage(file) {
		return 0
	}
	pid, _ := strconv.Atoi(strings.TrimSpace(readText(file)))
	return pid
}

// hangs reports a service whose processes exist but do no work.
func (c *check) hangs(ctx context.Context, s *service) bool {
	if c.link != "" || c.script == "" && c.real.Class == "ocf" && s == nil {
		return false // a built-in agent without processes
	}
	var named []process
	if s != nil {
		named = c.named()
	}
	main := sync.OnceValue(c.recordedProcess)
	owns := func(p process) bool {
		return slices.Contains(named, p) || main() > 1 && (p.pid == main() || p.parent == main()) || c.started(p)
	}
	frozen := func() bool {
		return len(named) > 0 && cgroup.Of(named[0].pid).Frozen() || c.real.Class == "systemd" && cgroup.At("/system.slice/"+c.unitName()).Frozen()
	}
	if frozen() && stays(ctx, frozen) {
		c.problem(finding.ServiceHangs, "thaw them, with systemctl thaw or by writing 0 to cgroup.freeze", "its processes are frozen and do no work")
		return true
	}
	return c.halted(ctx, owns) || c.clogged(ctx, owns)
}

// halted reports a process of the service that is stopped.
func (c *check) halted(ctx context.Context, owns func(process) bool) bool {
	for _, p := range c.host.processes() {
		if p.stopped && owns(p) && stays(ctx, func() bool { now, _ := readProcess(p.pid); return now.stopped }) {
			c.problem(finding.ServiceHangs, fmt.Sprintf("on %s: kill -CONT %d, and likewise for the others that ps shows in state T", c.Node, p.pid),
				"its process %d (%s) is stopped by a signal and does no work", p.pid, p.name)
			return true
		}
	}
	return false
}

// clogged reports a service that accepts no connections.
func (c *check) clogged(ctx context.Context, owns func(process) bool) bool {
	for _, q := range c.host.fullQueues() {
		if slices.ContainsFunc(c.host.processes(), func(p process) bool { return owns(p) && p.holds(q.inode) }) &&
			stays(ctx, func() bool { return slices.Contains(readFullQueues(), q) }) {
			c.problem(finding.ServiceHangs, "it hangs or is overloaded: see its log, and restart it",
				"it does not accept the connections to TCP port %d, whose queue is full", q.port)
			return true
		}
	}
	return false
}

// stays reports whether a state is seen throughout a second, so that a burst or a snapshot is no finding.
func stays(ctx context.Context, seen func() bool) bool {
	for range 10 {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(100 * time.Millisecond):
		}
		if !seen() {
			return false
		}
	}
	return true
}

// queue is the accept queue of a TCP socket.
type queue struct {
	port  uint16
	inode uint32
}

// readFullQueues asks sock_diag(7) for the listeners, because /proc does not show the limit of a queue.
func readFullQueues() (out []queue) {
	const listening = 10
	for _, family := range []byte{unix.AF_INET, unix.AF_INET6} {
		body := make([]byte, 56) // struct inet_diag_req_v2
		body[0], body[1] = family, unix.IPPROTO_TCP
		binary.NativeEndian.PutUint32(body[4:], 1<<listening)
		request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
		request.AddRawData(body)
		answers, _ := request.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
		for _, m := range answers { // struct inet_diag_msg
			if len(m) >= 72 && binary.NativeEndian.Uint32(m[56:]) > binary.NativeEndian.Uint32(m[60:]) {
				out = append(out, queue{binary.BigEndian.Uint16(m[4:]), binary.NativeEndian.Uint32(m[68:])})
			}
		}
	}
	return out
}
