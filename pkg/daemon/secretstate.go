package daemon

import (
	"maps"
	"slices"
	"sync"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/auth/secrets"
	"github.com/quorate/quorate/pkg/finding"
)

// secretState is what a daemon knows of the secrets beyond their file. Its lock is never
// held during I/O, so the owner goroutine may take it.
type secretState struct {
	// changed wakes shareSecrets.
	changed chan struct{}

	mu sync.Mutex
	// newest is all that this daemon has read or received. A file that cannot take it, or
	// that has lost it, is written again from here.
	newest secrets.Set
	// unstored is why the file lacks some of it, unsent why a member may.
	unstored error
	unsent   map[string]error
}

func newSecretState() *secretState {
	return &secretState{changed: make(chan struct{}, 1), unsent: map[string]error{}}
}

// learn takes entries that are newer than the known ones, and returns all.
func (s *secretState) learn(entries secrets.Set) secrets.Set {
	s.mu.Lock()
	defer s.mu.Unlock()
	if all := s.newest.Merge(entries); !slices.Equal(all, s.newest) {
		s.newest = all
		select {
		case s.changed <- struct{}{}:
		default:
		}
	}
	return s.newest
}

// stored records the outcome of a write, and reports whether it ended or began a failure.
func (s *secretState) stored(err error) (news bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	news, s.unstored = (err == nil) != (s.unstored == nil), err
	return news
}

// sent records the outcome of a copy to a member, and reports whether it began a failure.
func (s *secretState) sent(member string, err error) (news bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	news = err != nil && s.unsent[member] == nil
	s.unsent[member] = err
	return news
}

// problems are the findings of the status about secrets.
func (s *secretState) problems(self string, view ccm.View) (out finding.List) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.unstored != nil {
		out.Add(finding.SecretsUnstored, self, s.unstored.Error())
	}
	for _, member := range slices.Sorted(maps.Keys(s.unsent)) {
		if s.unsent[member] != nil && view.Quorum && view.Has(member) {
			// Every node says the same of it, so that the status shows one finding.
			out.Add(finding.SecretsUnsent, member)
		}
	}
	return out
}
