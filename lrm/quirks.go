package lrm

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// Some of Debian's agents give answers that would get a healthy service restarted, or a healthy node fenced.

// checkIPv6Monitor corrects a probe of Debian's IPv6addr, which also succeeds if another node answers for the address.
func checkIPv6Monitor(r *Result) {
	op := &r.Op
	if op.Type != "IPv6addr" || op.Name != "monitor" || r.Status != Done || r.RC != OK || !agents.Understood(op.Class, op.Provider, op.Type, op.Params) {
		return
	}
	ip, ok := agents.AddressOf(op.Class, op.Provider, op.Type, op.Params)
	lacks := func() bool {
		have, err := net.InterfaceAddrs()
		return err == nil && !slices.ContainsFunc(have, func(a net.Addr) bool {
			n, ok := a.(*net.IPNet)
			return ok && n.IP.Equal(ip.AsSlice())
		})
	}
	if ok && op.TargetRC() == NotRunning && lacks() && lacks() { // a list that changes while it is read can skip one
		r.RC = NotRunning
	}
}

// clearForStop removes what has made a stop fail, and reports whether that is worth repeating.
func (l *LRM) clearForStop(ctx context.Context, r Result) bool {
	return r.Op.Name == "stop" && r.Status == Done && r.RC != OK && (l.removeDeadInterface(&r.Op) || l.endOrphanedWorkers(ctx, r) || l.shutDownMySQL(ctx, r) || l.awaitKilledMySQL(ctx, r))
}

// removeDeadInterface removes the interface of a resource if it has no carrier, without which its agent refuses to.
func (l *LRM) removeDeadInterface(op *Op) bool {
	made, ok := agents.StackedInterfaceOf(op.Type, op.Params)
	if !ok {
		return false
	}
	link, err := netlink.LinkByName(made.Name)
	if err != nil || link.Type() != made.Kind || link.Attrs().RawFlags&unix.IFF_LOWER_UP != 0 {
		return false
	}
	l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s has failed, and %s has no carrier: it is removed, and the stop is repeated", op.Resource, made.Name))
	return netlink.LinkDel(link) == nil
}

// endOrphanedWorkers ends the workers of a crashed server, for which an init script like that of Apache fails every stop.
// An OCF agent may have replaced the main process on purpose, as in a demotion.
func (l *LRM) endOrphanedWorkers(ctx context.Context, stop Result) bool {
	op := &stop.Op
	if op.Class == "ocf" || !needsMark(op) || len(op.Launched) == 0 || l.unitOf(op) != "" {
		return false
	}
	left := func() []procStat { return l.processesOf(op.Resource) }
	found := left()
	workers := identities(found)
	draining := isApacheScript(op) && pidIn(apachePidFile(op.Type)) == 0 // a graceful stop removes the file first
	if len(workers) == 0 || !draining && slices.ContainsFunc(op.Launched, func(id string) bool { return slices.Contains(workers, id) }) {
		return false
	}
	l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s has failed, and its main process is gone or ending: its workers are ended, and the stop is repeated", op.Resource))
	brief, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	endProcesses(brief, &stop, left, func() { l.killProcesses(ctx, op.Resource) })
	awaitReaped(found)
	return ctx.Err() == nil
}

// shutDownMySQL asks a server by TERM for the orderly shutdown that its init script could not ask for,
// which needs a free connection and a valid password. It reports whether the server has ended in the stop's time.
func (l *LRM) shutDownMySQL(ctx context.Context, stop Result) bool {
	op := &stop.Op
	if op.Class == "ocf" || !needsMark(op) || l.unitOf(op) != "" {
		return false
	}
	found := l.processesOf(op.Resource)
	if len(found) == 0 && op.Type == "mariadb" && len(op.Launched) > 0 { // it may have been restarted by hand
		const file = "/run/mysqld/mysqld.pid"
		if p, err := readStat(pidIn(file)); err == nil && isOlderThan(&p, file) {
			found = []procStat{p}
		}
	}
	found = slices.DeleteFunc(found, func(p procStat) bool { return p.name != "mariadbd" && p.name != "mysqld" })
	for _, p := range found {
		l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s has failed: %s [%d] gets TERM, and the stop is repeated if it ends", op.Resource, p.name, p.pid))
		_ = unix.Kill(p.pid, unix.SIGTERM) // gone already is as good
	}
	return len(found) > 0 && awaitEnd(ctx, stop, found)
}

// awaitKilledMySQL reports whether a server has ended in the time of a stop that its OCF agent has failed.
// Those agents kill a hung server, and look for it again before the kernel has ended it.
func (l *LRM) awaitKilledMySQL(ctx context.Context, stop Result) bool {
	op := &stop.Op
	if op.Class != "ocf" || op.Provider != "heartbeat" || stop.RC != ErrGeneric || len(op.Launched) == 0 || !slices.Contains([]string{"galera", "mariadb", "mysql"}, op.Type) {
		return false
	}
	l.cfg.Logger.Warn(fmt.Sprintf("the stop of %s has failed: it is repeated if the server ends", op.Resource))
	return awaitEnd(ctx, stop, l.processesOf(op.Resource))
}

// awaitEnd reports whether some processes end before the timeout of a stop.
func awaitEnd(ctx context.Context, stop Result, found []procStat) bool {
	for end := stop.LastRun.Add(stop.Op.Timeout); ctx.Err() == nil && time.Now().Before(end); time.Sleep(proofPause) {
		if !slices.ContainsFunc(found, procStat.runs) {
			awaitReaped(found)
			return true
		}
	}
	return false
}
