package proc

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/quorate/quorate/lrm/cgroup"
)

// ProcessesIn returns the live processes in a cgroup, the oldest first.
func ProcessesIn(g cgroup.Group) (found []Stat) {
	for _, pid := range g.Processes() {
		if p, err := ReadStat(pid); err == nil && p.State != "Z" {
			found = append(found, p)
		}
	}
	slices.SortFunc(found, func(a, b Stat) int { return cmp.Or(cmp.Compare(a.StartTime, b.StartTime), a.PID-b.PID) })
	return found
}

// Stat is what /proc/PID/stat says of a process.
type Stat struct {
	PID, PPID, PGID int
	Name, State     string
	// StartTime in ticks since boot tells a process from a later one of its number.
	StartTime uint64
}

// Same tells whether both are one process.
func (p Stat) Same(q Stat) bool { return p.PID == q.PID && p.StartTime == q.StartTime }

// Identity is a name that no later process of the same number has.
func (p Stat) Identity() string { return fmt.Sprintf("%d@%d", p.PID, p.StartTime) }

func (p Stat) runs() bool {
	now, err := ReadStat(p.PID)
	return err == nil && p.Same(now) && now.State != "Z"
}

// ReadStat returns what is known of a process.
func ReadStat(pid int) (Stat, error) {
	b, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return Stat{}, err
	}
	return parseStat(string(b))
}

// parseStat reads a line of /proc/PID/stat (proc(5)); the name in parentheses
// may hold blanks and parentheses itself.
func parseStat(s string) (Stat, error) {
	open, end := strings.IndexByte(s, '('), strings.LastIndexByte(s, ')')
	if open < 1 || end < open {
		return Stat{}, fmt.Errorf("stat of a process is not understood: %.80q", s)
	}
	f := strings.Fields(s[end+1:])
	if len(f) < 20 {
		return Stat{}, fmt.Errorf("stat of a process is too short: %.80q", s)
	}
	p := Stat{Name: s[open+1 : end], State: f[0]}
	if p.State == "Z" && f[17] != "0" && f[17] != "1" { // only its main thread has ended
		p.State = "S"
	}
	var err [4]error
	p.PID, err[0] = strconv.Atoi(strings.TrimSpace(s[:open]))
	p.PPID, err[1] = strconv.Atoi(f[1])
	p.PGID, err[2] = strconv.Atoi(f[2])
	p.StartTime, err[3] = strconv.ParseUint(f[19], 10, 64)
	for _, e := range err {
		if e != nil {
			return Stat{}, fmt.Errorf("stat of a process is not understood: %w", e)
		}
	}
	return p, nil
}

// Family returns the processes that belong, and all that descend from them, the leader
// of the group first.
func Family(pgid int, belongs func(*Stat) bool) []Stat {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return nil
	}
	children := map[int][]Stat{}
	in := map[int]Stat{}
	var work []int
	for _, d := range dirs {
		pid, err := strconv.Atoi(filepath.Base(d))
		if err != nil {
			continue
		}
		p, err := ReadStat(pid)
		if err != nil {
			continue // it ended meanwhile
		}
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
	out := make([]Stat, 0, len(in))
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
func doing(p *Stat) string {
	proc := "/proc/" + strconv.Itoa(p.PID) + "/"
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
func Describe(ps []Stat, hide func(string) string) string {
	var parts []string
	for i, p := range ps {
		if i == 8 {
			parts = append(parts, fmt.Sprintf("and %d more", len(ps)-i))
			break
		}
		name := p.Name
		if b, err := os.ReadFile("/proc/" + strconv.Itoa(p.PID) + "/cmdline"); err == nil && len(b) > 0 {
			name = strings.TrimSpace(hide(strings.ReplaceAll(string(b), "\x00", " ")))
			if len(name) > 60 {
				name = name[:60] + "…"
			}
		}
		parts = append(parts, fmt.Sprintf("%s [%d child of %d, %s]", Clean(name), p.PID, p.PPID, doing(&p)))
	}
	return strings.Join(parts, "; ")
}
