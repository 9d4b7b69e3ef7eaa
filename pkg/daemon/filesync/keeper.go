// Package filesync takes a change of ha.cf or of the key to every node and arbiter.
//
// A command gives one voter a new [adminapi.Edition], and from then on only watches. Voters pass the
// edition on to all that they hear, and each brings its own files up to date, restarting in place when
// it is its turn. So a change survives the end of the command, and a voter that was down catches up.
// The edition is not in the replicated state: only root may change it, and a voter whose files are
// out of date may be unable to join a view.
package filesync

import (
	"context"
	"crypto/hpke"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Cluster is the membership layer.
type Cluster interface {
	View() (ccm.View, <-chan struct{})
	Peers() []ccm.PeerStatus
	Electorate() []agree.Elector
	Send(to string, payload []byte)
}

// Machine is the daemon whose files are kept.
type Machine interface {
	// Check fails if the daemon could not take a change.
	Check(adminapi.Change) error
	// Restart writes a change into ha.cf and restarts the daemon in place. If it fails, the file is as before.
	Restart(context.Context, adminapi.Change) error
	// Settled reports whether the daemon is at rest, so that another may restart.
	Settled() bool
	// Leave begins an orderly stop.
	Leave() error
	Keys() link.Keys
	// SetKeys stores keys and uses them.
	SetKeys(link.Keys) error
	// PeerKeys is [link.Transport.PeerKeys].
	PeerKeys() (map[string]string, error)
}

// Config is what a [Keeper] needs.
type Config struct {
	Self, StateDir string
	// HACF is the text that the daemon runs by.
	HACF     string
	Deadtime time.Duration
	Cluster  Cluster
	Machine  Machine
	Log      *slog.Logger
}

// record is the content of the file edition.json. Its maps are replaced, never changed.
type record struct {
	Edition adminapi.Edition `json:"edition"`
	// Applied has the serial of each part that has been in force here.
	Applied map[adminapi.Part]int64 `json:"applied"`
}

// pending returns the parts that have not been in force yet.
func (r record) pending() []adminapi.Part {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.Edition)), func(p adminapi.Part) bool { return r.Edition[p].Serial <= r.Applied[p] })
}

// Keeper keeps the files of one voter.
type Keeper struct {
	Config
	recipient hpke.PrivateKey
	wake      chan struct{}
	calls     calls
	findings  atomic.Pointer[finding.List]

	// mu is held while files are written, so the goroutines of the daemon do not take it.
	mu sync.Mutex
	record
	restarting bool
	// leaving: the daemon stops for its removal. removed: the state directory says that it was removed.
	leaving, removed bool
	failure          string
	failures         int
}

// New reads the record of a voter.
func New(c Config) (*Keeper, error) {
	recipient, err := kem().GenerateKey()
	if err != nil {
		return nil, err
	}
	k := &Keeper{Config: c, recipient: recipient, wake: make(chan struct{}, 1), removed: adminapi.WasRemoved(c.StateDir)}
	text, err := bounded.ReadFile(k.path(), bounded.Config)
	if err == nil {
		err = json.Unmarshal(text, &k.record)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.Log.Warn(fmt.Sprintf("%s is taken from the other nodes again: %v", k.path(), err))
		k.record = record{}
	}
	// An edit by hand overrules a change, or a new machine would get what the others no longer have.
	for part, entry := range k.Edition {
		if entry.Serial <= k.Applied[part] && !k.inForce(entry.Change) {
			k.Edition[part] = adminapi.Entry{Serial: entry.Serial}
		}
	}
	return k, nil
}

func (k *Keeper) path() string { return filepath.Join(k.StateDir, "edition.json") }

// inForce reports whether the daemon runs as one part of a change says.
func (k *Keeper) inForce(c adminapi.Change) bool {
	if c.Key != nil {
		// One who lacks the key of a finished rotation and is heard all the same has a later key.
		own := k.Machine.Keys().Digests()
		return c.Key.Stage == adminapi.Retire && (len(own) == 1 || !slices.Contains(own, c.Key.Digest))
	}
	text, err := adminapi.ThisHost(k.Self, "").Rewrite(k.HACF, c)
	return err == nil && adminapi.SameDirectives(text, k.HACF)
}

// update merges an edition, notes the parts that are in force, and stores the result. The caller holds mu.
func (k *Keeper) update(other adminapi.Edition) error {
	next := record{Applied: map[adminapi.Part]int64{}}
	maps.Copy(next.Applied, k.Applied)
	var news bool
	next.Edition, news = k.Edition.Merge(other)
	for _, part := range next.pending() {
		if k.inForce(next.Edition[part].Change) {
			next.Applied[part] = next.Edition[part].Serial
		}
	}
	if !news && maps.Equal(next.Applied, k.Applied) {
		return nil
	}
	text, err := json.Marshal(next)
	if err == nil {
		err = atomicfile.Durable(k.path(), text, 0o600)
	}
	if err != nil {
		return err
	}
	k.record, k.failure, k.failures = next, "", 0
	select {
	case k.wake <- struct{}{}:
	default:
	}
	return nil
}

// noteRemoval records whether this machine is out of the cluster, so that init may set it up again. The caller holds mu.
func (k *Keeper) noteRemoval(view ccm.View) {
	removed := k.leaving || !view.Quorum && (k.removed || view.Cause == agree.CauseRemoved)
	if removed == k.removed {
		return
	}
	if err := adminapi.SetRemoved(k.StateDir, removed); err != nil {
		k.Log.Warn(fmt.Sprintf("cannot record whether this machine is a member: %v", err))
		return
	}
	k.removed = removed
}

// answer serves a question of a command or of another voter.
func (k *Keeper) answer(q *adminapi.Sync) (*adminapi.Report, error) {
	view, _ := k.Cluster.View()
	ready := view.Quorum && k.Machine.Settled()
	k.mu.Lock()
	defer k.mu.Unlock()
	err := k.update(q.Edition)
	switch {
	case err != nil:
	case q.Check != nil:
		err = k.Machine.Check(*q.Check)
	case q.Sealed != nil:
		err = k.unseal(q.Sealed)
	case q.Leave:
		k.Log.Warn("this daemon stops, because root removes it from the cluster")
		k.leaving = true
		k.noteRemoval(view)
		err = k.Machine.Leave()
	}
	if err != nil {
		return nil, err
	}
	keys := k.Machine.Keys()
	r := &adminapi.Report{Edition: k.Edition, Pending: k.pending(), Ready: ready && !k.restarting, Failure: k.failure, Failures: k.failures,
		Keys: keys.Digests(), Sends: keys.ByID[keys.Sign].Digest(), Recipient: k.recipient.PublicKey().Bytes()}
	if q.Describe {
		r.Host = adminapi.ThisHost(k.Self, k.HACF)
	}
	return r, nil
}

// Findings returns what holds a change up. It does not wait.
func (k *Keeper) Findings() finding.List {
	if found := k.findings.Load(); found != nil {
		return *found
	}
	return nil
}
