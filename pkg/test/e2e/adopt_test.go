package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/postgres/definition"
)

// asPostgres makes a script run as the server's account, in its home.
func asPostgres(script string) string {
	return "setpriv --reuid postgres --regid postgres --init-groups env -C /var/lib/postgresql HOME=/var/lib/postgresql PATH=" + postgresBin + ":$PATH sh -e <<'SCRIPT'\n" + script + "\nSCRIPT\n"
}

// A session that lasts shows that a server was neither restarted nor made to drop its clients.
const (
	openSession  = "setsid psql -Xqc 'select pg_sleep(3600)' >/dev/null 2>&1 </dev/null &\n" + `until psql -XAtc "` + sessionQuery + `" | grep -q .; do sleep 0.05; done`
	sessionQuery = "select pid from pg_stat_activity where wait_event = 'PgSleep'"
)

// guideOfLastRelease prepares a node as docs/postgresql.md of 0.3.0 does.
const guideOfLastRelease = `echo '*:*:*:replicator:secret' >.pgpass; chmod 600 .pgpass
cat >node.conf <<EOF
listen_addresses = '*'
hba_file = '$PWD/hba.conf'
primary_conninfo = 'host=192.168.71.205 user=replicator passfile=$PWD/.pgpass application_name=$(uname -n) tcp_user_timeout=5000'
synchronous_standby_names = 'ANY 1 ("litsha21", "litsha22", "litsha23")'
wal_keep_size = 48MB
wal_retrieve_retry_interval = 300ms
logging_collector = on
shared_buffers = 8MB
EOF
cat >hba.conf <<EOF
local all         all                 peer
host  replication all        samehost reject
host  replication replicator samenet  scram-sha-256
host  all         all        samenet  scram-sha-256
EOF`

