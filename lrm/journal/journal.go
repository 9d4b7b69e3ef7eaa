package journal

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// sizeLimit is the least size at which a journal is written anew, in bytes.
const sizeLimit = 1 << 20

// Journal is the file by which a restarted daemon knows what was active or in
// flight. It is not synced: it matters while this boot lasts.
type Journal struct {
	mu   sync.Mutex
	file string
	// cgroups is that of its first line, and does not change.
	cgroups cgroup.Group
	f       *os.File
	size    int64
	// base is the size after the last rewrite; the file may grow to twice that.
	base  int64
	state State
	// err is the first failure to write; it is reported once.
	err error
	// behind is why the file does not say what state does, or nil.
	behind error
	// reserved is how much room the file system has set aside for the file.
	reserved int64
	// live is the size of the lines of all active resources, and lines that of each.
	live   int64
	lines  map[string]int64
	closed bool
}

// Open takes over the file of an earlier daemon and begins a new one with
// what still holds. The error is that of reading. A journal that cannot be written is still
// usable, and catches up when it can.
func Open(file string, cgroups cgroup.Group) (*Journal, State, error) {
	old, err := readState(file)
	j := &Journal{file: file, cgroups: cgroups, lines: map[string]int64{}, state: newJournalState()}
	for _, n := range old.order {
		j.state.apply(Line{Active: n, Op: old.active[n].op, Promoted: old.active[n].promoted})
	}
	if j.behind = j.rewrite(); j.behind != nil && err == nil && len(old.order)+len(old.flight) > 0 {
		j.resume(old)
	}
	return j, old, err
}

// resume appends to the file of an earlier daemon, which has reserved room for that.
func (j *Journal) resume(old State) {
	f, err := os.OpenFile(j.file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return
	}
	if old.torn > 0 { // it would make the next line unreadable
		end, _ := f.Seek(0, io.SeekEnd) // a regular file
		_ = f.Truncate(end - old.torn)
	}
	j.f, j.behind = f, nil
	j.size, _ = f.Seek(0, io.SeekEnd) // a regular file
	for id := range old.flight {
		j.put(Line{End: id})
	}
}

// rewrite replaces the file by one that says the present state. If that fails, the old one stays.
func (j *Journal) rewrite() error {
	if err := os.MkdirAll(filepath.Dir(j.file), 0o755); err != nil {
		return fmt.Errorf("journal of the local resource manager: %w", err)
	}
	text := j.encode(Line{Boot: procfs.BootID(), Cgroups: j.cgroups})
	for _, n := range j.state.order {
		text = append(text, j.encode(Line{Active: n, Op: j.state.active[n].op, Promoted: j.state.active[n].promoted})...)
	}
	for _, l := range j.state.flight {
		text = append(text, j.encode(l)...)
	}
	f, err := os.OpenFile(j.file+".new", os.O_CREATE|os.O_TRUNC|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("journal of the local resource manager: %w", err)
	}
	size := int64(len(text))
	if _, err = f.Write(text); err == nil {
		err = allocate(f, 0, size+j.room())
	}
	if err == nil {
		err = os.Rename(j.file+".new", j.file)
	}
	if err != nil {
		_, _ = f.Close(), os.Remove(j.file+".new")
		return fmt.Errorf("journal of the local resource manager: %w", err)
	}
	if j.f != nil {
		_ = j.f.Close()
	}
	j.f, j.size, j.base, j.reserved = f, size, size, size+j.room()
	return nil
}

// room is what the file needs to record the stops of all that is active, a few times over.
// Without those lines the guard would reset the node for resources that have stopped.
func (j *Journal) room() int64 { return 16<<10 + 4*j.live }

// allocate sets room aside for a part of a file, where its file system can.
func allocate(f *os.File, from, to int64) error {
	const step = 256 << 10 // a signal undoes a call, so each must be short
	for from < to {
		switch err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, from, min(step, to-from)); {
		case err == nil, errors.Is(err, unix.EOPNOTSUPP):
			from += step
		case !errors.Is(err, unix.EINTR):
			return &fs.PathError{Op: "reserve room for", Path: strings.TrimSuffix(f.Name(), ".new"), Err: err}
		}
	}
	return nil
}

// encode returns the text of a line, and keeps count of the room that is needed.
func (j *Journal) encode(l Line) []byte {
	b, err := json.Marshal(l)
	if err != nil {
		panic(err) // only strings and numbers
	}
	if name := cmp.Or(l.Active, l.Inactive); name != "" {
		j.live -= j.lines[name]
		if delete(j.lines, name); l.Active != "" {
			j.lines[name] = int64(len(b))
			j.live += int64(len(b))
		}
	}
	return append(b, '\n')
}

func (j *Journal) put(l Line) {
	b := j.encode(l)
	if j.f == nil {
		return
	}
	n, err := j.f.Write(b)
	if err == nil {
		j.size += int64(n)
		return
	}
	if j.behind, j.err = err, cmp.Or(j.err, err); n > 0 {
		_ = j.f.Truncate(j.size) // or the next line would be unreadable too
		j.reserved = 0
	}
}

// Write adds a line.
func (j *Journal) Write(l Line) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.file == "" || j.closed {
		return
	}
	j.state.apply(l)
	j.put(l)
	if (j.behind != nil || j.size > max(sizeLimit, 2*j.base) || !j.intact()) && j.rewrite() == nil {
		j.behind = nil
	}
}

// Ready returns nil if the file says all that the journal was given, and has room for the stops.
func (j *Journal) Ready() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.file == "" || j.closed {
		return nil
	}
	if j.behind != nil || !j.intact() {
		j.behind = j.rewrite()
		return j.behind
	}
	if need := j.size + j.room(); need > j.reserved {
		if err := allocate(j.f, j.reserved, need); err != nil {
			return lrmcore.ReserveError{Err: err}
		}
		j.reserved = need
	}
	return nil
}

// intact reports whether nobody has removed, replaced or cut the file.
func (j *Journal) intact() bool {
	open, err1 := j.f.Stat()
	named, err2 := os.Stat(j.file)
	return err1 == nil && err2 == nil && os.SameFile(open, named) && open.Size() == j.size
}

// ActiveOps returns the operations that have made resources active.
func (j *Journal) ActiveOps() (ops []*lrmcore.Op) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, a := range j.state.active {
		ops = append(ops, a.op)
	}
	return ops
}

// Close ends the writing. The file stays.
func (j *Journal) Close() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed = true; j.f != nil {
		_ = j.f.Close()
		j.f = nil
	}
}

// TakeError returns the first failure to write since it was last asked.
func (j *Journal) TakeError() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	err := j.err
	j.err = nil
	return err
}

// Kept reports whether the journal has a file. The zero value has none, and records nothing.
func (j *Journal) Kept() bool { return j.file != "" }

// Cgroups returns where the resources have their cgroups.
func (j *Journal) Cgroups() cgroup.Group { return j.cgroups }

// Behind says why the file does not have all that the journal was given, or returns nil.
func (j *Journal) Behind() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.behind
}

// File returns the path of the journal in a run directory.
func File(runDir string) string { return filepath.Join(runDir, "quorate-lrm.journal") }
