package readiness

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/agents"
)

// thirdStandby is the standby n2 of three instances, beside a primary on n1.
func thirdStandby(agent string) *check {
	c := checkOn("10.0.0.2", agent, nil, &resource{address: netip.MustParseAddr("10.0.0.20")})
	c.Node, c.nodes["n3"], c.copies, c.role = "n2", true, 3, role{runs: true, promotable: true, primaries: []string{"n1"}}
	return c
}

const failedRecovery = `2026-01-01 00:00:00.000 UTC [71] FATAL:  directory "/srv/ts" does not exist
2026-01-01 00:00:00.000 UTC [71] HINT:  Create this directory for the tablespace before restarting the server.
2026-01-01 00:00:00.001 UTC [72] FATAL:  invalid connection string syntax: missing "=" after "hunter2"
2026-01-01 00:00:00.002 UTC [70] LOG:  startup process (PID 71) exited with exit code 1
2026-01-01 00:00:00.003 UTC [70] LOG:  database system is shut down
`

func TestDeadPostgresIsQuoted(t *testing.T) {
	for name, x := range map[string]struct {
		log          string
		runs, quoted bool
	}{
		"dead":            {failedRecovery, false, true},
		"runs":            {failedRecovery, true, false},
		"has run since":   {failedRecovery + "[80] LOG:  starting PostgreSQL 15\n", false, false},
		"stopped cleanly": {"[72] FATAL:  terminating walreceiver process due to administrator command\n", false, false},
	} {
		_, _, dir := scene{files: map[string]string{"current_logfiles": "stderr log/1\n", "log/1": x.log}}.build(t)
		c := thirdStandby("pgsqlms")
		c.role.runs = x.runs
		c.explainDeath(dir)
		if (len(c.Found) > 0) != x.quoted || x.quoted && !strings.HasSuffix(c.Found[0].Text, `FATAL: directory "/srv/ts" does not exist`) {
			t.Errorf("%s: %v", name, c.Found)
		}
	}
}

func FuzzRecoveryFailure(f *testing.F) {
	f.Add(failedRecovery)
	f.Fuzz(func(t *testing.T, log string) {
		if why := recoveryFailure(log); !strings.Contains(log, why) || strings.Contains(why, "\n") {
			t.Errorf("%q is no line of the log", why)
		}
	})
}

func TestMariaDBOptionFilesAndTmp(t *testing.T) {
	if !isolate(t) {
		return
	}
	if who, _ := agents.Credential("mysql"); who == nil {
		t.Skip("SKIPPED: MariaDB is not installed")
	}
	// The mounts are this test's own.
	succeeds(t, "mount", "-t", "tmpfs", "none", "/mnt")
	t.Chdir("/mnt")
	succeeds(t, "mount", "-t", "tmpfs", "none", "/tmp")
	succeeds(t, "sh", "-ec", `install -d -o mysql data data/mysql own; mkdir d; echo '!includedir /mnt/d' >my.cnf; printf '[mysqld]\nport=3307\n' >d/a.cnf; echo '[mysqld]' >d/empty.cnf; chmod 666 d/empty.cnf`)
	for _, x := range [][2]string{
		{"true", "[] []"},
		{"chmod 666 d/a.cnf", "/mnt/d/a.cnf is world-writable"},
		{"chmod 644 d/a.cnf; chmod 755 /tmp", "the user mysql may not write to /tmp"},
		{"echo tmpdir=/mnt/own >>d/a.cnf", "[] []"},
		{"echo tmpdir=/mnt/own:/mnt/d >>d/a.cnf", "the user mysql may not write to /mnt/d"},
	} {
		succeeds(t, "sh", "-ec", x[0])
		c := checkOn("10.0.0.1", "mysql", map[string]string{"config": "/mnt/my.cnf", "datadir": "/mnt/data"})
		c.ctx = t.Context()
		c.mysql(t.Context(), nil)
		if got := fmt.Sprint(c.Obstacles, c.Found); !strings.Contains(got, x[1]) {
			t.Errorf("after %s: want %q, got %s", x[0], x[1], got)
		}
	}
}

