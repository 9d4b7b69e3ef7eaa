package machines

import (
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/definition"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
	clients "github.com/quorate/quorate/pkg/test/workload"
)

const (
	postgresBin     = "/usr/lib/postgresql/15/bin"
	postgresAddress = "192.0.2.20"
	arbiter         = "n3"
)

// postgresPair is two servers and an arbiter, all with a disk that loses what was not synced.
type postgresPair struct {
	*site
	ledger *clients.Ledger
}

// withPostgres gives a machine this computer's PostgreSQL.
func withPostgres(t *testing.T, spec *vm.Spec) {
	for _, name := range strings.Fields("postgres initdb pg_basebackup pg_controldata pg_ctl pg_rewind pg_waldump psql") {
		spec.Programs = append(spec.Programs, filepath.Join(postgresBin, name))
	}
	spec.Programs = append(spec.Programs, "locale")
	spec.Files = map[string]string{}
	for _, tree := range []string{"/usr/share/postgresql/15", "/usr/lib/locale/C.utf8", "/usr/share/zoneinfo/UTC",
		postgresBin + "/../lib/plpgsql.so", postgresBin + "/../lib/dict_snowball.so", postgresBin + "/../lib/libpqwalreceiver.so"} {
		err := filepath.WalkDir(filepath.Clean(tree), func(path string, _ fs.DirEntry, err error) error {
			if fi, missing := os.Stat(path); missing == nil && !fi.IsDir() && !strings.Contains(path, "/man/") {
				spec.Files[path] = path
			}
			return err
		})
		if err != nil {
			t.Skip("SKIPPED: it needs Debian's postgresql-15:", err)
		}
	}
	spec.Memory = 512
}

func newPostgresPair(t *testing.T) *postgresPair {
	p := &postgresPair{site: newSite(t, "public")}
	var boots sync.WaitGroup
	all := append(servers[:], arbiter)
	for i, name := range all {
		spec := vm.Spec{Name: name, Disk: 2048, Links: []lab.Link{link("eth0", "public", fmt.Sprintf("192.0.2.%d/24", 1+i))}}
		if name != arbiter {
			withPostgres(t, &spec)
		}
		boots.Go(func() { p.machine(spec) })
	}
	client := p.node("client", link("eth0", "public", "192.0.2.100/24"))
	if boots.Wait(); t.Failed() {
		t.FailNow()
	}
	p.slow += time.Minute // for initdb and a copy
	t.Cleanup(p.saveLogs)

	join := regexp.MustCompile(`quorate join \S+`).FindString(p.ok("n1", "quorate", "init", "n1=192.0.2.1", "n2=192.0.2.2", "--arbiter", "n3=192.0.2.3"))
	for _, name := range all[1:] {
		p.ok(name, strings.Fields(join)...)
	}
	for _, name := range all {
		p.startDaemon(name)
	}
	p.says("n1", "n1, n2, n3 (arbiter) online", "quorate", "status")
	p.says("n1", "Online: [ n1 n2 ]", "crm_mon", "-1")
	p.ok("n1", "quorate", "fence", "disable")
	p.step("add the database", func() {
		p.ok("n1", "quorate", "postgres", "add", "db", "--address", postgresAddress)
	})
	state, _ := p.state("n1")
	p.sql(state.Record.Primary, clients.LedgerSchema)
	p.ledger = clients.StartLedger(client, 300*time.Millisecond, 30*time.Second, netip.MustParseAddr(postgresAddress))
	t.Cleanup(p.ledger.Stop)
	return p
}

func (p *postgresPair) startDaemon(name string) {
	p.t.Helper()
	if name != arbiter {
		p.ok(name, "sh", "-ec", "chmod 1777 /tmp; rm -r /var/run; ln -s /run /var/run; echo postgres:x:70:70::/var/lib/postgresql:/bin/sh >>/etc/passwd; echo postgres:x:70: >>/etc/group")
		p.start(name)
	} else if _, err := p.machines[name].Start("/lab/bin/quorate", "arbiter"); err != nil {
		p.t.Fatal(err)
	}
}

func (p *postgresPair) saveLogs() {
	for _, name := range servers {
		if m := p.machines[name]; p.t.Failed() && m.Up() {
			if dump, err := m.Start("sh", "-c", "quorate postgres status; quorate status; ls -lR /var/lib/postgresql/*/*.quorate; tail -n 300 /var/log/postgresql/*/*"); err == nil {
				select {
				case <-dump.Done():
				case <-time.After(time.Minute):
				}
			}
		}
	}
}

func (p *postgresPair) sql(name, statements string) {
	p.t.Helper()
	p.ok(name, "su", "postgres", "-c", postgresBin+`/psql -Xc "`+statements+`"`)
}

// state returns what a node knows of the database, or why that is nothing.
func (p *postgresPair) state(name string) (definition.State, string) {
	text, _ := p.run(name, "cibadmin", "-Q")
	doc, err := cib.ParseText(text, name)
	if err != nil {
		return definition.State{}, text
	}
	state, err := definition.ReadState(doc, "db")
	return state, fmt.Sprintf("%+v, %v", state, err)
}

