package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/postgres"
)

func TestFormerPrimariesRejoin(t *testing.T) {
	t.Parallel()
	a := newServer(t, "a").found()
	b := newServer(t, "b").join(a)

	// A switchover leaves nothing to take back.
	a.stop()
	b.detach()
	b.promote()
	a.start()
	if c, want := a.compare(a.from(b)), (postgres.Upstream{Node: "b", Timeline: 3}); c.With != want {
		t.Errorf("compared with %v, want %v", c.With, want)
	}
	if _, err := b.Compare(t.Context(), postgres.Position{Timeline: 1}, b.from(a)); err == nil {
		t.Error("a standby is taken for a primary")
	}
	a.follow(b)
	b.sql("checkpoint")

	// These pages keep the next primary's first checkpoint busy for longer than the rewind takes.
	b.sql("create table dirty as select generate_series(1, 40000)")
	own := map[string]string{"data/server.key": "key", "data/certs/ca": "ca", "data/log/today": "log", "data/pg_hba.conf": "rules"}
	for name, text := range own {
		b.write(name, text)
		a.write(name, "foreign")
	}
	diverge(b, a, b.crash)
	saved := b.expectRewind(a).Kept[0]
	for name, text := range own {
		if got := b.text(name); got != text {
			t.Errorf("%s has become %q", name, got)
		}
	}
	files, _ := filepath.Glob(saved + "/????????????????????????")
	dump, _ := b.Command(t.Context(), "pg_waldump", files[0]).CombinedOutput() // it fails at the end of the WAL
	if !strings.Contains(string(dump), "COMMIT") || filepath.Dir(saved) != b.Path+besideSuffix {
		t.Errorf("pg_waldump of %s: %.500s", files, dump)
	}
	if c, err := b.Inspect(t.Context()); err != nil || c.Writable || c.Position.Timeline != 4 {
		t.Errorf("after the rewind: %+v, %v", c, err)
	}
	b.start()
	b.expect(allRows, "first new")
	b.follow(a)

	// An orderly stop with unsent records. The server has got the history that it cannot follow, and is restarted.
	diverge(a, b, a.stop)
	a.write("data/"+historyFile(5), b.text("data/"+historyFile(5)))
	a.start()
	a.stop()
	// On a busy primary, pg_rewind leaves out WAL without which the server accepts no connection.
	a.wrap("pg_rewind", `$real "$@" && rm ${1#*=}/pg_wal/0000000500*`)
	a.expectRewind(b)
	a.start()
	a.expect(allRows, "first new new")
	a.follow(b)
}

func TestInterruptedRewind(t *testing.T) {
	t.Parallel()
	a := newServer(t, "a").found()
	b := newServer(t, "b").join(a)
	diverge(a, b, a.crash)
	before, err := a.Inspect(t.Context())
	must(t, err)
	unchanged := func(_ Outcome, err error) {
		t.Helper()
		if c, _ := a.Inspect(t.Context()); err == nil || c.Position != before.Position || !c.Clean || len(a.KeptAside()) > 0 {
			t.Fatalf("%v; the data is now %+v, and %v are kept", err, c, a.KeptAside())
		}
	}
	unreachable := a.from(b)
	unreachable.Port = a.port
	unchanged(a.Rewind(t.Context(), unreachable, ignore))

	undo := a.wrap("pg_rewind", b.psql("alter role "+Role+" nologin")+`; exec $real "$@"`)
	unchanged(a.Rewind(t.Context(), a.from(b), ignore))
	undo()
	must(t, EnsureRole(t.Context(), b.db, password))

	// Whenever pg_rewind is ended, there is nothing that could be started.
	undo = a.wrap("pg_rewind", fmt.Sprintf(`ls %s >%s/during; $real "$@"; %s; exit 1`, a.Path, a.home, b.psql("alter role "+Role+" nologin")))
	_, err = a.Rewind(t.Context(), a.from(b), ignore)
	undo()
	if c, failure := a.Inspect(t.Context()); err == nil || failure != nil || !c.Empty || strings.Contains(a.text("during"), "PG_VERSION") {
		t.Fatalf("%v; then %+v, %v; meanwhile %s", err, c, failure, a.text("during"))
	}
	refused(t, a.Create(t.Context()), "not empty")
	must(t, EnsureRole(t.Context(), b.db, password))
	a.join(b).expect(allRows, "first new")
	if kept := a.KeptAside(); len(kept) != 2 {
		t.Errorf("kept are %v, want the data and its WAL", kept)
	}

	// A refusal leads to a copy.
	diverge(b, a, b.crash)
	b.wrap("pg_rewind", "echo no checksums >&2; exit 1")
	o, err := b.Rewind(t.Context(), b.from(a), ignore)
	if err != nil || !o.Copied || len(o.Kept) != 1 || !strings.Contains(o.String(), "no checksums") {
		t.Fatal(o, err)
	}
	b.start()
	b.expect(allRows, "first new new")
}

