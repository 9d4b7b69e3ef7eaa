package journal

import (
	"bufio"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
)

// read reads a journal, and parses only what follows the prefix if the file still begins with it.
func (p *prefix) read(file string) (State, error) {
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

// prefix is the beginning of a journal that has been parsed already. The guard reads the
// file many times a deadtime; a checksum notices damage as well as parsing does, and costs far less.
type prefix struct {
	size  int64
	sum   uint64
	state State
}

var journalSeed = maphash.MakeSeed()

// extend returns what a whole file says. One that ends with a complete line becomes the new prefix.
func (p *prefix) extend(f io.ReadSeeker) (State, error) {
	var hash maphash.Hash
	hash.SetSeed(journalSeed)
	s := newJournalState()
	if p.size > 0 {
		if _, err := io.CopyN(&hash, f, p.size); err == nil && hash.Sum64() == p.sum {
			s = State{cgroups: p.state.cgroups, order: slices.Clone(p.state.order), active: maps.Clone(p.state.active), flight: maps.Clone(p.state.flight), lines: p.state.lines}
		} else if _, err := f.Seek(0, io.SeekStart); err != nil {
			return s, err
		} else {
			hash.Reset()
		}
	}
	if err := s.read(bufio.NewReader(io.TeeReader(f, &hash))); err != nil {
		return s, err
	}
	if size, err := f.Seek(0, io.SeekCurrent); err == nil && s.lines > 0 && s.torn == 0 {
		*p = prefix{size, hash.Sum64(), s}
	}
	return s, nil
}
