package lrm

import (
	"bufio"
	"hash/maphash"
	"io"
	"maps"
	"slices"
)

// journalPrefix is the beginning of a journal that has been parsed already. The guard reads the
// file many times a deadtime; a checksum notices damage as well as parsing does, and costs far less.
type journalPrefix struct {
	size  int64
	sum   uint64
	state journalState
}

var journalSeed = maphash.MakeSeed()

// extend returns what a whole file says. One that ends with a complete line becomes the new prefix.
func (p *journalPrefix) extend(f io.ReadSeeker) (journalState, error) {
	var hash maphash.Hash
	hash.SetSeed(journalSeed)
	s := newJournalState()
	if p.size > 0 {
		if _, err := io.CopyN(&hash, f, p.size); err == nil && hash.Sum64() == p.sum {
			s = journalState{cgroups: p.state.cgroups, order: slices.Clone(p.state.order), active: maps.Clone(p.state.active), flight: maps.Clone(p.state.flight), lines: p.state.lines}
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
		*p = journalPrefix{size, hash.Sum64(), s}
	}
	return s, nil
}