func TestTwoPromotionsAtOnePosition(t *testing.T) {
	t.Parallel()
	a := newServer(t, "a").found()
	b, c := newServer(t, "b").join(a), newServer(t, "c").join(a)
	a.stop()
	for _, s := range []*server{b, c} {
		s.detach()
		s.promote()
		s.sql("insert into t values ('"+s.name+"')", "checkpoint")
	}
	c.sql("create table more as select generate_series(1, 1000)")
	b.stop()
	b.start()
	b.expectFit(c, postgres.Unexplained)
	b.stop()
	_, err := b.Rewind(t.Context(), b.from(c), ignore)
	refused(t, err, "does not supersede")

	c.stop()
	c.start()
	c.promote()
	b.start()
	b.expectFit(c, postgres.Diverged)
	b.stop()
	if o, err := b.Rewind(t.Context(), b.from(c), ignore); err != nil || !o.Copied {
		t.Fatal(o, err)
	}
	b.start()
	b.expect(allRows, "c first")
}

// One node has links, and the other has new file systems with lost+found.
func TestSeparateDisks(t *testing.T) {
	t.Parallel()
	a, b := newServer(t, "a"), newServer(t, "b")
	location := b.mount("tables", "64M")
	a.link("data", a.mkdir("real"))
	a.link("real/pg_wal", a.mkdir("wal"))
	a.private = [2]string{a.mkdir("tables"), location}
	must(t, os.Chmod(b.home, 0o755))
	a.found().sql("create tablespace far location '"+location+"'", "alter table t set tablespace far")

	b.mount("data", "256M")
	_, err := b.Copy(t.Context(), b.from(a), ignore)
	refused(t, err, "make that directory on this node")
	wal := b.mount("wal", "256M")
	must(t, os.Chown(location, b.UID, b.GID))
	must(t, os.Chown(wal, b.UID, b.GID))
	b.link("data/pg_wal", wal)
	b.write(fmt.Sprintf("tables/PG_%d_1/foreign", b.Version), "data")
	_, err = b.Copy(t.Context(), b.from(a), ignore)
	refused(t, err, "does not use")
	must(t, os.RemoveAll(fmt.Sprintf("%s/PG_%d_1", location, b.Version)))
	b.join(a)

	// From here on, each node has its own location.
	a.stop()
	a.private = [2]string{}
	a.link("data/pg_tblspc/"+b.sql("select oid from pg_tablespace where spcname = 'far'"), a.home+"/tables")
	a.start()
	a.promote()
	a.sql("checkpoint")

	b.stop()
	kept := b.copy(a).Kept
	b.start()
	b.follow(a)
	diverge(a, b, a.crash)
	a.expectRewind(b)
	a.start()
	a.follow(b)
	diverge(b, a, b.crash)
	b.expectRewind(a)
	b.start()
	b.expect(allRows, "first new new")
	for _, s := range []*server{a, b} {
		if target, _ := os.Readlink(s.Path + "/pg_wal"); target != s.home+"/wal" {
			t.Errorf("pg_wal of %s leads to %q", s.name, target)
		}
		s.expect("select pg_tablespace_location(oid) from pg_tablespace where spcname = 'far'", s.home+"/tables")
	}
	if strays, _ := filepath.Glob(a.home + "/*/.quorate"); len(strays) > 0 || len(kept) != 3 {
		t.Fatalf("a has %v, and b has kept %v", strays, kept)
	}

	// The old data has outlasted the rewind, and is whole.
	b.stop()
	b.launch(kept[0])
	b.expect(allRows, "first")
}
