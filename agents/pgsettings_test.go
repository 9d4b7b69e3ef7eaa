package agents

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"
)

func TestRebuildKeepsTheNodesSettings(t *testing.T) {
	own, primary := &fstest.MapFile{Data: []byte("own")}, &fstest.MapFile{Data: []byte("primary")}
	from, to := t.TempDir(), t.TempDir()
	for dir, files := range map[string]fstest.MapFS{
		from: {"postgresql.conf": own, "pg_hba.conf": own, "conf.d/tune.conf": own, "tls/n1.key": own, "server.crt": own, "empty.d": {Mode: fs.ModeDir},
			"server.key":   {Mode: fs.ModeSymlink, Data: []byte("tls/n1.key")},
			"backup_label": own, "postmaster.pid": own, "base/1/x.key": own, "pg_replslot/old/state": own, "log/a.log": own},
		to: {"postgresql.conf": primary, "server.crt": primary, "server.key": primary, "backup_label": primary},
	} {
		if err := os.CopyFS(dir, files); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // a start may be interrupted
		if err := copyPgSettings(from, to); err != nil {
			t.Fatal(err)
		}
	}
	for name, want := range map[string]string{"postgresql.conf": "own", "pg_hba.conf": "own", "conf.d/tune.conf": "own", "server.crt": "own", "server.key": "own", "backup_label": "primary"} {
		if got, err := os.ReadFile(filepath.Join(to, name)); string(got) != want {
			t.Errorf("%s is %q (%v), want %q", name, got, err, want)
		}
	}
	for name, want := range map[string]bool{"empty.d": true, "postmaster.pid": false, "base": false, "pg_replslot": false, "log/a.log": false} {
		if exists(filepath.Join(to, name)) != want {
			t.Errorf("%s exists: %v", name, !want)
		}
	}
}
