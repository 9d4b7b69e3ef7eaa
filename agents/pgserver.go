package agents

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"os/exec"
	osuser "os/user"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// pgServer is this node's PostgreSQL server, which is asked and run by PostgreSQL's own tools.
type pgServer struct{ *request }

func (s pgServer) data(name ...string) string {
	return filepath.Join(append([]string{s.str("pgdata")}, name...)...)
}

// account returns the server's user, and the environment for its programs.
func (s pgServer) account() (*syscall.Credential, []string, error) {
	cred, err := Credential(s.str("system_user"))
	if err != nil {
		return nil, nil, err
	}
	u, err := osuser.Lookup(s.str("system_user"))
	if err != nil {
		return nil, nil, err
	}
	return cred, append(os.Environ(), "HOME="+u.HomeDir), nil
}

// asOwner runs f with the file permissions of the server's user. That user controls the
// directories, and could otherwise lead root to any file by a link.
func (s pgServer) asOwner(f func() error) error {
	cred, _, err := s.account()
	if err != nil {
		return err
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread ends with the goroutine
		err := errors.Join(unix.Setfsgid(int(cred.Gid)), unix.Setfsuid(int(cred.Uid)))
		if err == nil {
			err = f()
		}
		done <- err
	}()
	return <-done
}

// sessionOptions keeps defaults that are meant for applications from failing the agent's queries.
const sessionOptions = `PGOPTIONS=-c default_transaction_isolation=read\ committed -c statement_timeout=0 -c lock_timeout=0`

// tool runs one of PostgreSQL's programs as the server's user.
func (s pgServer) tool(ctx context.Context, name string, args ...string) (string, error) {
	cred, env, err := s.account()
	if err != nil {
		return "", err
	}
	return s.invoke(ctx, invocation{args: append([]string{filepath.Join(s.str("bindir"), name)}, args...),
		env: append(env, "LC_ALL=C", sessionOptions), user: cred, shown: name})
}

// tidy removes the traces of a crash from the directory of a server that does not run.
func (s pgServer) tidy() error { return errors.Join(dropState(s.data("postmaster.pid")), s.unhide()) }

// gateFile lets the server connect to others. A diverged standby must not reach the primary: it
// would report its own position, and so acknowledge commits that it has not received. libpq reads
// this file, named as its service file, at each attempt, and fails while it is missing.
func (s pgServer) gateFile() string { return stateFileIn(s.request, "pgsqlms-may-replicate") }

func (s pgServer) gateVariables() []string {
	return []string{"PGSERVICE=quorate", "PGSERVICEFILE=" + s.gateFile()}
}

func (s pgServer) openGate() error { return atomicfile.Write(s.gateFile(), []byte("[quorate]\n")) }

// startWithout starts the server as a standby, behind the gate. PostgreSQL refuses to start with
// the history of a timeline that it cannot follow, but the server must take part in elections: it
// may have commits that the other survivor lacks. The files are put back afterwards.
func (s pgServer) startWithout(ctx context.Context, histories []string) error {
	cred, env, err := s.account()
	if err := errors.Join(err, dropState(s.gateFile())); err != nil {
		return err
	}
	env = append(env, s.gateVariables()...)
	if err := s.asOwner(func() error {
		err := os.WriteFile(s.data("standby.signal"), nil, 0o600)
		for _, file := range histories {
			err = errors.Join(err, hide(file))
		}
		return err
	}); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, filepath.Join(s.str("bindir"), "pg_ctl"), "--pgdata", s.data(), "--wait", "--timeout", "86400", "start")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: cred}
	if err = s.passThrough(cmd, env); err != nil {
		err = fmt.Errorf("%s does not start as a standby, see the server's log: pg_ctl: %w", s.data(), err)
	}
	return errors.Join(err, s.asOwner(s.unhide))
}

// stored reads the control file of a directory.
func (s pgServer) stored(ctx context.Context, dir string) (pgStored, error) {
	text, err := s.tool(ctx, "pg_controldata", dir)
	if err != nil {
		return pgStored{}, err
	}
	local, err := parseControlData(text)
	if err == nil {
		local.history, err = s.history(dir, local.at.timeline)
	}
	return local, err
}

// query sends commands over one connection that takes SQL and replication commands. Each
// must return one row; the result is all their fields, of which there must be so many.
func (s pgServer) query(ctx context.Context, server []string, fields int, commands ...string) ([]string, error) {
	args := append([]string{"--no-psqlrc", "--no-password", "--csv", "--tuples-only", "--set=ON_ERROR_STOP=1"}, server...)
	for _, c := range commands {
		args = append(args, "--command="+c)
	}
	out, err := s.tool(ctx, "psql", args...)
	if err != nil {
		return nil, err
	}
	r := csv.NewReader(strings.NewReader(out))
	r.FieldsPerRecord = -1
	rows, err := r.ReadAll()
	if all := slices.Concat(rows...); err == nil && len(all) == fields {
		return all, nil
	}
	return nil, fmt.Errorf("psql has answered %.200q to %s", out, commands[0])
}

