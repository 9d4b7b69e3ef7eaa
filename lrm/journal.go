package lrm

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
)

// Leftover is what an earlier daemon of this boot left on this node.
type Leftover struct {
	// Op made the resource active, or was being executed.
	Op Op
	// InFlight tells that the operation's end is not known. Its script, if it
	// still ran and was no stop, was killed, as nobody would learn its result.
	InFlight bool
	// Active tells that the resource was believed active, Promoted that it was, or
	// may have been, in the promoted role.
	Active, Promoted bool
}

// journalLine is one line of the journal.
type journalLine struct {
	Boot string `json:"boot,omitempty"`
	// Cgroups, in the first line, holds the cgroups of the resources.
	Cgroups cgroup.Group `json:"cgroups,omitempty"`
	// Begin and End are the call id of a state-changing operation.
	Begin int `json:"begin,omitempty"`
	End   int `json:"end,omitempty"`
	// Group and Started identify the process group of call Begin.
	Group   int    `json:"group,omitempty"`
	Started uint64 `json:"started,omitempty"`
	// Active and Inactive name a resource; Promoted tells its role.
	Active   string `json:"active,omitempty"`
	Promoted bool   `json:"promoted,omitempty"`
	Inactive string `json:"inactive,omitempty"`
	Op       *Op    `json:"op,omitempty"`
}

// journalLimit is the least size at which a journal is written anew, in bytes.
const journalLimit = 1 << 20

// journal is the file by which a restarted daemon knows what was active or in
// flight. It is not synced: it matters while this boot lasts.
type journal struct {
	mu   sync.Mutex
	file string
	// cgroups is that of its first line, and does not change.
	cgroups cgroup.Group
	f       *os.File
	size    int64
	// base is the size after the last rewrite; the file may grow to twice that.
	base  int64
	state journalState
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

// journalState is what the lines add up to.
type journalState struct {
	cgroups cgroup.Group
	order   []string
	active  map[string]activeLine
	flight  map[int]journalLine
	// torn is the length of a last line that a crash has left incomplete.
	torn int64
	// lines is the number of the last line that was applied, or 0 if reading cannot go on from there.
	lines int
}

// activeLine is what the journal says of an active resource.
type activeLine struct {
	op       *Op
	promoted bool
}

func (s *journalState) apply(l journalLine) {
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

// ReadJournal returns what the journal of an earlier daemon of this boot says is
// active, in the order of the starts, and what was in flight. That there is no
// journal is no error, nor is a last line torn by a crash. With an error it returns
// what could be read, and more may be active.
func ReadJournal(file string) ([]Leftover, error) {
	s, err := readJournal(file)
	return s.leftovers(), err
}

func newJournalState() journalState {
	return journalState{active: map[string]activeLine{}, flight: map[int]journalLine{}}
}

func readJournal(file string) (journalState, error) { return new(journalPrefix).read(file) }

// read reads a journal, and parses only what follows the prefix if the file still begins with it.
func (p *journalPrefix) read(file string) (journalState, error) {
	s := newJournalState()
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return s, nil
	}
	if err == nil {
		defer f.Close()
		s, err = p.extend(f)
	}
	if errors.Is(err, errDamaged) {
		err = fmt.Errorf("%s: %w", file, err)
	}
	if err != nil {
		return s, fmt.Errorf("journal of the local resource manager: %w", err)
	}
	return s, nil
}

// read applies all lines that can be read.
func (s *journalState) read(r *bufio.Reader) (damage error) {
	for n := s.lines + 1; ; n++ {
		text, err := r.ReadBytes('\n')
		if err != nil && err != io.EOF {
			return err
		}
		var l journalLine
		switch parsed := json.Unmarshal(text, &l) == nil; {
		case n == 1 && (!parsed || l.Boot == ""): // no crash tears it: the file gets its name after this line
			return fmt.Errorf("line 1 %w", errDamaged)
		case n == 1 && l.Boot != bootID():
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

func (s *journalState) leftovers() []Leftover {
	var out []Leftover
	flying := map[string]bool{}
	for _, l := range s.flight {
		if l.Op != nil {
			a := s.active[l.Op.Resource]
			out = append(out, Leftover{Op: *l.Op, InFlight: true, Active: a.op != nil, Promoted: a.promoted})
			flying[l.Op.Resource] = true
		}
	}
	out = slices.Grow(out, len(s.order))
	for _, n := range s.order {
		if !flying[n] {
			out = append(out, Leftover{Op: *s.active[n].op, Active: true, Promoted: s.active[n].promoted})
		}
	}
	return out
}

// openJournal takes over the file of an earlier daemon and begins a new one with
// what still holds. The error is that of reading. A journal that cannot be written is still
// usable, and catches up when it can.
func openJournal(file string, cgroups cgroup.Group) (*journal, journalState, error) {
	old, err := readJournal(file)
	j := &journal{file: file, cgroups: cgroups, lines: map[string]int64{}, state: newJournalState()}
	for _, n := range old.order {
		j.state.apply(journalLine{Active: n, Op: old.active[n].op, Promoted: old.active[n].promoted})
	}
	if j.behind = j.rewrite(); j.behind != nil && err == nil && len(old.order)+len(old.flight) > 0 {
		j.resume(old)
	}
	return j, old, err
}

// resume appends to the file of an earlier daemon, which has reserved room for that.
func (j *journal) resume(old journalState) {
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
		j.put(journalLine{End: id})
	}
}

// rewrite replaces the file by one that says the present state. If that fails, the old one stays.
func (j *journal) rewrite() error {
	if err := os.MkdirAll(filepath.Dir(j.file), 0o755); err != nil {
		return fmt.Errorf("journal of the local resource manager: %w", err)
	}
	text := j.encode(journalLine{Boot: bootID(), Cgroups: j.cgroups})
	for _, n := range j.state.order {
		text = append(text, j.encode(journalLine{Active: n, Op: j.state.active[n].op, Promoted: j.state.active[n].promoted})...)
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
func (j *journal) room() int64 { return 16<<10 + 4*j.live }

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
func (j *journal) encode(l journalLine) []byte {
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

func (j *journal) put(l journalLine) {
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

// write adds a line.
func (j *journal) write(l journalLine) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.file == "" || j.closed {
		return
	}
	j.state.apply(l)
	j.put(l)
	if (j.behind != nil || j.size > max(journalLimit, 2*j.base) || !j.intact()) && j.rewrite() == nil {
		j.behind = nil
	}
}

// reserveError indicates a journal that is complete, but has no room for more resources.
type reserveError struct{ error }

func (e reserveError) Unwrap() error { return e.error }

// ready returns nil if the file says all that the journal was given, and has room for the stops.
func (j *journal) ready() error {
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
			return reserveError{err}
		}
		j.reserved = need
	}
	return nil
}

// intact reports whether nobody has removed, replaced or cut the file.
func (j *journal) intact() bool {
	open, err1 := j.f.Stat()
	named, err2 := os.Stat(j.file)
	return err1 == nil && err2 == nil && os.SameFile(open, named) && open.Size() == j.size
}

// activeOps returns the operations that have made resources active.
func (j *journal) activeOps() (ops []*Op) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, a := range j.state.active {
		ops = append(ops, a.op)
	}
	return ops
}

func (j *journal) close() {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed = true; j.f != nil {
		_ = j.f.Close()
		j.f = nil
	}
}

var bootID = sync.OnceValue(func() string {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return "unknown"
	}
	return strings.TrimSpace(string(b))
})

// takeError returns the first failure to write since it was last asked.
func (j *journal) takeError() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	err := j.err
	j.err = nil
	return err
}
