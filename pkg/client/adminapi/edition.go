package adminapi

import (
	"maps"
	"slices"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/config/hacf"
)

// Change is what ha.cf and authkeys are to say on every node and arbiter. It leaves alone the parts that are nil.
type Change struct {
	Voters agree.Voters `json:"voters,omitzero"`
	Timers Timers       `json:"timers,omitzero"`
	Links  *Links       `json:"links,omitzero"`
	// Lines are all lines that the other parts do not stand for, except those that may hold a secret.
	Lines []string  `json:"lines,omitzero"`
	Key   *Rotation `json:"key,omitzero"`
}

// Links are the ucast and bcast links to add and to delete. Others stay: through its line a removed node learns of its removal.
type Links struct {
	// Add may leave the interface and the port of a ucast link to each machine.
	Add  []hacf.Medium `json:"add,omitempty"`
	Drop []hacf.Medium `json:"drop,omitempty"`
	// Replaced are former addresses of voters. They are remembered, because their lines can only go when all voters run.
	Replaced []string `json:"replaced,omitempty"`
}

// Stage is how far a rotation has come. Each begins when all voters have completed the one before.
type Stage int

// The stages of a rotation.
const (
	// Accept: the voters add the new key.
	Accept Stage = iota
	// Send: they send with it.
	Send
	// Retire: they delete all others.
	Retire
)

// Rotation replaces the cluster's keys by one. It names keys by their digests only.
type Rotation struct {
	Digest string `json:"digest"`
	Stage  Stage  `json:"stage,omitempty"`
	// Without are the voters that are not waited for, and do not get the key.
	Without []string `json:"without,omitempty"`
	// Retired are the keys that this and earlier rotations replace.
	Retired []string `json:"retired,omitempty"`
}

// Part names a field of [Change].
type Part string

// The parts of a change.
const (
	PartVoters Part = "voters"
	PartTimers Part = "timers"
	PartLinks  Part = "links"
	PartLines  Part = "lines"
	PartKey    Part = "key"
)

// Entry is the last change of one part.
type Entry struct {
	Serial int64 `json:"serial"`
	// First is the voter that tries it before the others.
	First string `json:"first"`
	// Change has only that part, or none once an edit by hand has overruled it.
	Change Change `json:"change"`
}

// Edition has the last change of each part. Voters pass it on, so one that was down finds in it all that it has missed.
type Edition map[Part]Entry

// With returns the edition that follows e by a change.
func (e Edition) With(c Change, first string, now time.Time) Edition {
	// The time orders the changes of two commands that do not know of each other.
	serial := now.UnixNano()
	for _, entry := range e {
		serial = max(serial, entry.Serial+1)
	}
	next := Edition{}
	maps.Copy(next, e)
	put := func(part Part, named bool, only Change) {
		if named {
			next[part] = Entry{serial, first, only}
		}
	}
	timers := Timers{}
	maps.Copy(timers, e[PartTimers].Change.Timers)
	maps.Copy(timers, c.Timers)
	put(PartVoters, c.Voters != nil, Change{Voters: c.Voters})
	put(PartTimers, c.Timers != nil, Change{Timers: timers})
	put(PartLinks, c.Links != nil, Change{Links: c.Links})
	put(PartLines, c.Lines != nil, Change{Lines: c.Lines})
	put(PartKey, c.Key != nil, Change{Key: c.Key})
	return next
}

// Merge returns the newest entries of two editions, and whether other has any that e lacks.
func (e Edition) Merge(other Edition) (merged Edition, news bool) {
	merged = Edition{}
	maps.Copy(merged, e)
	for part, theirs := range other {
		ours := e[part]
		further := ours.Change.Key != nil && theirs.Change.Key != nil && theirs.Change.Key.Stage > ours.Change.Key.Stage
		if theirs.Serial > ours.Serial || theirs.Serial == ours.Serial && further {
			merged[part], news = theirs, true
		}
	}
	return merged, news
}

// Covers reports whether e has all that other has.
func (e Edition) Covers(other Edition) bool {
	_, news := e.Merge(other)
	return !news
}

// Rotation returns the last rotation of the key, or nil.
func (e Edition) Rotation() *Rotation { return e[PartKey].Change.Key }

// Replaced returns [Links.Replaced] of the last change of links.
func (e Edition) Replaced() []string {
	if links := e[PartLinks].Change.Links; links != nil {
		return links.Replaced
	}
	return nil
}

// HACF returns what some parts change in ha.cf.
func (e Edition) HACF(parts ...Part) Change {
	of := func(part Part) Change {
		if slices.Contains(parts, part) {
			return e[part].Change
		}
		return Change{}
	}
	return Change{Voters: of(PartVoters).Voters, Timers: of(PartTimers).Timers, Links: of(PartLinks).Links, Lines: of(PartLines).Lines}
}

// Sync is a question to a node or arbiter about its files. A [Report] answers it.
type Sync struct {
	// Edition is merged with that of the voter, which then brings its files up to date by itself.
	Edition Edition `json:"edition,omitempty"`
	// Sealed is the new key of Edition, encrypted to [Report.Recipient].
	Sealed []byte `json:"sealed,omitempty"`
	// Check is refused if the voter could not take it. Nothing is changed.
	Check *Change `json:"check,omitempty"`
	// Describe asks for [Report.Host].
	Describe bool `json:"describe,omitempty"`
	// Leave stops the daemon in order, for its removal.
	Leave bool `json:"leave,omitempty"`
}

// Report tells how far a voter is.
type Report struct {
	Edition Edition `json:"edition,omitempty"`
	// Pending are the parts of Edition that are not in force yet.
	Pending []Part `json:"pending,omitempty"`
	// Ready: it has quorum, is not about to restart, and the cluster has settled.
	Ready bool `json:"ready,omitempty"`
	// Failure is why its last Failures attempts to take the pending parts have failed.
	Failure  string `json:"failure,omitempty"`
	Failures int    `json:"failures,omitempty"`
	// Keys are the digests of its keys, and Sends that of the one that it sends with.
	Keys  []string `json:"keys"`
	Sends string   `json:"sends"`
	// Recipient is a public key that lasts as long as the daemon.
	Recipient []byte `json:"recipient"`
	Host      *Host  `json:"host,omitempty"`
}

// Restarts reports whether the voter has yet to restart with another ha.cf.
func (r *Report) Restarts() bool {
	return slices.ContainsFunc(r.Pending, func(p Part) bool { return p != PartKey })
}
