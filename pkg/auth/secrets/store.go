package secrets

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// This file keeps the values of secret resource parameters in one file
// on each node, outside the CIB. Copies are merged entry by entry, the newest
// winning, so a node that was down catches up from any other.

// Env names the file for the daemon and the processes it starts, whatever its
// state directory is.
const Env = "QUORATE_SECRETS"

// Limits, in bytes. A value must fit into a line of agent output to be masked there.
const (
	MaxValue = 512
	maxFile  = 1 << 20
)

// ErrDamaged indicates a file that is not a list of secrets.
var ErrDamaged = errors.New("the secrets file is damaged")

// File returns the path of the store in a state directory.
func File(stateDir string) string { return filepath.Join(stateDir, "secrets.json") }

// Local returns the path of this node's store.
func Local() string { return cmp.Or(os.Getenv(Env), File(paths.State)) }

// Entry is one secret. An empty value records a deletion, which must reach the
// nodes that were down like any other change.
type Entry struct {
	Resource string `json:"resource"`
	Name     string `json:"name"`
	Value    string `json:"value,omitempty"`
	// Version is the time of the change in microseconds, but always above the
	// version that it replaced.
	Version int64 `json:"version"`
}

// Set holds entries sorted by resource and name.
type Set []Entry

func byKey(a, b Entry) int {
	return cmp.Or(cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Name, b.Name))
}

// Get returns an entry; the zero Entry if there is none.
func (s Set) Get(resource, name string) Entry {
	if i, ok := slices.BinarySearchFunc(s, Entry{Resource: resource, Name: name}, byKey); ok {
		return s[i]
	}
	return Entry{}
}

// With returns the set with a new version of the entry.
func (s Set) With(e Entry, now time.Time) Set {
	e.Version = max(now.UnixMicro(), s.Get(e.Resource, e.Name).Version+1)
	return s.Merge(Set{e})
}

// Merge returns the newest version of every entry of both sets.
func (s Set) Merge(other Set) Set {
	all := slices.Concat(s, other)
	slices.SortFunc(all, func(a, b Entry) int {
		return cmp.Or(byKey(a, b), cmp.Compare(b.Version, a.Version), cmp.Compare(b.Value, a.Value))
	})
	return slices.CompactFunc(all, func(a, b Entry) bool { return byKey(a, b) == 0 })
}

// CheckValue refuses a value that could not be passed to every agent, or masked
// in its output.
func CheckValue(v string) error {
	switch {
	case v == "":
		return errors.New("the secret is empty")
	case len(v) > MaxValue:
		return fmt.Errorf("the secret has %d bytes, and the limit is %d; keep a key in a file and pass its path", len(v), MaxValue)
	case !utf8.ValidString(v) || strings.ContainsFunc(v, unicode.IsControl):
		return errors.New("a secret must be one line of UTF-8 text without control characters")
	}
	return nil
}

// Encode returns the set as it is stored.
func (s Set) Encode() []byte {
	b, _ := json.MarshalIndent(s, "", " ") // strings and numbers
	return append(b, '\n')
}

// Decode is the inverse of Encode. Its error does not quote the input.
func Decode(b []byte) (Set, error) {
	var s Set
	if len(b) > maxFile || json.Unmarshal(b, &s) != nil {
		return nil, ErrDamaged
	}
	return s.Merge(nil), nil
}

// Load reads a store; a missing file is an empty one.
func Load(path string) (Set, error) {
	b, err := bounded.ReadFile(path, bounded.State)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s, err := Decode(b)
	if err != nil {
		return nil, fmt.Errorf("%s: %w; run cibsecret sync on another node", path, err)
	}
	return s, nil
}

// Update changes a store durably and returns what it then holds. A damaged file
// is kept beside the new one. Callers serialise their updates.
func Update(path string, change func(Set) Set) (Set, error) {
	old, err := Load(path)
	if errors.Is(err, ErrDamaged) {
		err = os.Rename(path, path+".damaged")
	}
	if err != nil {
		return nil, err
	}
	s := change(old)
	if slices.Equal(s, old) {
		return s, nil
	}
	b := s.Encode()
	if len(b) > maxFile {
		return nil, fmt.Errorf("%s would exceed %d kB", path, maxFile>>10)
	}
	return s, atomicfile.Durable(path, b, 0o600)
}
