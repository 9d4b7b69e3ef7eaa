package journal

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Line is one line of the journal.
type Line struct {
	Boot string `json:"boot,omitempty"`
	// Cgroups, in the first line, holds the cgroups of the resources.
	Cgroups cgroup.Group `json:"cgroups,omitempty"`
	lrmcore.Change
	// Group and Started identify the process group of call Begin.
	Group   int    `json:"group,omitempty"`
	Started uint64 `json:"started,omitempty"`
}

// State is what the lines add up to.
type State struct {
	cgroups cgroup.Group
	order   []string
	active  map[string]activeLine
	flight  map[int]Line
	// torn is the length of a last line that a crash has left incomplete.
	torn int64
	// lines is the number of the last line that was applied, or 0 if reading cannot go on from there.
	lines int
}

// activeLine is what the journal says of an active resource.
type activeLine struct {
	op       *lrmcore.Op
	promoted bool
}

func (s *State) apply(l Line) {
	switch {
	case l.Boot != "":
		s.cgroups = l.Cgroups
	case l.Active != "" && l.Op != nil:
		if s.active[l.Active].op == nil {
			s.order = append(s.order, l.Active)
		}
		s.active[l.Active] = activeLine{l.Op, l.Promoted}
	case l.Inactive != "":
		delete(s.active, l.Inactive)
		for i, n := range s.order {
			if n == l.Inactive {
				s.order = append(s.order[:i], s.order[i+1:]...)
				break
			}
		}
	case l.Begin != 0:
		if old, ok := s.flight[l.Begin]; ok && l.Op == nil {
			l.Op = old.Op
		}
		s.flight[l.Begin] = l
	case l.End != 0:
		delete(s.flight, l.End)
	}
}

// errDamaged indicates a journal that holds something else than its writer has written.
var errDamaged = errors.New("is damaged")

// Read returns what the journal of an earlier daemon of this boot says is
// active, in the order of the starts, and what was in flight. That there is no
// journal is no error, nor is a last line torn by a crash. With an error it returns
// what could be read, and more may be active.
func Read(file string) ([]lrmcore.Leftover, error) {
	s, err := readState(file)
	return s.Leftovers(), err
}

func newJournalState() State {
	return State{active: map[string]activeLine{}, flight: map[int]Line{}}
}

func readState(file string) (State, error) { return new(prefix).read(file) }

// read applies all lines that can be read.
func (s *State) read(r *bufio.Reader) (damage error) {
	for n := s.lines + 1; ; n++ {
		text, err := r.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return err
		}
		var l Line
		switch parsed := json.Unmarshal(text, &l) == nil; {
		case n == 1 && (!parsed || l.Boot == ""): // no crash tears it: the file gets its name after this line
			return fmt.Errorf("line 1 %w", errDamaged)
		case n == 1 && l.Boot != procfs.BootID():
			return nil
		case parsed:
			s.apply(l)
			if s.lines = n; err == io.EOF {
				s.lines = 0 // its newline is still to come
			}
		case err == io.EOF:
			s.torn = int64(len(text))
		case damage == nil:
			damage = fmt.Errorf("line %d %w", n, errDamaged)
		}
		if err != nil {
			return damage
		}
	}
}

// Leftovers returns what is in flight, and then the other active resources in the order of their starts.
func (s *State) Leftovers() []lrmcore.Leftover {
	var out []lrmcore.Leftover
	flying := map[string]bool{}
	for _, l := range s.flight {
		if l.Op != nil {
			a := s.active[l.Op.Resource]
			out = append(out, lrmcore.Leftover{Op: *l.Op, InFlight: true, Active: a.op != nil, Promoted: a.promoted})
			flying[l.Op.Resource] = true
		}
	}
	out = slices.Grow(out, len(s.order))
	for _, n := range s.order {
		if !flying[n] {
			out = append(out, lrmcore.Leftover{Op: *s.active[n].op, Active: true, Promoted: s.active[n].promoted})
		}
	}
	return out
}

// Cgroups returns where the writer had the cgroups of its resources, or "".
func (s *State) Cgroups() cgroup.Group { return s.cgroups }

// Active returns the active resources in the order of their starts, as if nothing were in flight.
func (s *State) Active() (out []lrmcore.Leftover) {
	for _, name := range s.order {
		out = append(out, lrmcore.Leftover{Op: *s.active[name].op, Active: true, Promoted: s.active[name].promoted})
	}
	return out
}

// InFlight returns the lines of the operations that have begun and not ended.
func (s *State) InFlight() []Line { return slices.Collect(maps.Values(s.flight)) }
