package procfs

import (
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// tick is the unit of times in /proc, USER_HZ, on every architecture that Go runs on.
const tick = 10 * time.Millisecond

// Stat is what /proc/PID/stat says of a process.
type Stat struct {
	PID, PPID, PGID, Session int
	// State is a letter: R runs, S sleeps, D cannot be interrupted, T is stopped, and Z has ended.
	Name, State               string
	HasTerminal, KernelThread bool
	// CPU is the processor time of the process, and ChildrenCPU that of its ended children.
	CPU, ChildrenCPU time.Duration
	// StartTime in ticks since boot tells a process from a later one of its number.
	StartTime uint64
}

// ReadStat returns what is known of a process.
func ReadStat(pid int) (Stat, error) { return readStat(Dir(pid) + "/stat") }

// readStat takes three system calls, because searches call it for every process.
func readStat(path string) (Stat, error) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return Stat{}, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	defer unix.Close(fd)
	var buf [1024]byte // room for all fields that are used
	n, err := unix.Read(fd, buf[:])
	if err != nil {
		return Stat{}, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return parseStat(string(buf[:n]))
}

// parseStat allows for a name that has spaces and parentheses itself.
func parseStat(line string) (Stat, error) {
	// These are the numbers of the fields in proc_pid_stat(5).
	const state, ppid, pgrp, session, tty, flags, utime, stime, cutime, cstime, threads, starttime = 3, 4, 5, 6, 7, 9, 14, 15, 16, 17, 20, 22
	const kernelThread = 0x200000
	pid, rest, _ := strings.Cut(line, " (")
	name, rest, _ := strings.CutLast(rest, ") ")
	fields := append([]string{"", pid, name}, strings.Fields(rest)...)
	valid := len(fields) > starttime
	number := func(field int) (n int64) {
		if valid {
			var err error
			n, err = strconv.ParseInt(fields[field], 10, 64)
			valid = err == nil
		}
		return n
	}
	p := Stat{PID: int(number(1)), PPID: int(number(ppid)), PGID: int(number(pgrp)), Session: int(number(session)), Name: name,
		HasTerminal: number(tty) != 0, KernelThread: number(flags)&kernelThread != 0, StartTime: uint64(number(starttime)),
		CPU: time.Duration(number(utime)+number(stime)) * tick, ChildrenCPU: time.Duration(number(cutime)+number(cstime)) * tick}
	severalThreads := number(threads) > 1
	if !valid {
		return Stat{}, fmt.Errorf("the stat of a process is not understood: %.80q", line)
	}
	switch p.State = fields[state]; {
	case p.State != "Z" && p.State != "X":
	case severalThreads: // only its main thread has ended
		p.State = "S"
	default:
		p.State = "Z"
	}
	return p, nil
}

// Stats returns all processes.
func Stats() []Stat { return statsIn("/proc") }

// Threads returns the threads of a process.
func Threads(pid int) []Stat { return statsIn(Dir(pid) + "/task") }

func statsIn(dir string) (all []Stat) {
	for _, id := range numbersIn(dir) {
		if p, err := readStat(dir + "/" + strconv.Itoa(id) + "/stat"); err == nil {
			all = append(all, p)
		}
	}
	return all
}

// Ended reports whether a process is gone, or only waits for its parent to notice.
func Ended(pid int) bool {
	p, err := ReadStat(pid)
	return errors.Is(err, unix.ENOENT) || errors.Is(err, unix.ESRCH) || p.State == "Z"
}

// Same reports whether both are one process.
func (p Stat) Same(q Stat) bool { return p.PID == q.PID && p.StartTime == q.StartTime }

// Identity is a name that no later process of the same number has.
func (p Stat) Identity() string { return fmt.Sprintf("%d@%d", p.PID, p.StartTime) }

// Runs reports whether the process has not ended since.
func (p Stat) Runs() bool {
	now, err := ReadStat(p.PID)
	return err == nil && p.Same(now) && now.State != "Z"
}

// Began returns when a process began.
func Began(pid int) (time.Time, bool) {
	var uptime unix.Timespec
	p, err := ReadStat(pid)
	if err != nil || unix.ClockGettime(unix.CLOCK_BOOTTIME, &uptime) != nil {
		return time.Time{}, false
	}
	return time.Now().Add(time.Duration(p.StartTime)*tick - time.Duration(uptime.Nano())), true
}
