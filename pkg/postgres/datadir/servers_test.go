package datadir

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/quorate/quorate/pkg/postgres"
)

const (
	inNamespace = "DATADIR_TEST_ROOT"
	password    = `it's a \ secret`
)

// TestMain gives the servers a network and mounts of their own, and a process namespace that ends with the tests.
func TestMain(m *testing.M) {
	if root := os.Getenv(inNamespace); root != "" {
		lo, err := netlink.LinkByName("lo")
		if err := cmp.Or(err, netlink.LinkSetUp(lo), syscall.Mount("", "/proc", "proc", 0, ""), syscall.Mount("", "/dev/shm", "tmpfs", 0, ""),
			syscall.Mount("", root, "tmpfs", 0, "mode=755")); err != nil {
			panic(err)
		}
		os.Exit(m.Run())
	}
	root, err := os.MkdirTemp("", "datadir")
	if err != nil {
		panic(err)
	}
	c := exec.Command("/proc/self/exe", os.Args[1:]...)
	c.Env, c.Stdout, c.Stderr = append(os.Environ(), inNamespace+"="+root), os.Stdout, os.Stderr
	c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	// The workers of a fuzz test need descriptors that would not be passed on.
	if !strings.Contains(strings.Join(os.Args, " "), "-test.fuzz") {
		_ = c.Run() // the state tells
	}
	os.Remove(root)
	if c.ProcessState == nil {
		os.Exit(m.Run())
	}
	os.Exit(c.ProcessState.ExitCode())
}

// server is a real one. PG_BINDIR chooses another installation than the newest.
type server struct {
	*Dir
	t          *testing.T
	name, home string
	port       int
	db         *sql.DB
	process    *exec.Cmd
	flags      []string
	// private is a directory that the server sees in place of another, as if on another machine.
	private [2]string
}

var ports atomic.Int32

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func refused(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Fatalf("the error is %v, want one with %q", err, words)
	}
}

func newServer(t *testing.T, name string) *server {
	programs, err := Find(0, os.Getenv("PG_BINDIR"))
	if err != nil || os.Getenv(inNamespace) == "" {
		t.Skipf("this test needs root and PostgreSQL: %v", err)
	}
	s := &server{t: t, name: name, port: 5000 + int(ports.Add(1))}
	s.home = filepath.Join(os.Getenv(inNamespace), fmt.Sprint(s.port))
	s.Dir, err = Open(filepath.Join(s.home, "data"), "postgres", programs)
	must(t, err)
	s.mkdir("")
	s.db, err = sql.Open("postgres", fmt.Sprintf("host=%s port=%d user=postgres sslmode=disable", s.home, s.port))
	must(t, err)
	s.db.SetMaxIdleConns(0)
	t.Cleanup(func() {
		s.signal(syscall.SIGQUIT)
		if log, _ := os.ReadFile(filepath.Join(s.home, "log")); t.Failed() {
			t.Logf("the log of %s ends:\n%s", name, log[max(0, len(log)-2500):])
		}
		os.RemoveAll(s.home)
	})
	s.write("hba", "local all all trust\nhost postgres,replication all 127.0.0.1/32 scram-sha-256\n")
	return s
}

func (s *server) mkdir(name string) string {
	dir := filepath.Join(s.home, name)
	must(s.t, cmp.Or(os.MkdirAll(dir, 0o700), os.Chown(dir, s.UID, s.GID)))
	return dir
}

// mount makes a file system as mkfs leaves it.
func (s *server) mount(name, size string) string {
	dir := s.mkdir(name)
	must(s.t, cmp.Or(syscall.Mount("", dir, "tmpfs", 0, "mode=755,size="+size), os.Mkdir(filepath.Join(dir, lostAndFound), 0o700)))
	s.t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	return dir
}

func (s *server) write(name, text string) {
	must(s.t, s.AsOwner(func() error { return step{Path: filepath.Join(s.home, name), Text: text}.take() }))
}

