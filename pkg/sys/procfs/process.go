// Package procfs reads what /proc says of processes and mounts; see proc(5).
// A process may end at any moment, so most functions return nothing for one that is gone.
package procfs

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// PIDs returns the processes in ascending order, as far as they can be read.
func PIDs() []int { return numbersIn("/proc") }

func numbersIn(dir string) (numbers []int) {
	f, err := os.Open(dir)
	if err != nil {
		return nil
	}
	defer f.Close()
	names, _ := f.Readdirnames(0)
	for _, name := range names {
		if n, err := strconv.Atoi(name); err == nil {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)
	return numbers
}

// Self stands for this process, whose number means another one if /proc is that of an outer PID namespace.
const Self = -1

// Dir returns the directory of a process.
func Dir(pid int) string {
	if pid == Self {
		return "/proc/self"
	}
	return "/proc/" + strconv.Itoa(pid)
}

// Read returns a file of a process, such as "wchan".
func Read(pid int, name string) string {
	text, _ := os.ReadFile(Dir(pid) + "/" + name)
	return string(text)
}

// Link returns the target of a link of a process, such as "exe" or "ns/net".
func Link(pid int, name string) string {
	target, _ := os.Readlink(Dir(pid) + "/" + name)
	return target
}

// Name returns the name of a process, of which the kernel keeps 15 bytes.
func Name(pid int) string { return strings.TrimSuffix(Read(pid, "comm"), "\n") }

// Args returns the command line of a process. A kernel thread has none.
func Args(pid int) []string {
	line := Read(pid, "cmdline")
	if line == "" {
		return nil
	}
	return strings.Split(strings.TrimSuffix(line, "\x00"), "\x00")
}

// Status returns a field of the status of a process, such as "CapEff".
func Status(pid int, field string) string {
	_, rest, _ := strings.Cut("\n"+Read(pid, "status"), "\n"+field+":")
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// StatusNumber is [Status] for a decimal number, without its unit.
func StatusNumber(pid int, field string) int {
	n, _ := strconv.Atoi(strings.TrimSuffix(Status(pid, field), " kB"))
	return n
}

// BootID tells this boot of the machine from others. It is "unknown" without /proc.
var BootID = sync.OnceValue(func() string {
	id, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(id))
})

// Holders returns the processes that have one of some files open. is gets the
// targets of their descriptors, such as "socket:[4711]". Only the first most descriptors of a process count.
func Holders(is func(target string) bool, most int) []int {
	return slices.DeleteFunc(PIDs(), func(pid int) bool {
		fds := numbersIn(Dir(pid) + "/fd")
		return !slices.ContainsFunc(fds[:min(len(fds), most)], func(fd int) bool { return is(Link(pid, "fd/"+strconv.Itoa(fd))) })
	})
}