const queryOptions = "dbname=postgres replication=database"

// local returns the options by which a query reaches this node's server.
func (s pgServer) local() []string {
	return []string{"--host=" + s.str("pghost"), "--port=" + s.str("pgport"), "--dbname=" + queryOptions}
}

// pgStandby is the running local server. Its position is what it has replayed.
type pgStandby struct {
	pgLineage
	received  uint64
	streaming bool
}

var (
	errReplaying  = errors.New("the server has not replayed its own WAL to the end")
	errNotStandby = errors.New("the server is not a standby")
)

func (s pgServer) standby(ctx context.Context) (pgStandby, error) {
	// The replayed position is read before its timeline, so that it is never beyond that timeline's end.
	f, err := s.query(ctx, s.local(), 8,
		"select pg_is_in_recovery(), pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn(), exists (select from pg_stat_wal_receiver where status = 'streaming')",
		"IDENTIFY_SYSTEM")
	switch {
	case err != nil:
		return pgStandby{}, err
	case f[0] != "t":
		return pgStandby{}, errNotStandby
	case f[1] == "":
		return pgStandby{}, errReplaying
	}
	received, err1 := parseWALPosition(f[5], f[1])
	replayed, err2 := parseWALPosition(f[5], f[2])
	history, err3 := s.history(s.data(), replayed.timeline)
	return pgStandby{pgLineage{f[4], replayed, history}, received.lsn, f[3] == "t"}, errors.Join(err1, err2, err3)
}

func (s pgServer) setting(ctx context.Context, name string) (string, error) {
	value, err := s.tool(ctx, "postgres", "-C", name, "-D", s.data())
	return strings.TrimSpace(value), err
}

var unfitConninfo = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^postgres(ql)?://|(^|[\s'])(ssl)?password\s*=`) })

// source returns the options by which a tool connects to where the server replicates from.
func (s pgServer) source(ctx context.Context, more string) ([]string, error) {
	conninfo, err := s.setting(ctx, "primary_conninfo")
	if err != nil {
		return nil, err
	}
	if conninfo == "" || unfitConninfo().MatchString(conninfo) {
		return nil, errors.New("primary_conninfo must have the form keyword=value, with a passfile in place of a password, which the process list would show")
	}
	// Under the node's name PAF would take a copy for a standby. Keepalives end a copy whose source has died.
	return []string{"--dbname=" + conninfo + " application_name=quorate_rejoin connect_timeout=3 keepalives_idle=5 keepalives_interval=2 keepalives_count=5 " + more}, nil
}

// errNoPrimary is the usual state of affairs during a failover.
var errNoPrimary = errors.New("no primary answers")

// primary asks the server that this one is to replicate from.
func (s pgServer) primary(ctx context.Context) (p pgPrimary, err error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	server, err := s.source(ctx, queryOptions)
	if err != nil {
		return p, err
	}
	f, err := s.query(ctx, server, 7, "select pg_is_in_recovery(), pg_size_bytes(current_setting('wal_segment_size')), pg_has_role('pg_monitor', 'usage')", "IDENTIFY_SYSTEM")
	switch {
	case err != nil:
		return p, fmt.Errorf("%w: %w", errNoPrimary, err)
	case f[0] != "f":
		return p, fmt.Errorf("%w: primary_conninfo leads to a standby", errNoPrimary)
	case f[2] != "t":
		return p, errors.New("the user of primary_conninfo may not inspect the primary: grant pg_monitor to it")
	}
	p.system = f[3]
	if p.at, err = parseWALPosition(f[4], f[5]); err != nil {
		return p, err
	}
	segmentSize, err := strconv.ParseUint(f[1], 10, 32)
	if err != nil {
		return p, err
	}
	if p.at.timeline > 1 {
		if f, err = s.query(ctx, server, 2, fmt.Sprint("TIMELINE_HISTORY ", p.at.timeline)); err != nil {
			return p, fmt.Errorf("%w: %w", errNoPrimary, err)
		}
		if p.history, err = parseHistory(p.at.timeline, f[1]); err != nil {
			return p, err
		}
	}
	if archive, err := s.setting(ctx, "restore_command"); err != nil || archive != "" {
		return p, err // what the primary has removed comes from the archive
	}
	if f, err = s.query(ctx, server, 1, `select name from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$' order by substr(name, 9) collate "C" limit 1`); err != nil {
		return p, fmt.Errorf("%w: %w", errNoPrimary, err)
	}
	p.oldestWAL, err = parseSegmentName(f[0], segmentSize)
	return p, err
}
