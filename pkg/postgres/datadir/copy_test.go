package datadir

import (
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/quorate/quorate/pkg/postgres"
)

func TestOccupiedDirectories(t *testing.T) {
	t.Parallel()
	s := newServer(t, "a")
	if c, err := s.Inspect(t.Context()); err != nil || !c.Empty {
		t.Fatal(c, err)
	}
	s.write("data/notes", "mine")
	_, err := s.Inspect(t.Context())
	refused(t, err, "other files, such as notes")
	refused(t, s.Create(t.Context()), "not empty")
	s.write("data/PG_VERSION", "9.6\n")
	_, err = s.Inspect(t.Context())
	refused(t, err, "PostgreSQL 9.6")
	if all, _ := filepath.Glob(s.Path + "*/*"); len(all) != 2 || exists(s.Path+besideSuffix) {
		t.Errorf("there are now %v", all)
	}

	must(t, os.RemoveAll(s.Path))
	s.link("data", s.home+"/unmounted")
	_, err = s.Inspect(t.Context())
	refused(t, err, "mounted")

	// The user's link does not get it a directory of root's.
	must(t, os.Mkdir(s.home+"/unmounted", 0o755))
	refused(t, s.Create(t.Context()), "that postgres owns")

	_, err = Find(13, s.Bindir)
	refused(t, err, fmt.Sprint("has version ", s.Version))
}

func TestStandbyThatWasAway(t *testing.T) {
	t.Parallel()
	a, b := newServer(t, "a"), newServer(t, "b")
	archive := a.mkdir("archive")
	a.flags = []string{"wal_keep_size=0", "max_slot_wal_keep_size=16MB", "archive_mode=on", "archive_command=cp --sparse=always %p " + archive}
	disk := b.mount("data", "256M")
	b.join(a.found()).detach()
	for range 3 {
		a.sql("insert into t values ('later')", "select pg_switch_wal()")
	}
	a.await("select count(*) from pg_ls_archive_statusdir() where name ~ 'ready'", "0")
	a.sql("checkpoint")
	a.expect("select wal_status from pg_replication_slots", "lost")
	for command, want := range map[string]postgres.Fit{"": postgres.TooOld, "cp /nowhere/%f %p": postgres.TooOld, "cp " + archive + "/%f %p": postgres.CanFollow} {
		src := b.from(a)
		if src.RestoreCommand = command; b.compare(src).Fit != want {
			t.Errorf("with restore_command %q, the fit is not %v", command, want)
		}
	}
	_, err := b.Copy(t.Context(), b.from(a), ignore)
	refused(t, err, "stop it first")
	b.stop()

	before := tree(t, b.Path)
	fails := func(ctx context.Context, progress func(Progress), words string) {
		t.Helper()
		_, err := b.Copy(ctx, b.from(a), progress)
		if refused(t, err, words); !maps.Equal(tree(t, b.Path), before) {
			t.Fatalf("the files have changed after: %v", err)
		}
	}
	must(t, syscall.Mount("", disk, "", syscall.MS_REMOUNT, "size=100M"))
	fails(t.Context(), ignore, "MB are missing")
	must(t, syscall.Mount("", disk, "", syscall.MS_REMOUNT, "size=256M"))
	must(t, os.WriteFile(a.Path+"/stray", nil, 0o600))
	fails(t.Context(), ignore, "stray")
	must(t, os.Remove(a.Path+"/stray"))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	undo := b.wrap("pg_basebackup", `echo "$@" >`+b.home+`/arguments; exec $real "$@" --max-rate=10M`)
	fails(ctx, func(Progress) { cancel() }, "killed")
	undo()
	if strings.Contains(b.text("arguments"), "secret") || strings.Contains(a.text("log"), "secret") {
		t.Error("the password is shown")
	}

	// What a crash has left of a copy is removed, but not a copy that is under way.
	b.write("data/"+inside+"/"+unfinished+"/PG_VERSION", "")
	if _, err := b.Inspect(t.Context()); err != nil || !maps.Equal(tree(t, b.Path), before) {
		t.Errorf("an unfinished copy stays: %v", err)
	}
	var last Progress
	o, err := b.Copy(t.Context(), b.from(a), func(p Progress) {
		last = p
		if _, err := b.Inspect(t.Context()); err != nil {
			t.Error(err)
		}
	})
	if err != nil || len(o.Kept) != 1 || !last.Copying || last.Done < 1<<20 || last.Done != last.Total {
		t.Fatal(o, last, err)
	}
	a.expect("select wal_status from pg_replication_slots", "reserved")
	b.start()
	b.follow(a)
	b.expect(allRows, "first later later later")
}

