package nodecore

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// State is the replicated state: the configuration, and beside it the terms that the nodes
// have published and the registers. A publication has the form of a deletion, and the terms in a snapshot are a
// comment after the document. The digest leaves them out.
type State struct {
	*Replica
	terms     atomic.Pointer[map[string]exclusion.Terms]
	versions  atomic.Uint64 // counts the configurations
	news      func()
	pair      atomic.Pointer[pairEvidence] // nil until a node has read its rules
	stores    atomic.Pointer[storeHistory]
	epochs    atomic.Pointer[exclusion.Epochs]
	registers atomic.Pointer[registerState]
	// restoring are the epochs of the snapshot that is being restored, or nil.
	restoring *exclusion.Epochs
}

// NewState returns the state of a new cluster. configured and published are called after a
// change of the configuration and of the terms, and must return at once.
func NewState(configured, published func()) *State {
	s := &State{news: published}
	s.Replica = NewReplica(func() { s.followEdit(); s.versions.Add(1); configured() })
	s.epochs.Store(new(exclusion.Epochs{}.Of(s.Root())))
	s.terms.Store(&map[string]exclusion.Terms{})
	s.stores.Store(&storeHistory{})
	s.registers.Store(&registerState{})
	return s
}

// Epochs returns those of the newest configuration, which they include.
func (s *State) Epochs() exclusion.Epochs { return *s.epochs.Load() }

// followEdit brings the epochs up to date. The replica does not tell of the changes that it loads from disk.
func (s *State) followEdit() {
	if s.restoring != nil {
		s.epochs.Store(new(s.restoring.Of(s.Root())))
		s.restoring = nil
	}
	s.epochs.Store(new(s.Epochs().After(s.Root())))
}

// Terms returns the published terms by node. The caller must not modify them.
func (s *State) Terms() map[string]exclusion.Terms { return *s.terms.Load() }

// KeptElsewhere reports whether a node other than self has published that it leaves one of the primitives
// as it is, for example in maintenance.
func (s *State) KeptElsewhere(self string, primitives []string) bool {
	for node, t := range s.Terms() {
		if node != self && !t.Assumed && slices.ContainsFunc(primitives, func(id string) bool { return t.Holds[id] == exclusion.Kept }) {
			return true
		}
	}
	return false
}

// Awaits implements [agree.Awaiter]: a node matters while it has a hold that time ends.
func (s *State) Awaits(node string) bool {
	for _, hold := range s.Terms()[node].Holds {
		if hold < exclusion.Unbounded {
			return true
		}
	}
	return false
}

// QuickTakeover implements [agree.Quick].
func (s *State) QuickTakeover(node string) time.Duration { return s.Terms()[node].QuickTakeover }

// publication is a change of one node's terms.
type publication struct {
	Node  string          `json:"node"`
	Terms exclusion.Terms `json:"terms"`
	// Expired tells that the DC shortens the terms of this serial, having the evidence.
	Expired bool `json:"expired,omitempty"`
}

// What encloses the terms in a change and in a snapshot. The changes of clients carry a
// date, so none of them begins like this.
var (
	changeHead, changeTail, _ = bytes.Cut(cib.EncodeOp(cib.Op{Verb: cib.VerbDelete, Scope: "nodes", XML: cib.New("terms", "id", "terms", "value", "*")}), []byte("*"))
	trailerHead, trailerTail  = []byte("<!--terms "), []byte("-->")
	epochsHead                = []byte("<!--epochs ")
)

type packed interface {
	publication | map[string]exclusion.Terms | storeHistory | *exclusion.Epochs | registerState | registerWrite
}

func pack[T packed](head []byte, v T, tail []byte) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // only strings and numbers
	}
	return append(base64.StdEncoding.AppendEncode(slices.Clone(head), b), tail...)
}

func unpack[T packed](text []byte) (v T, err error) {
	b, err := base64.StdEncoding.AppendDecode(nil, text)
	if err == nil {
		err = json.Unmarshal(b, &v)
	}
	if err != nil {
		return v, fmt.Errorf("replicated state: %w", err)
	}
	return v, nil
}

func (p publication) encode() []byte { return pack(changeHead, p, changeTail) }

// Apply implements [agree.App].
func (s *State) Apply(seq uint64, change []byte) error {
	if text, ok := bytes.CutPrefix(change, writeHead); ok {
		return s.applyWrite(text)
	}
	text, ok := bytes.CutPrefix(change, changeHead)
	if !ok {
		defer s.dropRegisters()
		defer s.countOwnEdit(s.Root())
		defer s.followEdit()
		return s.Replica.Apply(seq, change)
	}
	p, err := unpack[publication](bytes.TrimSuffix(text, changeTail))
	if err != nil {
		return err
	}
	if serial := s.Terms()[p.Node].Serial; p.Expired && p.Terms.Serial != serial || !p.Expired && p.Terms.Serial <= serial {
		return nil // overtaken
	}
	terms := map[string]exclusion.Terms{}
	maps.Copy(terms, s.Terms())
	terms[p.Node] = p.Terms
	s.terms.Store(&terms)
	s.news()
	return nil
}

// Snapshot implements [agree.App].
func (s *State) Snapshot() []byte {
	b := s.Replica.Snapshot()
	stores, epochs := s.history(), s.epochs.Load()
	if registers := s.registers.Load(); registers.used() {
		b = append(b, pack(registersHead, *registers, trailerTail)...)
	}
	if epochs.Last > 0 { // version 0.3.0 reads the comments from the end, and does not get this far
		b = append(b, pack(epochsHead, epochs, trailerTail)...)
	}
	if len(stores.Stores) > 0 {
		b = append(b, pack(storesHead, stores, trailerTail)...)
	}
	if terms := s.Terms(); len(terms) > 0 {
		b = append(b, pack(trailerHead, terms, trailerTail)...)
	}
	return b
}

// Restore implements [agree.App].
func (s *State) Restore(snapshot []byte) error {
	terms, rest, err := cutTrailer[map[string]exclusion.Terms](snapshot, trailerHead)
	if err != nil {
		return err
	}
	stores, rest, err := cutTrailer[storeHistory](rest, storesHead)
	if err != nil {
		return err
	}
	epochs, rest, err := cutTrailer[*exclusion.Epochs](rest, epochsHead)
	if err != nil {
		return err
	}
	registers, _, err := cutTrailer[registerState](rest, registersHead)
	if err != nil {
		return err
	}
	s.restoring = epochs
	// Without epochs, the snapshot counts as one edit of the configuration that this node has, if it has any.
	if s.restoring == nil && s.Epochs().Last == 0 && !exclusion.HasResources(s.Root()) {
		s.restoring = &exclusion.Epochs{}
	}
	if err := s.Replica.Restore(snapshot); err != nil {
		s.restoring = nil
		return err
	}
	s.followEdit()
	s.stores.Store(&stores)
	s.registers.Store(&registers)
	s.terms.Store(&terms)
	s.news()
	return nil
}

// cutTrailer unpacks the comment with this head from the end of a snapshot, if it is there.
func cutTrailer[T packed](snapshot, head []byte) (v T, rest []byte, err error) {
	text, ok := bytes.CutSuffix(snapshot, trailerTail)
	i := bytes.LastIndex(text, head)
	if !ok || i < 0 {
		return v, snapshot, nil
	}
	v, err = unpack[T](text[i+len(head):])
	return v, text[:i], err
}
