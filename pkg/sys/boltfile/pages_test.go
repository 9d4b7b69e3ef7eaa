package boltfile

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// states calls f with the file after each of a number of random transactions.
func states(t testing.TB, n int, noFreelist bool, f func([]byte)) {
	path := filepath.Join(t.TempDir(), "db")
	db, err := Open(path, &bolt.Options{NoSync: true, NoFreelistSync: noFreelist})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	r := rand.New(rand.NewPCG(1, 2))
	for range n {
		err := db.Update(func(tx *bolt.Tx) error {
			name := fmt.Append(nil, r.IntN(3))
			b, err := tx.CreateBucketIfNotExists(name)
			from, remove := r.IntN(300), r.IntN(2) == 0
			for i := r.IntN(100); i > 0 && err == nil; i-- {
				if key := fmt.Appendf(nil, "%0100d", from+i); remove {
					err = b.Delete(key)
				} else {
					err = b.Put(key, make([]byte, 1<<r.IntN(13)))
				}
			}
			if err == nil && r.IntN(30) == 0 {
				return tx.DeleteBucket(name)
			}
			return err
		})
		data, readErr := os.ReadFile(path)
		if err != nil || readErr != nil {
			t.Fatal(err, readErr)
		}
		f(data)
	}
}

func TestWhatBoltWritesIsIntact(t *testing.T) {
	for _, noFreelist := range []bool{false, true} {
		states(t, 300, noFreelist, func(data []byte) {
			if err := verify(data); err != nil {
				t.Fatal(err)
			}
		})
	}
}

func FuzzVerify(f *testing.F) {
	states(f, 3, false, func(data []byte) { f.Add(data) })
	f.Fuzz(func(t *testing.T, data []byte) {
		if verify(data) == nil && u32(data[headerSize:]) != magic {
			t.Error("a file of another format is accepted")
		}
	})
}
