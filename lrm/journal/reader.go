package journal

import (
	"cmp"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Reader follows the journal of another process, and remembers it for the case that
// it is damaged or removed. It is for one goroutine.
type Reader struct {
	file string
	// last is what the file said when it was last read in full, nil before that.
	last *State
	// settled is the file that last was read from, if any change would alter its date.
	settled os.FileInfo
	parsed  prefix
}

// NewReader returns a reader that has read nothing yet.
func NewReader(file string) *Reader { return &Reader{file: file} }

// Read is [Read], but adds what was read last to a journal that cannot be read in full.
// It returns an error only if there is no such earlier reading.
func (r *Reader) Read() ([]lrmcore.Leftover, error) {
	s, damage := r.read()
	if r.last != nil {
		damage = nil
	}
	return s.Leftovers(), damage
}

// Follow keeps up with the file as [Reader.Read] does, and reports whether that would succeed.
func (r *Reader) Follow() bool {
	_, damage := r.read()
	return damage == nil || r.last != nil
}

// Accept takes what can be read now for all that is active.
func (r *Reader) Accept() {
	s, _ := r.read() // the caller knows that nothing is missing
	r.last = &s
}

// Restore replaces a journal that cannot be read in full by what [Reader.Read] returns,
// and says what was wrong with it. Its writer must have ended.
func (r *Reader) Restore() (damage, err error) {
	s, damage := r.read()
	if damage == nil || r.last == nil {
		return damage, damage
	}
	j := &Journal{file: r.file, cgroups: s.cgroups, lines: map[string]int64{}, state: s}
	defer j.Close()
	return damage, j.rewrite()
}

func (r *Reader) read() (State, error) {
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
		for _, from := range []*State{r.last, &readable} {
			for _, name := range from.order {
				s.apply(Line{Active: name, Op: from.active[name].op, Promoted: from.active[name].promoted || s.active[name].promoted})
			}
			maps.Copy(s.flight, from.flight)
		}
	}
	return s, err
}

// RecordedCgroups returns where the writer of a journal has the cgroups of its resources,
// or "" if that is not known or the writer's own cgroup is gone.
func RecordedCgroups(file string) cgroup.Group {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	var first Line
	if json.NewDecoder(f).Decode(&first) != nil || first.Boot != procfs.BootID() {
		return ""
	}
	if _, err := os.Stat(filepath.Dir(string(first.Cgroups))); err != nil {
		return ""
	}
	return first.Cgroups
}
