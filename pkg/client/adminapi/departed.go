package adminapi

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// This file reads and writes the file in which a daemon that has ended names the nodes
// that it knew to have stopped their resources. After a stop of all nodes there is nobody else to ask.
// The file has one name per line, and is empty while the daemon runs and after it has died.

func file(runDir string) string { return filepath.Join(runDir, "departed") }

// WriteDeparted replaces the names.
func WriteDeparted(runDir string, nodes []string) error {
	var text strings.Builder
	for _, node := range nodes {
		text.WriteString(node + "\n")
	}
	return os.WriteFile(file(runDir), []byte(text.String()), 0o644)
}

// ReadDeparted returns the names.
func ReadDeparted(runDir string) ([]string, error) {
	b, err := bounded.ReadFile(file(runDir), bounded.State)
	lines := strings.Split(string(b), "\n")
	return lines[:len(lines)-1], err // a line without its end was written in part
}
