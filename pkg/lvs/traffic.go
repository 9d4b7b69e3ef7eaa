package lvs

import (
	"encoding/json"
	"path/filepath"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// This file carries a director's counters to the metrics of its node. They change all the
// time, so they go through a local file and not, like a [Report], through the CIB.

// Traffic is what the kernel has counted since it got a service or server.
type Traffic struct {
	Connections uint64 `json:"connections"`
	// InBytes came from clients, and OutBytes went to them.
	InBytes  uint64 `json:"in_bytes"`
	OutBytes uint64 `json:"out_bytes"`
}

// ServiceCounters are those of a virtual service on one director.
type ServiceCounters struct {
	Name     string `json:"name"`
	Protocol string `json:"protocol"`
	// Traffic is nil if the kernel's counters are not known. Zeros would pass for a reset.
	Traffic *Traffic         `json:"traffic,omitempty"`
	Servers []ServerCounters `json:"servers"`
}

// ServerCounters are those of a real server.
type ServerCounters struct {
	Address      string   `json:"address"`
	Traffic      *Traffic `json:"traffic,omitempty"`
	FailedChecks uint64   `json:"failed_checks"`
}

// CountersFile is the file of the director of a [Report.Source], beside the daemon's run directory.
func CountersFile(runDir, source string) string {
	return filepath.Join(filepath.Dir(runDir), "ldirectord."+filepath.Base(source)+".counters")
}

// WriteCounters replaces the file.
func WriteCounters(path string, services []ServiceCounters) error {
	text, _ := json.Marshal(services) // strings and numbers only
	return atomicfile.Write(path, text)
}

// ReadCounters reads what [WriteCounters] wrote.
func ReadCounters(path string) (services []ServiceCounters, err error) {
	text, err := bounded.ReadFile(path, bounded.State)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(text, &services)
	return services, err
}
