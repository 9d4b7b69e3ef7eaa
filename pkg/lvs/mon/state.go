package mon

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// State is what a run of the daemon leaves to the next.
type State struct {
	// Boot names the run of the machine (/proc/sys/kernel/random/boot_id): what alerts
	// have done to its kernel is gone in the next.
	Boot     string
	Services map[string]KeptService
	Hosts    []string `json:",omitempty"`
	Watches  []string `json:",omitempty"`
}

// KeptService is a service with the alerts of its periods.
type KeptService struct {
	Kept
	Disabled bool                 `json:",omitempty"`
	Periods  map[string]KeptRules `json:",omitempty"`
}

// KeptRules is what the alerts of a period have done.
type KeptRules struct {
	Last time.Time
	Sent int
}

// State returns what is to be kept.
func (m *Machine) State(boot string) *State {
	st := &State{Boot: boot, Services: map[string]KeptService{}}
	for _, s := range m.services {
		k := KeptService{Kept: s.Kept, Disabled: s.disabled, Periods: map[string]KeptRules{}}
		for _, r := range s.rules {
			if !r.last.IsZero() || r.sent > 0 {
				k.Periods[r.Label] = KeptRules{r.last, r.sent}
			}
		}
		st.Services[s.group+":"+s.Name] = k
	}
	for h := range m.hosts {
		st.Hosts = append(st.Hosts, h)
	}
	for w := range m.watches {
		st.Watches = append(st.Watches, w)
	}
	return st
}

// restore takes what was kept, as far as the configuration still has it.
func (m *Machine) restore(st *State) {
	if st == nil {
		return
	}
	for _, h := range st.Hosts {
		m.hosts[h] = true
	}
	for _, w := range st.Watches {
		m.watches[w] = m.cfg.Groups[w] != nil
	}
	for _, s := range m.services {
		k, ok := st.Services[s.group+":"+s.Name]
		if !ok {
			continue
		}
		if s.disabled = k.Disabled; st.Boot == "" {
			continue
		}
		s.Kept = k.Kept
		for _, r := range s.rules {
			r.last, r.sent = k.Periods[r.Label].Last, k.Periods[r.Label].Sent
		}
	}
}

// readState reads the file of the last run. Of another run of the machine only what is
// disabled counts.
func readState(file, boot string) (*State, error) {
	b, err := bounded.ReadFile(file, bounded.State)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var st State
	if err := json.Unmarshal(b, &st); err != nil {
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	if st.Boot != boot {
		st.Boot = ""
	}
	return &st, nil
}

func writeState(file string, st *State) error {
	b, err := json.Marshal(st)
	if err != nil {
		return err
	}
	return atomicfile.Write(file, b)
}

// disabledList is what is disabled, as clients see it.
func (m *Machine) disabledList() (out []string) {
	for _, w := range m.cfg.Watches {
		var hosts []string
		for _, h := range m.cfg.Groups[w.Group] {
			if m.hosts[h] {
				hosts = append(hosts, h)
			}
		}
		if len(hosts) > 0 {
			out = append(out, "group "+w.Group+": "+strings.Join(hosts, " "))
		}
	}
	for _, w := range m.cfg.Watches {
		if m.watches[w.Group] {
			out = append(out, "watch "+w.Group)
		}
	}
	for _, s := range m.services {
		if s.disabled {
			out = append(out, "watch "+s.group+" service "+s.Name)
		}
	}
	return out
}

// serviceOf returns the service that two words name.
func (m *Machine) serviceOf(words []string) *service {
	if len(words) < 2 {
		return nil
	}
	return m.find(Ref{Group: words[0], Service: words[1]})
}
