package e2e

import (
	"net/netip"
	"strings"
	"testing"
)

const gettingStarted = "docs/getting-started.md"

func TestManualGettingStarted(t *testing.T) {
	needs(t, "/usr/sbin/nginx", "/usr/lib/ocf/resource.d/heartbeat/nginx")
	m := newManualLab(t, "n1", "n2", "n3")
	m.startBMCs("192.0.2.10%d", "admin", "secret")
	for _, name := range m.names {
		m.write(name, "/var/lib/nginx/nginx.conf", "user root;\npid /run/nginx.pid;\nerror_log /var/log/nginx/error.log;\nevents {}\nhttp { server {\nlisten 80;\nreturn 200 $hostname; } }\n", 0o644)
		m.ok(name, "mkdir", "/var/log/nginx")
	}
	m.follow(gettingStarted, "Form the cluster")
	// The check looks only at the name of the process.
	m.script("every node", "mkdir -p /var/lib/proxy; cp /bin/sleep /var/lib/proxy/haproxy; setsid -f /var/lib/proxy/haproxy 1d >/dev/null 2>&1")
	m.follow(gettingStarted, "Add an address")
	m.ownedByOther(netip.MustParseAddr("192.0.2.9"), "outside")
	m.follow(gettingStarted, "Add a service", "systemd:nginx", "ocf:heartbeat:nginx configfile=/var/lib/nginx/nginx.conf")
	m.eventuallyPrints("outside", "curl -sm2 192.0.2.10", "n1")
	m.follow(gettingStarted, "Add fencing")
	m.follow(gettingStarted, "Try a failover")
	m.eventuallyPrints("n3", "quorate events", "moved n1 -> ")
	m.eventuallyPrints("n3", "quorate status", "HEALTHY")
	m.eventuallyPrints("outside", "curl -sm2 192.0.2.10", m.ownedByOther(netip.MustParseAddr("192.0.2.10"), "outside"))
	m.noFinding()
}

// TestManualAdministration takes the cluster of the README through the pages on
// the CIB, monitoring, operations and fencing.
func TestManualAdministration(t *testing.T) {
	const operations = "docs/operations.md"
	needs(t, "/usr/bin/promtool")
	m := newManualLab(t, "alice", "bob", "carol")
	m.follow("README.md", "A first cluster")
	m.owned(netip.MustParseAddr("192.0.2.10"), "alice")

	m.follow("docs/configuration.md", "Preview and apply", "vi ", "sed -i s/192.0.2.10/192.0.2.11/ ")
	m.owned(netip.MustParseAddr("192.0.2.11"), "alice")

	metrics := m.blocks("docs/monitoring.md", "Metrics")
	m.script("every node", "printf '"+metrics[0].text+"' >>/etc/ha.d/ha.cf; quorate restart")
	m.eventuallyPrints("outside", "curl -s bob:9664/metrics", "quorate_quorum 1")
	m.write("outside", "/var/lib/prometheus.yml", metrics[1].text, 0o644)
	m.write("outside", "/var/lib/prometheus-alerts.yml", testdata(t, "../../../../docs/examples/prometheus-alerts.yml"), 0o644)
	m.ok("outside", "promtool", "check", "config", "/var/lib/prometheus.yml")

	m.follow(operations, "Remove a node")
	m.eraseDisk("carol")
	m.follow(operations, "Add a node")

	m.startBMCs("10.1.0.%d", "fencer", "SECRET")
	m.follow("docs/fencing.md", "Add a device")
	m.follow(operations, "Keep passwords out of the CIB")
	m.eventuallyPrints("bob", "cibadmin -Q -o resources", "lrm://")
	m.ok("bob", "quorate", "fence", "test")
	m.follow(operations, "Back up")
	m.ok("alice", "quorate", "restore", "--dry-run", "/root/cluster.tar.gz")
	m.noFinding()
}

// TestManualPostgreSQL writes a row before a switchover, before a crash and after
// it, and finds all three on the node that has rejoined and on one rebuilt by hand.
func TestManualPostgreSQL(t *testing.T) {
	const guide = "docs/postgresql.md"
	needs(t, "/usr/lib/postgresql/15/bin/initdb", "/usr/lib/ocf/resource.d/heartbeat/pgsqlms")
	m := newManualLab(t, "n1", "n2", "n3")
	if r := m.sh("n1", "runuser -u postgres true"); r.code != 0 {
		t.Skipf("SKIPPED: only root can become postgres: %s", r.err)
	}
	const packaged = "install -d -o postgres /var/lib/postgresql /var/run/postgresql"
	address := netip.MustParseAddr("192.0.2.20")
	sql := func(q string) string { return `cd /; runuser -u postgres -- psql -Atc "` + q + `"` }
	replicating := func(primary string) {
		t.Helper()
		m.owned(address, primary)
		m.eventuallyPrints(primary, sql("select count(*) from pg_stat_replication where state = 'streaming'"), "2")
		m.eventuallyPrints(primary, "crm_mon -1A", ": 1001", ": 1000", ": 990")
	}
	m.script("every node", packaged)
	m.startBMCs("192.0.2.10%d", "admin", "secret")
	m.follow(gettingStarted, "Form the cluster")
	m.follow(gettingStarted, "Add fencing")

	m.follow(guide, "Prepare the nodes")
	m.follow(guide, "Create the database")
	m.follow(guide, "Hand it to the cluster")
	replicating("n1")
	m.noFinding()
	m.script("n1", sql("create table t as select 1 as n"))

	m.follow(guide, "Switch over")
	replicating("n2")
	m.script("n2", sql("insert into t values (20)"))

	// The standbys do not get this row, so n2 cannot follow the next primary.
	m.script("n2", "kill -STOP $("+sql("select pid from pg_stat_replication")+"); "+sql("set synchronous_commit = local; insert into t values (4000)"))
	m.powerCycle("n2")
	primary := m.ownedByOther(address, "n2")
	m.script(primary, sql("insert into t values (300)"))
	if power := m.ok("outside", "sh", "-c", "paste /var/lib/n?/switched"); strings.TrimSpace(power) != "1\t101\t1" {
		t.Errorf("the BMCs were switched %q, want one reboot of n2", power)
	}
	m.script("n2", packaged)
	m.start("n2") // as the unit does at boot
	m.eventuallyPrints("n2", "quorate status", "ha.rejoin/old-1")
	m.eventuallyPrints("n2", sql("select sum(n) from t"), "321")
	m.follow(guide, "After a crash")

	standby := map[string]string{"n1": "n3", "n3": "n1"}[primary]
	m.stop(standby)
	m.script(standby, m.blocks(guide, "Rebuild by hand")[0].text)
	m.eventuallyPrints(standby, sql("select sum(n) from t"), "321")
}