func (s *server) link(name, target string) {
	must(s.t, s.AsOwner(step{Path: filepath.Join(s.home, name), Link: target}.take))
}

func (s *server) text(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.home, name))
	return string(text)
}

func (s *server) eventually(what string, test func() bool) {
	s.t.Helper()
	for end := time.Now().Add(time.Minute); !test(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			s.t.Fatalf("%s: never true: %s", s.name, what)
		}
	}
}

func (s *server) sql(commands ...string) (last string) {
	s.t.Helper()
	for _, command := range commands {
		var value sql.NullString
		if err := s.db.QueryRow(command).Scan(&value); err != nil && err != sql.ErrNoRows {
			s.t.Fatalf("%s: %s: %v", s.name, command, err)
		}
		last = value.String
	}
	return last
}

func (s *server) await(query, want string) {
	s.t.Helper()
	s.eventually(query+" = "+want, func() bool {
		var got string
		return s.db.QueryRow(query).Scan(&got) == nil && got == want
	})
}

func (s *server) expect(query, want string) {
	s.t.Helper()
	if got := s.sql(query); got != want {
		s.t.Fatalf("%s: %s gives %q, want %q", s.name, query, got, want)
	}
}

// start runs the server as a standby without an upstream, until it has replayed its own WAL.
func (s *server) start() {
	s.t.Helper()
	_, err := s.Inspect(s.t.Context())
	must(s.t, err)
	s.write("data/"+standbySignal, "")
	s.write("data/postgresql.auto.conf", "")
	s.launch(s.Path)
	s.await("select pg_last_wal_receive_lsn() is not null or exists (select from pg_stat_activity where wait_event = 'RecoveryRetrieveRetryInterval')", "true")
}

