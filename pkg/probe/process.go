package probe

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// commLength is how much of a program's name the kernel keeps.
const commLength = 15

// Process returns nil if a process of that name is at work on this machine. One that is
// stopped or has ended does not count. It is no [Kind], because it asks no server.
func Process(name string) error {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return err
	}
	for _, e := range entries {
		if _, err := strconv.Atoi(e.Name()); err == nil && isAtWork(filepath.Join("/proc", e.Name()), name) {
			return nil
		}
	}
	return fmt.Errorf("no process %s is running", name)
}

func isAtWork(dir, name string) bool {
	stat, _ := os.ReadFile(filepath.Join(dir, "stat")) // it may have ended
	begin, end := bytes.IndexByte(stat, '('), bytes.LastIndexByte(stat, ')')
	if begin < 0 || end < begin || end+2 >= len(stat) || bytes.IndexByte([]byte("ZXT"), stat[end+2]) >= 0 {
		return false
	}
	if string(stat[begin+1:end]) != name[:min(len(name), commLength)] {
		return false
	}
	if len(name) <= commLength {
		return true
	}
	// The rest of a long name is in the command line: first, or after the interpreter of a script.
	line, _ := os.ReadFile(filepath.Join(dir, "cmdline"))
	for word := range bytes.SplitSeq(line, []byte{0}) {
		if filepath.Base(string(word)) == name {
			return true
		}
	}
	return false
}
