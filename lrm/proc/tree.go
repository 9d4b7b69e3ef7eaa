package proc

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// ProcessesIn returns the live processes in a cgroup, the oldest first.
func ProcessesIn(g cgroup.Group) (found []procfs.Stat) {
	for _, pid := range g.Processes() {
		if p, err := procfs.ReadStat(pid); err == nil && p.State != "Z" {
			found = append(found, p)
		}
	}
	slices.SortFunc(found, func(a, b procfs.Stat) int { return cmp.Or(cmp.Compare(a.StartTime, b.StartTime), a.PID-b.PID) })
	return found
}

// Family returns the processes that belong, and all that descend from them, the leader
// of the group first.
func Family(pgid int, belongs func(*procfs.Stat) bool) []procfs.Stat {
	children := map[int][]procfs.Stat{}
	in := map[int]procfs.Stat{}
	var work []int
	for _, p := range procfs.Stats() {
		children[p.PPID] = append(children[p.PPID], p)
		if belongs(&p) {
			in[p.PID] = p
			work = append(work, p.PID)
		}
	}
	for len(work) > 0 {
		pid := work[0]
		work = work[1:]
		for _, c := range children[pid] {
			if _, ok := in[c.PID]; !ok {
				in[c.PID] = c
				work = append(work, c.PID)
			}
		}
	}
	out := make([]procfs.Stat, 0, len(in))
	for _, p := range in {
		out = append(out, p)
	}
	sort.Slice(out, func(i, j int) bool {
		if (out[i].PID == pgid) != (out[j].PID == pgid) {
			return out[i].PID == pgid
		}
		return out[i].PID < out[j].PID
	})
	return out
}

// doing tells what a process is doing: its state, the system call it is in, the
// kernel function it waits in and, where it cannot be interrupted, who called that.
func doing(p *procfs.Stat) string {
	proc := procfs.Dir(p.PID) + "/"
	what := p.State
	if b, err := os.ReadFile(proc + "syscall"); err == nil {
		if call, _, _ := strings.Cut(strings.TrimSpace(string(b)), " "); call == "running" {
			what += ", running"
		} else if nr, err := strconv.Atoi(call); err == nil && nr >= 0 {
			what += " in " + syscallName(nr) + "()"
		}
	}
	if b, err := os.ReadFile(proc + "wchan"); err == nil && len(b) > 1 {
		what += " at " + string(b)
	}
	if b, err := os.ReadFile(proc + "stack"); err == nil && p.State == "D" {
		var frames []string
		for line := range strings.Lines(string(b)) {
			f := strings.Fields(line) // [<0>] name+0x1/0x2
			if len(f) > 1 && len(frames) < 5 {
				name, _, _ := strings.Cut(f[1], "+")
				frames = append(frames, name)
			}
		}
		if len(frames) > 0 {
			what += " from " + strings.Join(frames, " < ")
		}
	}
	return what
}

// Describe names processes and what they wait for, in one line of bounded length. What
// hide takes out of their command lines is not told.
func Describe(ps []procfs.Stat, hide func(string) string) string {
	var parts []string
	for i, p := range ps {
		if i == 8 {
			parts = append(parts, fmt.Sprintf("and %d more", len(ps)-i))
			break
		}
		name := p.Name
		if args := procfs.Args(p.PID); args != nil {
			name = strings.TrimSpace(hide(strings.Join(args, " ")))
			if len(name) > 60 {
				name = name[:60] + "…"
			}
		}
		parts = append(parts, fmt.Sprintf("%s [%d child of %d, %s]", Clean(name), p.PID, p.PPID, doing(&p)))
	}
	return strings.Join(parts, "; ")
}