func TestUpgradeOfDatabaseUnderPAF(t *testing.T) {
	needs(t, postgresBin+"/initdb", debianAgents+"pgsqlms")
	t.Parallel()
	c := releasedCluster(t, map[string]string{"ha.cf": upgradeHaCf + "crm yes\n"})
	d, first := replicated{cluster: c, client: &pgClient{}, spec: definition.Spec{Bindir: postgresBin}}, directors[0]
	run := func(node, script string) string {
		t.Helper()
		r := c.runWithin(3*patience, node, "sh", "-ec", script) // PAF takes many seconds for each action on a busy machine
		if r.code != 0 {
			t.Fatalf("must succeed: %v", r)
		}
		return strings.TrimSpace(r.out)
	}
	for _, n := range directors {
		run(n, "rm -rf /etc/postgresql; install -d -o postgres /var/lib/postgresql /run/postgresql\n"+asPostgres(guideOfLastRelease))
	}
	run(first, asPostgres(`initdb -N -A peer --wal-segsize=1 --no-locale ha; echo "include '$PWD/node.conf'" >>ha/postgresql.conf; pg_ctl -D ha -l start.log start
psql -c "set synchronous_commit = local" -c "create user replicator replication password 'secret' in role pg_monitor"`))
	for _, n := range directors[1:] {
		run(n, asPostgres("pg_basebackup -N -h 192.168.71.201 -U replicator -c fast -D ha; touch ha/standby.signal"))
	}
	run(first, asPostgres("pg_ctl -D ha stop")+`alias quorate=`+upgradable+`
quorate crm_attribute -n stonith-enabled -v false
quorate resource add pg ocf:quorate:pgsqlms bindir=`+postgresBin+` pgdata=/var/lib/postgresql/ha keep=2 --promotable --meta failure-timeout=1h
quorate resource add pg-ip IPaddr ip=192.168.71.205 --with pg --after pg:promote --after pg:demote
quorate resource add counted heartbeat:counted --with pg-ip --after pg-ip`)
	c.until("two standbys", func() (bool, string) {
		got := d.psql(first, "select count(*) from pg_stat_replication where sync_state = 'quorum'")
		return got == "2", got
	})
	d.startClient(first)
	d.intact(first)
	sessions := func() (pids []string) {
		for _, n := range directors {
			pids = append(pids, d.psql(n, sessionQuery))
		}
		return pids
	}
	for _, n := range directors {
		run(n, asPostgres(openSession))
	}
	before := sessions()

	preinst, err := os.ReadFile("../../sys/packaging/preinst")
	must(t, err)
	c.write(first, "/var/lib/preinst", string(preinst), 0o755)
	byPackage := c.run(first, "/var/lib/preinst", "upgrade", "", "", upgradable)
	c.installBinary(first, program(t)["/lab/bin/quorate"])
	byRestart := c.run(first, upgradable, "restart")
	_, advice, _ := strings.Cut(byPackage.err, "\n")
	if byPackage.code == 0 || byRestart.code == 0 || advice == "" || !strings.Contains(byRestart.err, advice) {
		t.Fatalf("both must refuse, with the same steps:\n%v\n%v", byPackage, byRestart)
	}
	if r := c.sh(first, "mkdir /var/lib/copy; cp -r /var/lib/heartbeat/crm /var/lib/copy; quorate run --state-dir /var/lib/copy"); r.code == 0 || !strings.Contains(r.err, "quorate postgres adopt pg") {
		t.Fatalf("a new daemon must not start with this configuration: %v", r)
	}
	run(directors[1], "install -D "+upgradable+" /var/lib/bin/old/quorate")
	c.installBinary(directors[1], program(t)["/lab/bin/quorate"])
	if r := c.run(directors[1], "/var/lib/bin/old/quorate", "restart"); r.code == 0 {
		t.Fatalf("the old daemon must refuse, whoever asks: %v", r)
	}

	for line := range strings.Lines(advice) {
		if command, ok := strings.CutPrefix(line, "  quorate"); ok {
			run(directors[1], "/var/lib/bin/old/quorate"+command)
		}
	}
	for _, n := range directors {
		c.upgradeInPlace(n)
		d.intact(first)
	}
	t.Log(run(directors[2], "quorate postgres adopt pg"))
	d.intact(first)
	if now := sessions(); !slices.Equal(now, before) {
		t.Fatalf("the sessions were %v, and are %v", before, now)
	}
	t.Logf("the longest time without writes: %v", d.client.longestPause())
	c.startedOnce(first, "counted")
	if left := c.ok(first, "cibadmin", "-Q"); strings.Contains(left, "pgsqlms") || strings.Contains(left, `rsc="pg-ip"`) || strings.Contains(left, "timeline-pg") || strings.Contains(left, "adopting") {
		t.Errorf("something is left of PAF or the adoption:\n%s", left)
	}

	run(first, "quorate postgres switchover "+directors[1])
	d.intact(directors[1])
	c.says(first, []string{"crm_resource", "-W", "-r", "counted"}, directors[1])
	if got := d.psql(first, "show wal_keep_size"); got != "48MB" {
		t.Errorf("after a restart wal_keep_size is %s", got)
	}

	d.part("what remove has left", func(t *testing.T, d replicated) {
		d.ok(first, "sh", "-ec", `quorate postgres set work_mem=7MB --allow 192.168.71.0/24; quorate resource stop counted; quorate postgres remove
quorate postgres adopt again --data /var/lib/postgresql/ha --address 192.168.71.205`)
		d.intact(d.ownedByOther(floating, ""))
		d.says(first, []string{"quorate", "postgres", "status"}, "work_mem = '7MB'", "Clients: 192.168.71.0/24")
	})
}

