package lrm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
)

// containerOf returns the processes in the container of a podman resource, whoever has started it.
// The agent calls a container "not running", and does not stop it, once its health check fails or its stop has begun.
func containerOf(op *Op) []procStat {
	if op.Class != "ocf" || op.Type != "podman" {
		return nil
	}
	names := []string{cmp.Or(op.Params["name"], op.Resource), cmp.Or(op.Params["name"], strings.ReplaceAll(op.Resource, ":", "-"))}
	all := family(0, func(p *procStat) bool { return p.name == "conmon" && slices.Contains(names, watchedBy(p.pid)) })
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

// watchedBy returns the name of the container whose parent is a conmon process, or "".
func watchedBy(conmon int) string {
	b, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", conmon)) // it may have ended
	args := strings.Split(string(b), "\x00")
	if i := slices.Index(args, "-n"); i >= 0 && i+1 < len(args) {
		return args[i+1]
	}
	return ""
}

// endContainer ends the container that a successful stop has left.
func (l *LRM) endContainer(ctx context.Context, r *Result) {
	find := func() []procStat { return containerOf(&r.Op) }
	if left := find(); len(left) > 0 {
		l.cfg.Logger.Warn(fmt.Sprintf("the agent of %s reports a stop, but %s [%d] still runs in its container: ending that", r.Op.Resource, clean(left[0].name), left[0].pid))
		endProcesses(ctx, r, find, func() { kill(find()) })
	}
}
