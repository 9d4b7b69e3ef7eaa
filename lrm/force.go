package lrm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/agents"
)

// force takes a resource away without its agent, and returns a monitor result that says
// whether it is gone. Addresses and mounts are facts of the kernel. A service may live
// outside all known processes, so its own monitor is asked.
func (l *LRM) force(ctx context.Context, stop Op) Result {
	op := stop
	op.Name = "monitor"
	agent, _ := l.cfg.Registry(op.Class, op.Provider, op.Type)
	rel, can := agent.(agents.Releaser)
	if !can {
		rel, can = agents.LookupReleaser(op.Class, op.Provider, op.Type)
	}
	if can {
		if l.cfg.Forcing != nil {
			l.cfg.Forcing(stop)
		}
		return l.takeAway(rel, op)
	}
	killed := l.kill(ctx, op)
	r := l.execute(ctx, &task{op: op})
	if r.ExitReason = "nothing built in can take it away by force"; killed {
		r.ExitReason = fmt.Sprintf("its processes were killed, but its monitor returns %d", r.RC)
	}
	return r
}

func (l *LRM) takeAway(rel agents.Releaser, op Op) Result {
	env := l.agentEnv(&op)
	env.Stderr = &lines{each: func(line string) {
		l.cfg.Logger.Warn(fmt.Sprintf("%s: forced release: %s", op.Resource, line))
	}}
	r := Result{Op: op, RC: NotRunning, LastRun: time.Now()}
	if err := rel.Release(env); err != nil {
		return failed(r, ErrGeneric, fmt.Sprintf("taking it away by force: %v", err))
	}
	return r
}

// Kill kills the processes of a resource that a manager with this configuration has
// started. It changes no journal.
func Kill(ctx context.Context, cfg Config, op Op) { bare(cfg).kill(ctx, op) }

// kill kills the processes of a resource, waits briefly until they are gone, and reports
// whether there were any.
func (l *LRM) kill(ctx context.Context, op Op) (killed bool) {
	if l.resolve(&op); op.Class == "systemd" {
		return l.killUnit(ctx, unitName(op.Type))
	}
	tag := l.serviceTag(op.Resource)
	var pids []string
	groups := serviceCgroups(tag)
	for _, g := range groups {
		pids = append(pids, g.members()...)
	}
	find := func() []procStat {
		found := family(0, func(p *procStat) bool {
			return slices.Contains(pids, strconv.Itoa(p.pid)) || l.tagged(p.pid, tag, op.Resource)
		})
		return slices.DeleteFunc(found, func(p procStat) bool { return p.state == "Z" || p.pid == os.Getpid() })
	}
	for end := time.Now().Add(killWait); ctx.Err() == nil && time.Now().Before(end); {
		found := find()
		if len(found) == 0 {
			break
		}
		kill(found)
		for _, g := range groups {
			g.kill()
		}
		l.cfg.Logger.Warn(fmt.Sprintf("%s: killed %d process(es), among them %s [%d]", op.Resource, len(found), clean(found[0].name), found[0].pid))
		killed = true
		awaitReaped(found)
	}
	return killed
}

// awaitReaped gives killed processes a moment to disappear: to an agent that looks at a
// pid file, a zombie is still running.
func awaitReaped(ps []procStat) {
	exists := func(p procStat) bool { now, err := readStat(p.pid); return err == nil && p.same(now) }
	for end := time.Now().Add(killWait / 10); slices.ContainsFunc(ps, exists) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// killUnit kills all processes of a unit that systemd was told to stop.
func (l *LRM) killUnit(ctx context.Context, unit string) bool {
	ctx, cancel := context.WithTimeout(ctx, killWait)
	defer cancel()
	b, err := l.dialSystemd(ctx)
	if err == nil {
		defer b.close()
		err = errors.Join(b.manager.CallWithContext(ctx, systemdManager+".StopUnit", 0, unit, "replace").Err,
			b.manager.CallWithContext(ctx, systemdManager+".KillUnit", 0, unit, "all", int32(unix.SIGKILL)).Err)
	}
	if err != nil {
		l.cfg.Logger.Warn(fmt.Sprintf("killing the unit %s: %v", unit, err))
	}
	return err == nil
}

// serviceVariable is in the environment of every agent. Its value, which the processes
// of a service inherit, identifies the resource where there is no cgroup v2.
const serviceVariable = "QUORATE_SERVICE"

func pidNamespace(pid string) string {
	ns, _ := os.Readlink("/proc/" + pid + "/ns/pid") // unreadable is as none
	return ns
}

// serviceTag identifies a resource of this node among all that share the kernel.
func (l *LRM) serviceTag(resource string) string {
	h := fnv.New64a()
	fmt.Fprintln(h, pidNamespace("self"), l.cfg.RunDir, resource)
	return strconv.FormatUint(h.Sum64(), 16)
}

// tagOf returns the tag for the processes of an operation, "" where it starts no service.
func (l *LRM) tagOf(op *Op) string {
	if op.Name == "stop" || op.Name == "monitor" || op.Name == "meta-data" {
		return ""
	}
	return l.serviceTag(op.Resource)
}

// tagged reports whether the environment of a process ties it to a resource. Services that
// an older version started have no tag, and are known by the variables of OCF.
func (l *LRM) tagged(pid int, tag, resource string) bool {
	env, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	if err != nil {
		return false
	}
	has := func(text string) bool { return bytes.Contains(env, []byte(text)) }
	if has(serviceVariable + "=") {
		return has(serviceVariable + "=" + tag + "\x00")
	}
	stateDir := "HA_RSCTMP=" + l.cfg.RunDir
	for _, v := range l.cfg.ExtraEnv { // "env RSCTMP=" in ha.cf replaces it
		if strings.HasPrefix(v, "HA_RSCTMP=") {
			stateDir = v
		}
	}
	return has("OCF_RESOURCE_INSTANCE="+resource+"\x00") && has(stateDir+"\x00") && pidNamespace(strconv.Itoa(pid)) == pidNamespace("self")
}
