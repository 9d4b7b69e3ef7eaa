package daemon

import (
	"encoding/json"
	"hash/fnv"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// This file reads and writes the file by which a daemon learns what the one before it knew of lost nodes.

// evidenceFile exists while this node has quorum and some node is lost, and in a pair.
func evidenceFile(runDir string) string { return filepath.Join(runDir, "evidence.json") }

// savedEvidence is its content. At is when it was last true, in nanoseconds of CLOCK_BOOTTIME.
type savedEvidence struct {
	Machine  uint32           `json:"machine"`
	At       int64            `json:"at"`
	Evidence *fencing.History `json:"evidence"`
}

// readEvidence returns what the file says and how long ago that was true, or nil if it is not from this boot.
func readEvidence(runDir string) (known *fencing.History, age time.Duration) {
	var s savedEvidence
	b, err := bounded.ReadFile(evidenceFile(runDir), bounded.State)
	if err != nil || json.Unmarshal(b, &s) != nil || s.Machine != machineID() {
		return nil, 0
	}
	return s.Evidence, time.Duration(ccm.Boottime() - s.At)
}

// writeEvidence records what is true now. It does not sync, because the file matters only while this boot lasts.
func writeEvidence(runDir string, known *fencing.History) error {
	b, err := json.Marshal(savedEvidence{machineID(), ccm.Boottime(), known})
	if err != nil {
		return err
	}
	file := evidenceFile(runDir)
	if err := os.WriteFile(file+".new", b, 0o600); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}

// machineID identifies the running system: its boot, and in a container its network.
func machineID() uint32 {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return 0
	}
	network, _ := os.Readlink("/proc/self/ns/net") // a kernel without namespaces has one
	h := fnv.New32a()
	h.Write(append(boot, network...))
	return max(1, h.Sum32())
}