func TestAdoptionOfDebianServer(t *testing.T) {
	needs(t, postgresBin+"/initdb", "/usr/bin/pg_createcluster", "/usr/bin/openssl")
	c := shutdownCluster(t)
	first, second, third := directors[0], directors[1], directors[2]
	sql := func(node, query string) string {
		return c.underSystemd(node, asPostgres(fmt.Sprintf("psql -XAtc %q", query)))
	}
	const unit = "postgresql@15-main"
	c.ok(first, "cibadmin", "-D", "-X", `<rsc_location id="home"/>`)
	for _, n := range []string{first, second} {
		c.underSystemd(n, `rm -rf /etc/postgresql; install -d -o postgres /var/lib/postgresql /run/postgresql /etc/postgresql /var/log/postgresql
pg_createcluster 15 main --locale C -o shared_buffers=8MB -o ssl=off -- -N --wal-segsize=1; systemctl daemon-reload; systemctl start `+unit)
	}
	c.underSystemd(third, "rm -rf /etc/postgresql; install -d -o postgres /var/lib/postgresql")
	c.underSystemd(third, "install -d -o postgres /run/postgresql\n"+asPostgres(`initdb -N -A peer --wal-segsize=1 --no-locale other
pg_ctl -D other -l other/start.log -o '-c shared_buffers=8MB -c synchronous_standby_names=x' start`))
	c.refuses(third, "synchronous_standby_names on its command line", "quorate", "postgres", "adopt", "other", "--address", floating.String())
	c.underSystemd(third, asPostgres("pg_ctl -D other stop -m immediate; rm -r other"))
	c.underSystemd(first, asPostgres(`psql -c "create user app password 'app'" -c "create database shop"
cd /etc/postgresql/15/main
openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=shop -keyout shop.key -out shop.crt 2>/dev/null
printf "%s\n" "ssl = on" "ssl_cert_file = '$PWD/shop.crt'" "ssl_key_file = '$PWD/shop.key'" "work_mem = 7MB" "wal_keep_size = 48MB" >conf.d/shop.conf
echo 'hostssl shop app 192.168.71.0/24 scram-sha-256' >>pg_hba.conf
psql -c 'select pg_reload_conf()'
`+openSession))
	session, adopt := sql(first, sessionQuery), "quorate postgres adopt db --address "+floating.String()

	state := func() string {
		return c.configuration(first) + c.underSystemd(first, "cat /etc/postgresql/15/main/*.conf; ls /etc/systemd/system")
	}
	before := state()
	if r := c.sh(first, adopt); r.code == 0 || !strings.Contains(r.err, second+": ") || !strings.Contains(r.err, "pg_dropcluster --stop 15 main") || state() != before {
		t.Fatalf("the package's cluster on %s must be an obstacle, and nothing may change: %v", second, r)
	}
	c.underSystemd(second, "pg_dropcluster --stop 15 main")
	if r := c.sh(first, adopt+" --timeout 1ns"); r.code == 0 || !strings.Contains(r.err, "run adopt again") {
		t.Fatalf("it was to end halfway: %v", r)
	}
	out := c.ok(first, "sh", "-c", adopt)
	if t.Log(out); !strings.Contains(out, "listen_addresses") || !strings.Contains(out, "wal_log_hints") || !strings.Contains(out, "quorate postgres restart db --pending") {
		t.Error("it does not say what needs a restart")
	}

	// That is what an upgrade of the package does.
	c.underSystemd(first, "systemctl stop 'postgresql@15-*' postgresql; systemctl daemon-reload; systemctl start postgresql "+unit+"; ! systemctl -q is-active "+unit)
	if now := sql(first, sessionQuery); now != session {
		t.Fatalf("the session was %q, and is %q", session, now)
	}
	if groups := c.underSystemd(first, `for p in $(pgrep -x postgres); do tail -1 /proc/$p/cgroup; done | sort -u`); strings.Contains(groups, "\n") || !strings.HasSuffix(groups, "/db/start-0") {
		t.Errorf("the server's processes are in %s", groups)
	}

	c.ok(first, "quorate", "postgres", "restart", "db", "--pending")
	replicated{cluster: c.cluster}.healed(directors...)
	for _, primary := range []string{second, first} {
		c.ok(first, "quorate", "postgres", "switchover", primary)
		client := "PGPASSWORD=app " + postgresBin + "/psql -XAt -U app -h " + floating.String()
		if got := c.ok(third, "sh", "-c", client+` shop -c "select concat_ws(' ', pg_is_in_recovery(), current_setting('work_mem'), current_setting('wal_keep_size'))"`); got != "f 7MB 48MB\n" {
			t.Errorf("%s answers %q", primary, got)
		}
		for _, refused := range []string{client + " postgres -c ''", "PGSSLMODE=disable " + client + " shop -c ''"} {
			if r := c.sh(third, refused); !strings.Contains(r.err, "no pg_hba.conf entry") {
				t.Errorf("%s must not admit this: %v", primary, r)
			}
		}
	}
}
