package sim

import (
	"encoding/binary"
	"errors"
	"hash/fnv"
	"time"

	"github.com/quorate/quorate/pkg/node/nodecore"
)

// app is the replicated configuration with the list of the changes that made
// it, which invariant I4 is about.
type app struct {
	s   *sim
	rep *nodecore.State
	log []logged
}

// logged is one change: its number, and what identifies it.
type logged struct{ seq, id uint64 }

// changeID identifies a change.
func changeID(change []byte) uint64 {
	h := fnv.New64a()
	h.Write(change)
	return h.Sum64()
}

// Snapshot implements [agree.App].
func (a *app) Snapshot() []byte {
	b := binary.BigEndian.AppendUint32(nil, uint32(len(a.log)))
	for _, l := range a.log {
		b = binary.BigEndian.AppendUint64(b, l.seq)
		b = binary.BigEndian.AppendUint64(b, l.id)
	}
	return append(b, a.rep.Snapshot()...)
}

var errApp = errors.New("the state is not one of the simulator's")

// cutLog splits a snapshot into the log and the replica's part.
func cutLog(b []byte) (list []logged, rest []byte, err error) {
	if len(b) < 4 {
		return nil, nil, errApp
	}
	n := int(binary.BigEndian.Uint32(b))
	if b = b[4:]; len(b) < 16*n {
		return nil, nil, errApp
	}
	list = make([]logged, n)
	for i := range list {
		list[i] = logged{binary.BigEndian.Uint64(b), binary.BigEndian.Uint64(b[8:])}
		b = b[16:]
	}
	return list, b, nil
}

// Restore implements [agree.App].
func (a *app) Restore(b []byte) error {
	list, rest, err := cutLog(b)
	if err != nil {
		return err
	}
	if err := a.rep.Restore(rest); err != nil {
		return err
	}
	a.log = list
	return nil
}

// Empty implements [agree.Keeper].
func (a *app) Empty(b []byte) bool {
	_, rest, err := cutLog(b)
	return err == nil && a.rep.Empty(rest)
}

// Apply implements [agree.App].
func (a *app) Apply(seq uint64, change []byte) error {
	before := a.rep.Root()
	if err := a.rep.Apply(seq, change); err != nil {
		return err
	}
	if root := a.rep.Root(); root != before {
		a.s.checks.noteConfiguration(root)
	}
	a.log = append(a.log, logged{seq, changeID(change)})
	return nil
}

// Digest implements [agree.App].
func (a *app) Digest() string { return a.rep.Digest() }

// Awaits implements [agree.Awaiter].
func (a *app) Awaits(node string) bool { return a.rep.Awaits(node) }

// QuickTakeover implements [agree.Quick].
func (a *app) QuickTakeover(node string) time.Duration { return a.rep.QuickTakeover(node) }

func (a *app) Reserves(node string, pair bool) bool { return a.rep.Reserves(node, pair) }

func (a *app) RecordStore(node, store string) { a.rep.RecordStore(node, store) }

func (a *app) RetiredStores(node string) []string { return a.rep.RetiredStores(node) }

// upTo is the part of the log with numbers up to seq.
func upTo(log []logged, seq uint64) []logged {
	for len(log) > 0 && log[len(log)-1].seq > seq {
		log = log[:len(log)-1]
	}
	return log
}

// Rank implements [agree.Ranker].
func (a *app) Rank() []byte { return a.rep.Rank() }
