package ccm

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"time"

	bolt "go.etcd.io/bbolt"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/boltfile"
)

// keySeal, in the bucket of the node, holds the id of a transaction and the CRC-32C of
// all other keys and values at its end. A version that knows no seal leaves an old id
// behind, and the seal does not count then.
var keySeal = []byte("seal")

func sealOf(tx *bolt.Tx) []byte {
	sum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	for _, name := range [][]byte{bucketNode, bucketState, bucketChanges} {
		b := tx.Bucket(name)
		if b == nil {
			continue
		}
		c := b.Cursor()
		for k, v := c.First(); k != nil; k, v = c.Next() {
			if !bytes.Equal(k, keySeal) {
				sum.Write(k)
				sum.Write(v)
			}
		}
	}
	return sum.Sum(binary.BigEndian.AppendUint64(nil, uint64(tx.ID())))
}

// update is a transaction that ends with the seal.
func (s *store) update(f func(*bolt.Tx) error) error {
	return boltfile.Guard(func() error {
		return s.db.Update(func(tx *bolt.Tx) error {
			if err := f(tx); err != nil {
				return err
			}
			return tx.Bucket(bucketNode).Put(keySeal, sealOf(tx))
		})
	})
}

// sealed reports whether a seal vouches for the content. It is an error if one disagrees.
func (s *store) sealed() (ok bool, err error) {
	err = s.db.View(func(tx *bolt.Tx) error {
		node := tx.Bucket(bucketNode)
		if tx.ID() <= 1 { // nothing was written yet
			ok = true
			return nil
		}
		if node == nil || node.Get(keyDisk) == nil || tx.Bucket(bucketChanges) == nil {
			return fmt.Errorf("%w (a part is missing)", boltfile.ErrDamaged)
		}
		stored, actual := node.Get(keySeal), sealOf(tx)
		if ok = bytes.Equal(stored, actual); !ok && bytes.HasPrefix(stored, actual[:8]) {
			return fmt.Errorf("%w (its checksum is wrong)", boltfile.ErrDamaged)
		}
		return nil
	})
	return ok, err
}

// VerifyStore reads the cluster.db of a state directory without changing it. If it is
// damaged the error wraps [boltfile.ErrDamaged]. A file without a checksum is replayed
// into scratch, unless that is nil.
func VerifyStore(dir string, scratch Replica) error {
	db, err := boltfile.Open(filepath.Join(dir, "cluster.db"), &bolt.Options{ReadOnly: true, Timeout: time.Millisecond})
	if err != nil {
		return err
	}
	defer db.Close()
	return boltfile.Guard(func() error {
		s := &store{db: db}
		if ok, err := s.sealed(); ok || err != nil {
			return err
		}
		st, err := s.read()
		if err == nil && scratch != nil {
			err = agree.Replay(st, scratch)
		}
		if err != nil {
			err = fmt.Errorf("%w (%w)", boltfile.ErrDamaged, err)
		}
		return err
	})
}
