package director

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/quorate/quorate/pkg/lvs/ldirectord"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Health is what is known of servers, by service and address.
type Health map[string]ServerHealth

// ServerHealth is what is known of one server.
type ServerHealth struct {
	Up       bool      `json:"up"`
	Since    time.Time `json:"since"`
	Failures int       `json:"failures,omitempty"`
	Why      string    `json:"why,omitempty"`
	Mailed   time.Time `json:"mailed,omitzero"`
	// Held tells that it is in maintenance, Removed that people took it out of the table.
	Held    bool `json:"held,omitempty"`
	Removed bool `json:"removed,omitempty"`
}

func healthKey(s *service, r *server) string { return s.key + " " + r.Addr.String() }

// Health returns what is known of all servers that are checked.
func (m *Machine) Health() Health {
	h := Health{}
	for _, s := range m.services {
		for _, r := range s.servers {
			if s.Mode == ldirectord.Checked && r.known {
				h[healthKey(s, r)] = ServerHealth{r.up, r.since, r.failures, r.why, r.mailed, r.held, r.removed}
			}
		}
	}
	return h
}

// healthAge is how old a file of health may be: what was true long ago is unknown.
const healthAge = 5 * time.Minute

// memory is what a daemon leaves to the next.
type memory struct {
	Health Health `json:"health"`
	// Services are the keys of those that it had put into the kernel.
	Services []string `json:"services"`
}

// readMemory reads a file that writeMemory wrote; none is no error. Health that is too
// old is left out.
func readMemory(file string, now time.Time) (m memory, err error) {
	b, err := bounded.ReadFile(file, bounded.State)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err != nil {
		return m, err
	}
	if err := json.Unmarshal(b, &m); err != nil {
		return memory{}, err
	}
	if fi, err := os.Stat(file); err != nil || now.Sub(fi.ModTime()) > healthAge {
		m.Health = nil
	}
	return m, nil
}

// memory is what is to be kept.
func (m *Machine) memory() memory {
	return memory{Health: m.Health(), Services: m.kernelKeys()}
}

func writeMemory(file string, m memory) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return atomicfile.Write(file, b)
}
