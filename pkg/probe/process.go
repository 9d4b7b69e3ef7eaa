package probe

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// commLength is how much of a program's name the kernel keeps.
const commLength = 15

// settled is the age below which a process may be a start that fails, which systemd repeats, or a test of a configuration.
const settled = time.Second

// Process returns nil if a process of that name is at work on this machine. One that is stopped or
// has ended does not count, and it waits to see whether a new one stays. It is no [Kind], because it asks no server.
func Process(name string) error {
	age := oldest(name)
	if age > 0 && age < settled {
		time.Sleep(settled * 3 / 2) // a daemon may fork first
		age = oldest(name)
	}
	if age < settled {
		if slices.ContainsFunc(procfs.Stats(), func(p procfs.Stat) bool { return p.State == "T" && isNamed(p, name) }) {
			return fmt.Errorf("the process %s is stopped by a signal; kill -CONT continues it", name)
		}
		return fmt.Errorf("no process %s is running", name)
	}
	return nil
}

// oldest returns the age of the oldest such process, or 0.
func oldest(name string) (age time.Duration) {
	for _, p := range procfs.Stats() {
		if p.State == "Z" || p.State == "T" || !isNamed(p, name) {
			continue
		}
		if began, ok := procfs.Began(p.PID); ok {
			age = max(age, time.Since(began), 1)
		}
	}
	return age
}

func isNamed(p procfs.Stat, name string) bool {
	if p.Name != name[:min(len(name), commLength)] {
		return false
	}
	// The rest of a long name is in the command line: first, or after the interpreter of a script.
	return len(name) <= commLength || slices.ContainsFunc(procfs.Args(p.PID), func(word string) bool { return filepath.Base(word) == name })
}
