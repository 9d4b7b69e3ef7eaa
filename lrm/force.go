package lrm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
)

// force takes a resource away without its agent, and returns what can be observed afterwards.
// For most services that is nothing: their stop has to succeed.
func (l *LRM) force(ctx context.Context, op Op) Result {
	r := Result{Op: op, LastRun: time.Now()}
	rel, can := l.releaser(&op)
	if can && l.cfg.Forcing != nil {
		l.cfg.Forcing(op)
	}
	switch _, located := agents.AddressOf(op.Class, op.Provider, op.Type, op.Params); {
	case !can:
		l.thawBriefly(ctx, op)
		time.AfterFunc(stuckAfterKill, func() { l.thawFor(op.Resource) })
		l.kill(ctx, &r.Op)
	case isMount(&op):
		l.beforeUnmount(&op)
		l.thawBriefly(ctx, op)
		l.recordWrapperStops(ctx)
		defer l.stopListenersIfBusy(ctx, op)()
		err := rel.Release(l.forceEnv(&op))
		if err == nil {
			err = l.mountOf(&op).Unmount(l.forceEnv(&op))
		}
		if dev, ok := l.deviceOf(&op); ok {
			dev.Unmount(l.forceEnv(&op))
		} else if err != nil {
			r.Seen, r.ExitReason = Present, fmt.Sprintf("taking it away by force: %v", err)
			return r
		}
	case !agents.IsAddress(op.Class, op.Provider, op.Type) || agents.Understood(op.Class, op.Provider, op.Type, op.Params):
		r.Seen, r.ExitReason = l.removeAddress(&op)
		return r
	case located: // that helps, but there may be more to the resource
		_, r.ExitReason = l.removeAddress(&op)
		fallthrough
	default:
		l.kill(ctx, &r.Op)
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, 4*proofPause)
	defer cancel()
	r.Seen, r.ExitReason = l.awaitGone(ctx, &r.Op)
	return r
}

func (l *LRM) releaser(op *Op) (agents.Releaser, bool) {
	agent, _ := l.cfg.Registry(op.Class, op.Provider, op.Type)
	if rel, can := agent.(agents.Releaser); can {
		return rel, true
	}
	return agents.LookupReleaser(op.Class, op.Provider, op.Type)
}

// removeAddress takes an address off its interface, or calls the Releaser of a program's own agent.
func (l *LRM) removeAddress(op *Op) (Observation, string) {
	rel, _ := l.releaser(op) // the caller knows that there is one
	if err := rel.Release(l.forceEnv(op)); err != nil {
		return Present, fmt.Sprintf("taking it away by force: %v", err)
	}
	return AddressGone, ""
}

func (l *LRM) forceEnv(op *Op) agents.Env {
	env := l.agentEnv(op)
	env.Stderr = &lines{each: func(line string) {
		l.cfg.Logger.Warn(fmt.Sprintf("%s: forced release: %s", op.Resource, line))
	}}
	return env
}

// Force takes a resource away that a manager with this configuration has started. It returns nil
// if that alone proves the release. It changes no journal.
func Force(ctx context.Context, cfg Config, op Op) error {
	if r := bare(cfg).force(ctx, op); !proves(&Result{Seen: r.Seen}, false) {
		return errors.New(cmp.Or(r.ExitReason, "only its stop can prove its release"))
	}
	return nil
}

// Kill kills the processes of a resource that a manager with this configuration has
// started. It changes no journal.
func Kill(ctx context.Context, cfg Config, op Op) { bare(cfg).kill(ctx, &op) }

// kill kills the processes of a resource, and waits briefly until they are gone.
func (l *LRM) kill(ctx context.Context, op *Op) {
	short, cancel := context.WithTimeout(ctx, killWait)
	l.findUnit(short, op)
	cancel()
	if l.unitOf(op) != "" {
		l.killUnit(ctx, op)
	}
	l.killProcesses(ctx, op.Resource)
}

// killStarted kills what a start has launched before it was killed itself. Such a server may have
// no pid file yet, so its agent would report it as stopped.
func (l *LRM) killStarted(resource string) { l.killProcesses(context.Background(), resource) }

func (l *LRM) killProcesses(ctx context.Context, resource string) {
	for end := time.Now().Add(killWait); ctx.Err() == nil && time.Now().Before(end); {
		found := l.processesOf(resource)
		if len(found) == 0 {
			break
		}
		for _, g := range serviceCgroups(l.serviceTag(resource)) {
			g.kill()
		}
		l.killFound(resource, found)
		awaitReaped(found)
	}
}

func (l *LRM) killFound(resource string, found []procStat) {
	l.killTracers(resource, found)
	if kill(found); len(found) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("%s: killed %d process(es), among them %s [%d]", resource, len(found), clean(found[0].name), found[0].pid))
	}
}

// processesOf returns the live processes that operations of a resource have left running.
func (l *LRM) processesOf(resource string) []procStat {
	tag, sessions := l.serviceTag(resource), l.detachedGroups(resource)
	var pids []string
	for _, g := range serviceCgroups(tag) {
		pids = append(pids, g.members()...)
	}
	found := family(0, func(p *procStat) bool {
		return slices.Contains(pids, strconv.Itoa(p.pid)) || marked(p.pid, tag) || l.tagged(p.pid, tag, resource) ||
			len(sessions) > 0 && slices.Contains(sessions, autogroupOf(p.pid))
	})
	return slices.DeleteFunc(found, func(p procStat) bool { return p.state == "Z" || p.pid == os.Getpid() })
}

// awaitReaped gives killed processes a moment to disappear: to an agent that looks at a
// pid file, a zombie is still running.
func awaitReaped(ps []procStat) {
	exists := func(p procStat) bool { now, err := readStat(p.pid); return err == nil && p.same(now) }
	for end := time.Now().Add(killWait / 10); slices.ContainsFunc(ps, exists) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// serviceVariable is in the environment of every agent. Its value, which the processes
// of a service inherit, identifies the resource where there is no cgroup v2.
const serviceVariable = "QUORATE_SERVICE"

// InsideService reports whether this process descends from a service that an agent has started.
// Force on that service would kill it too.
func InsideService() bool { return os.Getenv(serviceVariable) != "" || hasMark() }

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

// ServiceMark returns the entry of the environment that the processes of a resource inherit from its agent.
func ServiceMark(cfg Config, resource string) string {
	return serviceVariable + "=" + (&LRM{cfg: cfg}).serviceTag(resource)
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
	env := environOf(pid)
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
