package nodecore

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/register"
)

// registerState is the part of the replicated state that holds the registers. It is never modified.
type registerState struct {
	Values register.Set `json:"values,omitempty"`
	// Dropped is the highest revision of a register that went with its primitive.
	Dropped uint64 `json:"dropped,omitempty"`
	// Alone rises with each write that half of a pair has made while the other was down.
	Alone uint64 `json:"alone,omitempty"`
}

// used reports whether a register has ever been written.
func (r *registerState) used() bool { return len(r.Values) > 0 || r.Dropped > 0 }

// registerWrite is the change that replaces one register.
type registerWrite struct {
	Primitive string `json:"primitive"`
	Expect    uint64 `json:"expect"`
	register.Register
	// Alone is set by the DC: see [registerState].
	Alone bool `json:"alone,omitempty"`
}

// What begins a write, which no encoded cib.Op does, and the comment with the registers in a snapshot.
var writeHead, registersHead = []byte("register:"), []byte("<!--registers ")

func (w registerWrite) encode() []byte { return pack(writeHead, w, nil) }

func (s *State) applyWrite(text []byte) error {
	w, err := unpack[registerWrite](text)
	if err != nil {
		return err
	}
	next := *s.registers.Load()
	switch {
	case !slices.Contains(primitives(s.Root()), w.Primitive):
		return fmt.Errorf("%w: the configuration has no primitive %s", cib.ErrNoSuchObject, w.Primitive)
	case next.Values[w.Primitive].Revision != w.Expect, w.Expect == 0 && w.Revision <= next.Dropped:
		return fmt.Errorf("%w: the register of %s has another revision", cib.ErrOld, w.Primitive)
	}
	values := register.Set{}
	maps.Copy(values, next.Values)
	values[w.Primitive] = w.Register
	if next.Values = values; w.Alone {
		next.Alone = max(next.Alone+1, w.Revision)
	}
	s.registers.Store(&next)
	s.news()
	return nil
}

// dropRegisters follows a change of the configuration.
func (s *State) dropRegisters() {
	old := s.registers.Load()
	if len(old.Values) == 0 {
		return
	}
	next, configured := registerState{register.Set{}, old.Dropped, old.Alone}, primitives(s.Root())
	for id, r := range old.Values {
		if slices.Contains(configured, id) {
			next.Values[id] = r
		} else {
			next.Dropped = max(next.Dropped, r.Revision)
		}
	}
	if len(next.Values) < len(old.Values) {
		s.registers.Store(&next)
		s.news()
	}
}

func primitives(root *cib.Element) (ids []string) {
	root.Path("configuration", "resources").Walk(func(e *cib.Element) bool {
		if e.Name == "primitive" {
			ids = append(ids, e.ID())
		}
		return true
	})
	return ids
}

// Rank implements [agree.Ranker]. When the halves of a pair meet, the one that last wrote a register by itself
// wins, because data depends on that write. Without such a write, their configurations decide.
func (s *State) Rank() []byte {
	alone := s.registers.Load().Alone
	if alone == 0 {
		return s.configurationRank()
	}
	return append(binary.BigEndian.AppendUint64([]byte{0xff}, alone), s.configurationRank()...)
}
