package lrm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/realtime"
)

// podmanPatience limits the wait for podman's list, which takes the lock of every container.
const podmanPatience = 3 * time.Second

// containerOf returns a function that finds the processes in the container of a podman resource, whoever has started it.
// The agent calls a container "not running", and does not stop it, once its health check fails or its stop has begun.
func (l *LRM) containerOf(ctx context.Context, op *Op) (find func() []procStat) {
	if op.Class != "ocf" || op.Type != "podman" || len(family(0, isConmon)) == 0 {
		return func() []procStat { return nil }
	}
	names := []string{cmp.Or(op.Params["name"], op.Resource), cmp.Or(op.Params["name"], strings.ReplaceAll(op.Resource, ":", "-"))}
	store, err := l.containerNames(ctx, op)
	return func() []procStat {
		return processesInside(func(conmon int) bool {
			// conmon keeps the name that its container had at the start, and another store may use the same name.
			id, startedAs := watchedBy(conmon)
			name, listed := store[id]
			return slices.Contains(names, name) || (listed || err != nil) && slices.Contains(names, startedAs)
		})
	}
}

// containerNames returns the present name of each container in the store that the agent uses, by ID.
func (l *LRM) containerNames(ctx context.Context, op *Op) (map[string]string, error) {
	ctx, cancel := context.WithTimeout(ctx, podmanPatience)
	defer cancel()
	// The shell looks podman up in the agent's PATH.
	list := exec.CommandContext(ctx, "/bin/sh", "-c", `exec podman ps --all --no-trunc --format '{{.ID}} {{.Names}}'`)
	list.Env, list.WaitDelay = l.environ(op), proofPause
	out, _, err := realtime.Output(list)
	names := map[string]string{}
	for _, line := range strings.Split(out, "\n") {
		if id, name, ok := strings.Cut(line, " "); ok {
			names[id] = name
		}
	}
	return names, err
}

func isConmon(p *procStat) bool { return p.name == "conmon" }

// processesInside returns the processes in the containers of the selected conmon processes.
func processesInside(selected func(conmon int) bool) []procStat {
	all := family(0, func(p *procStat) bool { return isConmon(p) && selected(p.pid) })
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

// endContainer ends the container that a successful stop has left.
func (l *LRM) endContainer(ctx context.Context, r *Result) {
	find := l.containerOf(ctx, &r.Op)
	if left := find(); len(left) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("the agent of %s reports a stop, but %s [%d] still runs in its container: ending that", r.Op.Resource, clean(left[0].name), left[0].pid))
		endProcesses(ctx, r, find, func() { kill(find()) })
	}
}