func (p *postgresPair) cut(names ...string) {
	p.t.Helper()
	for _, name := range names {
		if err := p.machines[name].Kill(); err != nil {
			p.t.Fatal(err)
		}
	}
}

func (p *postgresPair) powerOn(names ...string) {
	p.t.Helper()
	var boots sync.WaitGroup
	for _, name := range names {
		boots.Go(func() {
			if err := p.machines[name].Boot(p.patience()); err != nil {
				p.t.Error(err)
			}
		})
	}
	if boots.Wait(); p.t.Failed() {
		p.t.FailNow()
	}
	for _, name := range names {
		p.startDaemon(name)
	}
}

// commits waits for rows that cannot have been under way before.
func (p *postgresPair) commits() {
	p.t.Helper()
	began := time.Now()
	p.until("new rows are committed", func() (bool, string) {
		n, _ := p.ledger.Commits(began, time.Now())
		return n > 5, fmt.Sprint(n)
	})
}

// whole waits until the standby is in sync, requires all acknowledged rows, and returns the primary.
func (p *postgresPair) whole() (primary string) {
	p.t.Helper()
	p.commits()
	p.until("the standby is in sync", func() (bool, string) {
		time.Sleep(time.Second) // each look takes processor time from the servers
		if n, err := p.ledger.Count("pg_stat_replication where sync_state <> 'async'"); n != 1 {
			return false, fmt.Sprint(n, " standbys replicate; ", err)
		}
		state, seen := p.state("n1")
		primary = state.Record.Primary
		return state.Reports().Eligible(state.Record, peerOf(primary)), seen
	})
	if lost, err := p.ledger.Lost(); lost > 0 || err != nil {
		p.t.Fatalf("%d acknowledged rows are lost; %v", lost, err)
	}
	return primary
}

// diverge cuts the primary's power when it has records that the standby lacks, and waits for the takeover.
func (p *postgresPair) diverge(primary string) {
	p.t.Helper()
	// One session does both, so that the primary has no time to go on alone.
	p.sql(primary, "copy (select pid from pg_stat_replication) to program 'xargs kill -STOP'; set synchronous_commit = local; insert into ledger values (0)")
	p.cut(primary)
	p.commits()
}

// cutDuring boots a machine, and cuts its power as soon as a program runs there.
func (p *postgresPair) cutDuring(name, program string) {
	p.t.Helper()
	p.powerOn(name)
	p.ok(name, "sh", "-c", "until pidof "+program+"; do sleep 0.2; done")
	p.cut(name)
}

// powerCuts add up to ten. Each leaves all machines on.
var powerCuts = []struct {
	name string
	do   func(p *postgresPair, primary, standby string)
}{
	{"the primary", func(p *postgresPair, primary, _ string) {
		p.cut(primary)
		p.commits()
		p.powerOn(primary)
	}},
	{"the standby", func(p *postgresPair, _, standby string) {
		p.cut(standby)
		p.commits()
		p.powerOn(standby)
	}},
	{"all at once", func(p *postgresPair, primary, standby string) {
		p.cut(primary, standby, arbiter)
		p.powerOn(primary, standby, arbiter)
	}},
	{"all at once, and the primary returns last", func(p *postgresPair, primary, standby string) {
		p.cut(standby, primary, arbiter)
		p.powerOn(standby, arbiter)
		p.says(standby, arbiter+" (arbiter) online", "quorate", "status")
		p.powerOn(primary)
	}},
	{"the standby, then the others after more commits, and the primary returns last", func(p *postgresPair, primary, standby string) {
		p.cut(standby)
		p.commits()
		p.cut(primary, arbiter)
		p.powerOn(standby, arbiter)
		p.until("the stale server runs", func() (bool, string) {
			time.Sleep(time.Second)
			state, seen := p.state(standby)
			return state.Statuses[standby].State == postgres.Standby, seen
		})
		p.powerOn(primary)
	}},
	{"a diverged primary, and again during its rewind", func(p *postgresPair, primary, _ string) {
		p.diverge(primary)
		p.cutDuring(primary, "pg_rewind")
		p.powerOn(primary)
	}},
	{"the standby during a copy", func(p *postgresPair, primary, standby string) {
		if _, err := p.machines[primary].Start("quorate", "postgres", "rebuild", "--yes", "db", standby); err != nil {
			p.t.Fatal(err)
		}
		p.ok(standby, "sh", "-c", "until pidof pg_basebackup; do sleep 0.2; done; sleep 1")
		p.cut(standby)
		p.powerOn(standby)
	}},
	{"the primary, which returns at once", func(p *postgresPair, primary, _ string) {
		p.cut(primary)
		p.powerOn(primary)
	}},
}

// TestPostgresPowerCuts commits rows through power cuts. After each, the pair must become whole
// without an operator, and have every acknowledged row.
func TestPostgresPowerCuts(t *testing.T) {
	p := newPostgresPair(t)
	began, primary := time.Now(), p.whole()
	for _, c := range powerCuts {
		p.step(time.Now().Format(time.TimeOnly)+" "+c.name, func() {
			c.do(p, primary, peerOf(primary))
			primary = p.whole()
		})
	}
	rows, _ := p.ledger.Commits(began, time.Now())
	t.Logf("%d rows were acknowledged", rows)
}