func TestMariaDBReadLock(t *testing.T) {
	if !isolate(t) {
		return
	}
	dir := t.TempDir()
	serve(t, exec.Command("mariadbd", "--no-defaults", "--user=root", "--datadir="+dir, "--socket="+dir+"/s", "--skip-grant-tables", "--skip-innodb", "--default-storage-engine=Aria"))
	client := func(text string) *os.Process {
		return serve(t, exec.Command("mysql", "--socket="+dir+"/s", "-e", text))
	}
	succeeds(t, "mysql", "--socket="+dir+"/s", "-e", "create database d; create table d.t(a int)")
	r := &running{T: t, agent: "mysql", params: map[string]string{"socket": dir + "/s"}, role: role{runs: true}, patient: true}
	holder := client("flush tables with read lock; select sleep(600)")
	succeeds(t, "sh", "-c", `mysql --socket="$0" -e 'show processlist' | grep -q 'User sleep'`, dir+"/s")
	if got := r.look() + r.look(); got != "nothingnothing" {
		t.Fatalf("a lock for which nobody waits: %s", got)
	}
	client("INSERT INTO d.t VALUES (1) -- hunter2")
	r.finds("global read lock")
	_ = holder.Kill()
	r.finds("nothing")

	for answer, want := range map[string]int{"Lock_wait\tNULL\n": 0, "Lock_wait\t29\n": 0, "Lock_wait\t30\n": 1} {
		c := checkOn("10.0.0.1", "mysql", nil)
		if c.judgeReadLock(answer); len(c.Found) != want {
			t.Errorf("%q at first sight: %v", answer, c.Found)
		}
	}
}

func TestPostgresProgramsAreCheckedBeforeItsDiskIsMounted(t *testing.T) {
	for _, missing := range []string{"postgres", "psql"} {
		files := map[string]string{"resource.d/heartbeat/pgsql": agent("exit 0", "exit 7"), "pg_ctl": "#!/bin/sh", "postgres": "#!/bin/sh", "psql": "#!/bin/sh"}
		delete(files, missing)
		round, root, _ := scene{files: files, resources: group(primitive("fs", "ocf:quorate:Filesystem", "device=none", "fstype=tmpfs", "directory=DIR/disk"),
			primitive("db", "ocf:heartbeat:pgsql", "pgctl=DIR/pg_ctl", "psql=DIR/psql", "pgdata=DIR/disk/data", "pgdba=root"))}.build(t)
		result, err := round.Run(t.Context(), root)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(causes(result), "db:program-missing") || !strings.Contains(fmt.Sprint(result.Readiness.Obstacles), "/"+missing) {
			t.Errorf("without %s: %v", missing, result.Readiness.Obstacles)
		}
	}
}

func TestPostgresPortIsCheckedBeforeItsDiskIsMounted(t *testing.T) {
	other, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	round, root, _ := scene{files: map[string]string{"resource.d/heartbeat/pgsql": agent("exit 0", "exit 7")},
		resources: group(primitive("fs", "ocf:quorate:Filesystem", "device=none", "fstype=tmpfs", "directory=DIR/disk"),
			primitive("db", "ocf:heartbeat:pgsql", "pgctl=/bin/true", "psql=/bin/true", "pgdata=DIR/disk/data", "pgdba=root", fmt.Sprint("pgport=", other.Addr().(*net.TCPAddr).Port)))}.build(t)
	if result, err := round.Run(t.Context(), root); err != nil || !strings.Contains(causes(result), "db:port-taken") {
		t.Errorf("%+v, %v", result, err)
	}
}

func TestSocketDirectoryOfDebiansPostgres(t *testing.T) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/pg_ctl")
	if len(found) == 0 {
		t.Skip("SKIPPED: PostgreSQL is not installed")
	}
	if !isolate(t) {
		return
	}
	succeeds(t, "mount", "-t", "tmpfs", "none", "/run")
	for socketdir, want := range map[string]bool{"": true, "/run/own": false} {
		c := checkOn("10.0.0.1", "pgsql", nil)
		c.ctx, c.revealed = t.Context(), map[string]string{"pgctl": found[0], "socketdir": socketdir}
		if c.postgres(t.Context(), nil); strings.Contains(fmt.Sprint(c.Obstacles), "/var/run/postgresql does not exist") != want {
			t.Errorf("socketdir=%s: %v", socketdir, c.Obstacles)
		}
	}
}
