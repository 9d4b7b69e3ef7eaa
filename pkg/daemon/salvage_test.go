package daemon

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/history"
	"github.com/quorate/quorate/pkg/node/nodecore"
)

// openState opens both databases as a single node does, makes some changes, and returns
// the configuration.
func openState(t *testing.T, dir string, changes int) *cib.Element {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	timing, err := agree.NewTiming(agree.TimingOptions{Keepalive: time.Second, Deadtime: 30 * time.Second, Initdead: time.Minute})
	must(err)
	versions, err := history.Open(filepath.Join(dir, "crm"))
	must(err)
	defer versions.Close()
	rep := nodecore.NewReplica(func() {})
	node, err := ccm.Start(t.Context(), ccm.Config{Node: "a", Nodes: []string{"a"}, StateDir: dir, Replica: rep, Timing: timing,
		Quorum: []string{"majority"}, Logger: slog.New(slog.DiscardHandler), Transport: func(life ccm.Life) (ccm.Transport, error) {
			return link.Open(t.Context(), link.Config{Self: life.Node, Nodes: []string{life.Node}, Incarnation: life.Incarnation, Keepalive: timing.Beat, Deadtime: timing.Deadtime,
				Keys: link.Keys{Sign: 1, ByID: map[int]link.Key{1: {Method: link.SHA256, Secret: []byte("secret")}}}})
		}})
	must(err)
	defer node.Close()
	for v, next := node.View(); changes > 0 && !v.Quorum; v, next = node.View() {
		<-next
	}
	for i := range changes {
		id := fmt.Sprint("r", i)
		_, err := node.Propose(t.Context(), id, cib.EncodeOp(cib.Op{Verb: cib.VerbCreate, Scope: "resources", XML: cib.New("primitive", "id", id, "class", "lsb", "type", "x")}))
		must(err)
		must(versions.Add(history.Change{Root: rep.Root()}))
	}
	_, err = versions.List()
	must(err)
	must(versions.Add(history.Change{Root: rep.Root()}))
	return rep.Root()
}

// damage returns a file with one fault of the kinds that disks and people cause.
func damage(r *rand.Rand, good []byte) []byte {
	b, size := bytes.Clone(good), os.Getpagesize()
	pages := len(b) / size
	page := b[r.IntN(pages)*size:][:size]
	switch r.IntN(7) {
	case 0:
		return b[:r.IntN(len(b))]
	case 1:
		clear(page)
	case 2:
		copy(page, good[r.IntN(pages)*size:])
	case 3:
		for i := r.IntN(size); i < size; i++ {
			page[i] = byte(r.Uint32())
		}
	case 4:
		binary.NativeEndian.PutUint32(page[4*r.IntN(16):], uint32(r.IntN(pages)))
	case 5:
		page[r.IntN(128)] ^= 1 << r.IntN(8)
	case 6:
		page[r.IntN(size/2)] ^= 1 << r.IntN(8)
	}
	return b
}

func TestDamagedDatabases(t *testing.T) {
	source := t.TempDir()
	want := openState(t, source, 30)
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(source, name))
		if err != nil {
			t.Fatal(err)
		}
		size := os.Getpagesize()
		return b[:(len(bytes.TrimRight(b, "\x00"))/size+1)*size] // without the reserve
	}
	for _, c := range []struct {
		name, file string
		good       []byte
	}{
		{"cluster", "cluster.db", read("cluster.db")},
		{"no checksum", "cluster.db", bytes.ReplaceAll(read("cluster.db"), []byte("seal"), []byte("seam"))},
		{"history", "crm/history.db", read("crm/history.db")},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r, dir, setAside := rand.New(rand.NewPCG(22, 6)), t.TempDir(), 0
			path := filepath.Join(dir, c.file)
			for i := range 201 {
				content := c.good
				if i > 0 {
					content = damage(r, c.good)
				}
				if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, content, 0o600)); err != nil {
					t.Fatal(err)
				}
				var log bytes.Buffer
				salvage(dir, slog.New(slog.NewTextHandler(&log, nil)))
				if kept, _ := filepath.Glob(path + ".damaged-*"); len(kept) > 0 {
					setAside++
					if b, _ := os.ReadFile(kept[0]); i == 0 || !bytes.Equal(b, content) || bytes.Count(log.Bytes(), []byte("\n")) != 1 {
						t.Fatalf("damage %d: %s", i, &log)
					}
				} else if got := openState(t, dir, 0); c.name == "cluster" && !cib.Equal(got, want) {
					t.Fatalf("damage %d changed the configuration unnoticed", i)
				}
			}
			if t.Logf("%d of 200 set aside", setAside); setAside < 50 {
				t.Error("too few damages hit")
			}
		})
	}
}
