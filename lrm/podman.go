package lrm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/lazyre"
	"github.com/quorate/quorate/pkg/realtime"
)

// podmanPatience limits the wait for podman's list, which takes the lock of every container.
const podmanPatience = 3 * time.Second

var nameOption = lazyre.Pattern{Expr: `(?:^|\s)--name(?:=|\s+)["']?([\w.-]+)`}

// container selects the conmon processes of one container.
type container func(conmon int) bool

// containerOf returns the container of a podman resource, whoever has started it, or nil if there can be none.
// The agent calls a container "not running", and does not stop it, once its health check fails or its stop has begun.
func (l *LRM) containerOf(ctx context.Context, op *Op) container {
	if op.Class != "ocf" || op.Type != "podman" || len(family(0, isConmon)) == 0 {
		return nil
	}
	names := []string{cmp.Or(op.Params["name"], op.Resource), cmp.Or(op.Params["name"], strings.ReplaceAll(op.Resource, ":", "-"))}
	// With another name in run_opts the agent starts a container that it never finds again.
	if named := nameOption.Get().FindStringSubmatch(op.Params["run_opts"]); named != nil {
		names = append(names, named[1])
	}
	store, err := l.containerNames(ctx, op)
	return func(conmon int) bool {
		// conmon keeps the name that its container had at the start, and another store may use the same name.
		id, startedAs := watchedBy(conmon)
		name, listed := store[id]
		return slices.Contains(names, name) || (listed || err != nil) && slices.Contains(names, startedAs)
	}
}

// podman runs podman as the agent of an operation would, and returns its output.
func (l *LRM) podman(ctx context.Context, op *Op, args ...string) (string, error) {
	// The shell looks podman up in the agent's PATH.
	cmd := exec.CommandContext(ctx, "/bin/sh", append([]string{"-c", `exec podman "$@"`, "sh"}, args...)...)
	cmd.Env, cmd.WaitDelay = l.environ(op), proofPause
	out, _, err := realtime.Output(cmd)
	return out, err
}

// containerNames returns the present name of each container in the store that the agent uses, by ID.
func (l *LRM) containerNames(ctx context.Context, op *Op) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, podmanPatience)
	defer cancel()
	out, err := l.podman(ctx, op, "ps", "--all", "--no-trunc", "--format", "{{.ID}} {{.Names}}")
	names := map[string]string{}
	for _, line := range strings.Split(out, "\n") {
		if id, name, ok := strings.Cut(line, " "); ok {
			names[id] = name
		}
	}
	return names, err
}

func isConmon(p *procStat) bool { return p.name == "conmon" }

// family returns its conmon processes and all their descendants.
func (c container) family() []procStat {
	if c == nil {
		return nil
	}
	return family(0, func(p *procStat) bool { return isConmon(p) && c(p.pid) })
}

// processes returns the processes inside it.
func (c container) processes() []procStat {
	all := c.family()
	// conmon and the programs by which it tidies up stay outside the container.
	var outside []string
	for _, conmon := range topmost(all) {
		outside = append(outside, mountNamespace(conmon.pid))
	}
	return slices.DeleteFunc(all, func(p procStat) bool { return p.state == "Z" || slices.Contains(outside, mountNamespace(p.pid)) })
}

func mountNamespace(pid int) string {
	name, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/mnt", pid)) // it may have ended
	return name
}

// watchedBy returns the ID and the name of the container whose parent is a conmon process.
func watchedBy(conmon int) (id, name string) {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", conmon)) // it may have ended
	args := strings.Split(string(b), "\x00")
	value := func(flag string) string {
		if i := slices.Index(args, flag); i >= 0 && i+1 < len(args) {
			return args[i+1]
		}
		return ""
	}
	return value("-u"), value("-n")
}

// awaitRestart returns the processes inside it. If there are none it waits for conmon to end, which
// first applies the restart policy, and kills one that has not done so near the end of the stop.
func (c container) awaitRestart(stop context.Context) []procStat {
	ctx, cancel := withProofTime(stop)
	defer cancel()
	for end := time.Now().Add(max(podmanPatience, time.Until(killTime(stop)))); ; time.Sleep(proofPause) {
		if !slices.ContainsFunc(c.family(), func(p procStat) bool { return p.state != "Z" }) {
			return nil
		}
		if left := c.processes(); len(left) > 0 {
			return left
		}
		if ctx.Err() != nil || time.Now().After(end) {
			kill(c.family())
			return nil
		}
	}
}

// stopByPodman asks podman to stop a container, because it takes any other end for a reason to apply the restart policy.
func (l *LRM) stopByPodman(ctx context.Context, op *Op, c container) {
	if _, err := l.containerNames(ctx, op); err != nil {
		return // a podman that hangs would use up the time in which the service can end in order
	}
	for _, p := range c.processes() {
		_ = unix.Kill(p.pid, unix.SIGCONT) // a suspended one handles no signal
	}
	for _, conmon := range topmost(c.family()) {
		id, _ := watchedBy(conmon.pid)
		grace := max(0, time.Until(killTime(ctx)))
		limited, cancel := context.WithTimeout(ctx, grace+time.Second)
		_, _ = l.podman(limited, op, "stop", "--time", strconv.Itoa(int(grace.Seconds())), id) // the processes tell what it has achieved
		cancel()
	}
}

// endContainer ends the container that a successful stop has left.
func (l *LRM) endContainer(ctx context.Context, r *Result) {
	c := l.containerOf(ctx, &r.Op)
	for ended := false; r.Succeeded(); ended = true {
		left := c.awaitRestart(ctx)
		if len(left) == 0 {
			return
		}
		if ended && ctx.Err() != nil {
			r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, "podman keeps restarting its container"
			return
		}
		l.cfg.Logger.Warn(fmt.Sprintf("the agent of %s reports a stop, but %s [%d] still runs in its container: ending that", r.Op.Resource, clean(left[0].name), left[0].pid))
		l.stopByPodman(ctx, &r.Op, c)
		endProcesses(ctx, r, c.processes, func() { kill(c.processes()) })
	}
}
