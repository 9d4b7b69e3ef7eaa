package lrm

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
)

// JournalReader follows the journal of another process, and remembers it for the case that
// it is damaged or removed. It is for one goroutine.
type JournalReader struct {
	file string
	// last is what the file said when it was last read in full, nil before that.
	last *journalState
	// settled is the file that last was read from, if any change would alter its date.
	settled os.FileInfo
	parsed  journalPrefix
}

// NewJournalReader returns a reader that has read nothing yet.
func NewJournalReader(file string) *JournalReader { return &JournalReader{file: file} }

// Read is [ReadJournal], but adds what was read last to a journal that cannot be read in full.
// It returns an error only if there is no such earlier reading.
func (r *JournalReader) Read() ([]Leftover, error) {
	s, damage := r.read()
	if r.last != nil {
		damage = nil
	}
	return s.leftovers(), damage
}

// Follow keeps up with the file as [JournalReader.Read] does, and reports whether that would succeed.
func (r *JournalReader) Follow() bool {
	_, damage := r.read()
	return damage == nil || r.last != nil
}

// Accept takes what can be read now for all that is active.
func (r *JournalReader) Accept() {
	s, _ := r.read() // the caller knows that nothing is missing
	r.last = &s
}

// Restore replaces a journal that cannot be read in full by what [JournalReader.Read] returns,
// and says what was wrong with it. Its writer must have ended.
func (r *JournalReader) Restore() (damage, err error) {
	s, damage := r.read()
	if damage == nil || r.last == nil {
		return damage, damage
	}
	j := &journal{file: r.file, cgroups: s.cgroups, lines: map[string]int64{}, state: s}
	defer j.close()
	return damage, j.rewrite()
}

func (r *JournalReader) read() (journalState, error) {
	info, missing := os.Stat(r.file)
	if old := r.settled; missing == nil && old != nil && os.SameFile(info, old) && info.ModTime().Equal(old.ModTime()) && info.Size() == old.Size() {
		return *r.last, nil
	}
	r.settled = nil
	s, err := r.parsed.read(r.file)
	if r.last != nil && len(r.last.order)+len(r.last.flight) > 0 {
		_, since := os.Stat(r.file)
		err = cmp.Or(err, missing, since) // no writer removes its journal
	}
	switch {
	case err == nil:
		if r.last = &s; missing == nil && time.Since(info.ModTime()) > time.Second {
			r.settled = info
		}
	case r.last != nil:
		// A line that releases a resource may be older than a lost one that starts it again.
		readable := s
		s = newJournalState()
		s.cgroups = r.last.cgroups
		for _, from := range []*journalState{r.last, &readable} {
			for _, name := range from.order {
				s.apply(journalLine{Active: name, Op: from.active[name].op, Promoted: from.active[name].promoted || s.active[name].promoted})
			}
			maps.Copy(s.flight, from.flight)
		}
	}
	return s, err
}

// recordedCgroups returns where the writer of a journal has the cgroups of its resources,
// or "" if that is not known or the writer's own cgroup is gone.
func recordedCgroups(file string) cgroup.Group {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	var first journalLine
	if json.NewDecoder(f).Decode(&first) != nil || first.Boot != bootID() {
		return ""
	}
	if _, err := os.Stat(filepath.Dir(string(first.Cgroups))); err != nil {
		return ""
	}
	return first.Cgroups
}
