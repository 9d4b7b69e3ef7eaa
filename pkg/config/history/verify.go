package history

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/quorate/quorate/pkg/sys/boltfile"
)

// Verify reads the store in a directory without changing it. If it is damaged the error
// wraps [boltfile.ErrDamaged].
func Verify(dir string) error {
	db, err := boltfile.Open(filepath.Join(dir, "history.db"), &bolt.Options{ReadOnly: true, Timeout: time.Millisecond})
	if err != nil {
		return err
	}
	defer db.Close()
	if _, err := (&Store{db: db}).List(); err != nil {
		return fmt.Errorf("%w (its list of versions cannot be read)", boltfile.ErrDamaged)
	}
	return nil
}

// view and update are transactions that survive damage to the open file.
func (s *Store) view(f func(*bolt.Tx) error) error { return s.guarded(s.db.View, f) }

func (s *Store) update(f func(*bolt.Tx) error) error { return s.guarded(s.db.Update, f) }

// guarded leaves the database alone after a fault, which may have left bbolt's locks held.
func (s *Store) guarded(begin func(func(*bolt.Tx) error) error, f func(*bolt.Tx) error) error {
	if s.damaged.Load() {
		return boltfile.ErrDamaged
	}
	err := boltfile.Guard(func() error { return begin(f) })
	if errors.Is(err, boltfile.ErrDamaged) {
		s.damaged.Store(true)
	}
	return err
}