// Debian keeps the configuration in /etc.
func TestCopyOfServerWithConfigurationElsewhere(t *testing.T) {
	t.Parallel()
	a := newServer(t, "a").found()
	a.stop()
	for _, name := range []string{"postgresql.conf", "pg_hba.conf", "pg_ident.conf"} {
		must(t, os.Remove(filepath.Join(a.Path, name)))
	}
	a.write("etc/postgresql.conf", "data_directory = '"+a.Path+"'\nmax_connections = 150\ninclude_dir = 'conf.d'\n")
	a.write("etc/conf.d/app.conf", `app.motto = 'it''s \\ here'`)
	a.write("data/postgresql.auto.conf", "primary_conninfo = 'host=127.0.0.1 port=1'\nwork_mem = '7MB'\n")
	a.launch(a.home + "/etc")

	b := newServer(t, "b")
	b.copy(a)
	b.launch(b.Path)
	b.expect("select concat_ws('|', pg_is_in_recovery(), current_setting('max_connections'), current_setting('app.motto'), current_setting('work_mem'), current_setting('primary_conninfo'), current_setting('data_directory'))",
		`t|150|it's \ here|7MB||`+b.Path)
}

// tree describes the files and links below a directory.
func tree(t *testing.T, dir string) map[string]string {
	all := map[string]string{}
	must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			target, _ := os.Readlink(path)
			all[strings.TrimPrefix(path, dir)] = fmt.Sprint(info.Size(), target)
		}
		return err
	}))
	return all
}

// Each step is on the disk before the next begins, so a power cut leaves some of the first steps done.
func TestPowerCutDuringReplacement(t *testing.T) {
	t.Parallel()
	s := newServer(t, "a")
	var whole map[string]string
	for done := 1000; done >= 0; done-- {
		must(t, os.RemoveAll(s.home+"/disk"))
		s.Path = s.home + "/disk/data"
		for text, suffix := range map[string]string{"old": "", "newer": besideSuffix + "/" + unfinished} {
			for place, file := range map[string]string{"data": "PG_VERSION", "wal": "00000001", "tables": fmt.Sprintf("PG_%d_1/1", s.Version)} {
				s.write("disk/"+place+suffix+"/"+file, text)
			}
			s.write("disk/data"+suffix+"/base/1", text)
			s.write("disk/data"+suffix+"/server.key", text)
			s.link("disk/data"+suffix+"/pg_wal", s.home+"/disk/wal"+suffix)
			s.link("disk/data"+suffix+"/pg_tblspc/7", s.home+"/disk/tables"+suffix)
		}
		must(t, s.AsOwner(func() error {
			l, _ := s.layout()
			out, _ := s.vacate(l, "old")
			in, err := s.occupy(l, unfinished)
			steps := slices.Concat(out, in)
			text, _ := json.Marshal(steps)
			done = min(done, len(steps))
			for _, next := range append([]step{{Path: side(l.data, journal), Text: string(text)}}, steps[:done]...) {
				if err == nil {
					err = next.take()
				}
			}
			return err
		}))
		data := []string{s.text("disk/data/PG_VERSION"), s.text("disk/data/base/1"), s.text("disk/data/pg_wal/00000001"), s.text(fmt.Sprintf("disk/data/pg_tblspc/7/PG_%d_1/1", s.Version))}
		if data[0] != "" && len(slices.Compact(data)) > 1 {
			t.Errorf("after %d steps, a mixture could be started", done)
		}
		_, err := s.Inspect(t.Context())
		refused(t, err, "PostgreSQL newer")
		if whole == nil {
			whole = tree(t, s.home+"/disk")
		}
		if got := tree(t, s.home+"/disk"); !maps.Equal(got, whole) {
			t.Fatalf("resumed after %d steps: %v, want %v", done, got, whole)
		}
	}
	if got := s.text("disk/data/server.key") + s.text("disk/data.quorate/old/pg_wal/00000001") + s.text("disk/data/base/1"); got != "oldoldnewer" {
		t.Errorf("the key, the kept WAL and the data are %s", got)
	}
}
