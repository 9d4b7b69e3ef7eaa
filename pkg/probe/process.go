package probe

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// commLength is how much of a program's name the kernel keeps.
const commLength = 15

// Process returns nil if a process of that name is at work on this machine. One that is
// stopped or has ended does not count. It is no [Kind], because it asks no server.
func Process(name string) error {
	if slices.ContainsFunc(procfs.Stats(), func(p procfs.Stat) bool { return isAtWork(p, name) }) {
		return nil
	}
	return fmt.Errorf("no process %s is running", name)
}

func isAtWork(p procfs.Stat, name string) bool {
	if p.State == "Z" || p.State == "T" || p.Name != name[:min(len(name), commLength)] {
		return false
	}
	// The rest of a long name is in the command line: first, or after the interpreter of a script.
	return len(name) <= commLength || slices.ContainsFunc(procfs.Args(p.PID), func(word string) bool { return filepath.Base(word) == name })
}
