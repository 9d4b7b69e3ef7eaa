package lrm

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// containerOf returns the processes in the container of a podman resource, whoever has started it.
// The agent calls a container "not running" from the moment that its stop begins.
func containerOf(op *Op) []procStat {
	if op.Class != "ocf" || op.Type != "podman" {
		return nil
	}
	names := []string{cmp.Or(op.Params["name"], op.Resource), cmp.Or(op.Params["name"], strings.ReplaceAll(op.Resource, ":", "-"))}
	all := family(0, func(p *procStat) bool { return p.name == "conmon" && slices.Contains(names, watchedBy(p.pid)) })
	return slices.DeleteFunc(all, func(p procStat) bool { return p.name == "conmon" || p.state == "Z" })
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

// awaitContainer fails a stop that follows a failed one, unless the container ends within its time.
func awaitContainer(ctx context.Context, r *Result) {
	for end := mostOf(ctx); r.Op.StopFailed; time.Sleep(proofPause) {
		left := containerOf(&r.Op)
		if len(left) == 0 {
			return
		}
		if ctx.Err() != nil || time.Now().After(end) {
			r.RC, r.Seen, r.ExitReason = ErrGeneric, Present, fmt.Sprintf("%s [%d] still runs in its container; end that process, then clean up", clean(left[0].name), left[0].pid)
			return
		}
	}
}