func (s *server) launch(dir string) {
	args := []string{"-D", dir, "-k", s.home, "-h", "127.0.0.1", "-p", fmt.Sprint(s.port)}
	for _, setting := range append([]string{"hba_file=" + s.home + "/hba", "shared_buffers=2MB", "fsync=off", "autovacuum=off", "wal_retrieve_retry_interval=50ms",
		"wal_receiver_status_interval=1", "wal_keep_size=128MB", "min_wal_size=32MB", "wal_init_zero=off", "bgwriter_lru_maxpages=0"}, s.flags...) {
		args = append(args, "-c", setting)
	}
	s.process = s.Command(context.Background(), "postgres", args...)
	if s.private[0] != "" {
		s.process = exec.Command("unshare", append([]string{"-m", "sh", "-c", `mount --bind "$0" "$1" && shift && exec "$@"`, s.private[0], s.private[1],
			"setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups"}, s.process.Args...)...)
	}
	log, err := os.OpenFile(filepath.Join(s.home, "log"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(s.t, err)
	defer log.Close()
	s.process.Stderr = log
	must(s.t, s.process.Start())
	s.await("select 1", "1")
}

func (s *server) signal(how syscall.Signal) {
	if s.process != nil {
		_ = s.process.Process.Signal(how)
		_ = s.process.Wait()
		s.process = nil
	}
}

func (s *server) stop()  { s.signal(syscall.SIGINT) }
func (s *server) crash() { s.signal(syscall.SIGQUIT) }

func (s *server) promote() {
	s.t.Helper()
	s.sql("select pg_promote(false)")
	s.await("select pg_is_in_recovery()", "false")
}

// found makes the server the primary of a new database with one row.
func (s *server) found() *server {
	s.t.Helper()
	must(s.t, s.Create(s.t.Context()))
	s.start()
	s.promote()
	must(s.t, EnsureRole(s.t.Context(), s.db, password))
	s.sql("create table t (v text)", "insert into t values ('first')")
	return s
}

const allRows = "select string_agg(v, ' ' order by v) from t"

// from gives two addresses, as a node with two links has. The first refuses.
func (s *server) from(p *server) Source {
	return Source{Node: p.name, Host: "127.0.0.2,127.0.0.1", Port: p.port, Password: password, Self: s.name}
}

func ignore(Progress) {}

func (s *server) copy(p *server) Outcome {
	s.t.Helper()
	o, err := s.Copy(s.t.Context(), s.from(p), ignore)
	must(s.t, err)
	return o
}

func (s *server) compare(src Source) postgres.Comparison {
	s.t.Helper()
	replication, err := sql.Open("postgres", fmt.Sprintf("host=%s port=%d user=postgres sslmode=disable replication=database", s.home, s.port))
	must(s.t, err)
	defer replication.Close()
	var at postgres.Position
	var unused string
	must(s.t, replication.QueryRow("IDENTIFY_SYSTEM").Scan(&unused, &at.Timeline, &unused, &unused))
	at.LSN, err = parseLSN(s.sql("select pg_last_wal_replay_lsn()"))
	must(s.t, err)
	c, err := s.Compare(s.t.Context(), at, src)
	must(s.t, err)
	return c
}

func (s *server) expectFit(p *server, want postgres.Fit) {
	s.t.Helper()
	if c := s.compare(s.from(p)); c.Fit != want {
		s.t.Fatalf("%s compares with %s as %+v, want %v", s.name, p.name, c, want)
	}
}

// follow has a running standby catch up with a primary.
func (s *server) follow(p *server) {
	s.t.Helper()
	s.expectFit(p, postgres.CanFollow)
	conninfo := s.from(p).Conninfo() + " password=" + quote(password)
	s.sql("alter system set primary_conninfo = $$"+conninfo+"$$", "select pg_reload_conf()")
	s.await("select status from pg_stat_wal_receiver", "streaming")
	s.catchUp(p)
}

func (s *server) catchUp(p *server) {
	s.t.Helper()
	s.await("select pg_last_wal_replay_lsn() >= '"+p.sql("select pg_current_wal_flush_lsn()")+"'", "true")
}

func (s *server) detach() {
	s.t.Helper()
	s.sql("alter system reset primary_conninfo", "select pg_reload_conf()")
	s.await("select count(*) from pg_stat_wal_receiver", "0")
}

func (s *server) join(p *server) *server {
	s.t.Helper()
	s.copy(p)
	s.start()
	s.follow(p)
	return s
}

// diverge ends a primary that has a row which its standby lacks, promotes that, and leaves the former ready for a rewind.
func diverge(old, successor *server, end func()) {
	old.t.Helper()
	successor.catchUp(old)
	successor.detach()
	old.sql("insert into t values ('lost')")
	end()
	successor.promote()
	successor.sql("insert into t values ('new')")
	old.start()
	old.expectFit(successor, postgres.Diverged)
	old.stop()
}

func (s *server) expectRewind(p *server) Outcome {
	s.t.Helper()
	o, err := s.Rewind(s.t.Context(), s.from(p), ignore)
	if err != nil || !o.Rewound || len(o.Kept) != 1 {
		s.t.Fatalf("%v, %v; want a rewind", o, err)
	}
	return o
}

// wrap puts a shell script before one of the programs, which it finds as $real.
func (s *server) wrap(program, script string) (undo func()) {
	real, dir := s.Bindir, s.mkdir("bin")
	for _, name := range []string{"postgres", "initdb", "pg_controldata", "pg_basebackup", "pg_rewind"} {
		s.link("bin/"+name, filepath.Join(real, name))
	}
	file := filepath.Join(dir, program)
	must(s.t, os.Remove(file))
	// A file that this process has had open for writing may still be so in another test's child.
	write := exec.Command("install", "/dev/stdin", file)
	write.Stdin = strings.NewReader("#!/bin/sh\nreal=" + filepath.Join(real, program) + "\n" + script + "\n")
	must(s.t, write.Run())
	s.Bindir = dir
	return func() { s.Bindir = real }
}

// psql is a shell command that runs SQL on this server.
func (s *server) psql(command string) string {
	return fmt.Sprintf(`%s/psql -h %s -p %d -c "%s"`, s.Bindir, s.home, s.port, command)
}
