package campaign

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
)

const (
	pafAgent = "/usr/lib/ocf/resource.d/heartbeat/pgsqlms"
	pgHome   = "/var/lib/pg"
	pgData   = pgHome + "/data"
	pgAside  = pgData + ".rejoin"

	// A commit needs one of the two standbys. fsync is off because the page cache
	// of a lab survives a crash anyway. Without tcp_user_timeout a standby would back
	// off for many seconds while the address moves.
	pgSettings = `listen_addresses = '*'
unix_socket_directories = '/tmp'
hba_file = '` + pgHome + `/hba.conf'
primary_conninfo = 'host=%s application_name=%s tcp_user_timeout=1000'
synchronous_standby_names = 'ANY 1 (*)'
wal_keep_size = 64MB
tcp_keepalives_idle = 5
wal_sender_timeout = 2s
wal_receiver_timeout = 2s
wal_retrieve_retry_interval = 300ms
shared_buffers = 4MB
fsync = off
autovacuum = off
logging_collector = on
log_directory = '` + pgHome + `'
log_filename = 'postgresql.log'
`
	// PAF requires that a server cannot replicate from itself.
	pgAccess = `local all all trust
host replication all %s/32 reject
host replication all %s/32 reject
host replication all samenet trust
host all all samenet trust
`
	postgresConstraints = `<rsc_colocation id="ip-with-primary" score="INFINITY" rsc="pg-ip" with-rsc="pg-clone" with-rsc-role="Promoted"/>
<rsc_order id="promote-then-ip" first="pg-clone" first-action="promote" then="pg-ip" then-action="start" symmetrical="false"/>
<rsc_order id="demote-then-ip" kind="Optional" first="pg-clone" first-action="demote" then="pg-ip" then-action="stop" symmetrical="false"/>`
)

var primaryIP = netip.MustParseAddr("10.71.1.251")

func postgresXML(bin string, release time.Duration) string {
	meta := ""
	if release > 0 {
		meta = `<nvpair id="pg-release" name="release-timeout" value="` + haTime(release) + `"/>`
	}
	return `<clone id="pg-clone"><meta_attributes id="pg-meta">
<nvpair id="pg-promotable" name="promotable" value="true"/><nvpair id="pg-notifies" name="notify" value="true"/>` + meta + `</meta_attributes>
<primitive id="pg" class="ocf" provider="quorate" type="pgsqlms"><instance_attributes id="pg-params">
<nvpair id="pg-bindir" name="bindir" value="` + bin + `"/><nvpair id="pg-data" name="pgdata" value="` + pgData + `"/><nvpair id="pg-host" name="pghost" value="/tmp"/>
<nvpair id="pg-keep" name="keep" value="1"/>
</instance_attributes><operations>
<op id="pg-start" name="start" interval="0" timeout="60s"/><op id="pg-stop" name="stop" interval="0" timeout="60s"/>
<op id="pg-promote" name="promote" interval="0" timeout="30s"/><op id="pg-demote" name="demote" interval="0" timeout="120s"/>
<op id="pg-notify" name="notify" interval="0" timeout="60s"/>
<op id="pg-primary" name="monitor" interval="3s" timeout="30s" role="Promoted"/><op id="pg-standby" name="monitor" interval="5s" timeout="30s" role="Unpromoted"/>
</operations></primitive></clone>` + addressXML("pg-ip", primaryIP)
}

// findPostgres returns the directory of PostgreSQL's programs.
func findPostgres() (string, error) {
	found, _ := filepath.Glob("/usr/lib/postgresql/*/bin/initdb") // the pattern is valid
	if _, err := os.Stat(pafAgent); err != nil || len(found) == 0 {
		return "", errors.New("PostgreSQL or its agent is missing: apt-get install postgresql resource-agents-paf")
	}
	if err := exec.Command("setpriv", "--reuid", "postgres", "true").Run(); err != nil {
		return "", fmt.Errorf("cannot switch to the account postgres (%w): run this as root", err)
	}
	return filepath.Dir(found[len(found)-1]), nil
}

// postgres installs the database and watches it. It repairs nothing.
type postgres struct {
	k        *cluster
	bin      string
	clients  *pgClients
	rebuilds int
}

// script runs shell commands as postgres.
func (p *postgres) script(ctx context.Context, node, text string) error {
	return p.k.command(ctx, node, "setpriv", "--reuid", "postgres", "--regid", "postgres", "--clear-groups",
		"sh", "-ec", "export PATH="+p.bin+":$PATH HOME="+pgHome+" PGDATA="+pgData+"; cd; "+text)
}

// install creates the database on the first node and copies it to the others.
func (p *postgres) install(ctx context.Context) error {
	for i, name := range p.k.names {
		n := p.k.Nodes[name]
		// Each node's own settings are outside the data directory, which gets copied.
		if err := errors.Join(
			p.k.command(ctx, name, "install", "-d", "-o", "postgres", pgHome),
			os.WriteFile(n.Disk(pgHome, "node.conf"), fmt.Appendf(nil, pgSettings, primaryIP, name), 0o644),
			os.WriteFile(n.Disk(pgHome, "hba.conf"), fmt.Appendf(nil, pgAccess, primaryIP, publicIP(i).Addr()), 0o644),
		); err != nil {
			return err
		}
	}
	first := p.k.names[0]
	// Without the templates a rebuild copies a third as much.
	if err := p.script(ctx, first, `initdb -N -A trust --wal-segsize=1 --no-locale
printf '%s\n' 'create table ledger (id int)' 'update pg_database set datistemplate = false' 'drop database template0' 'drop database template1' |
	postgres --single -F -c exit_on_error=on postgres
echo "include '$HOME/node.conf'" >>data/postgresql.conf`); err != nil {
		return err
	}
	for _, name := range p.k.others(first) {
		if out, err := exec.CommandContext(ctx, "cp", "-a", p.k.Nodes[first].Disk(pgData), p.k.Nodes[name].Disk(pgData)).CombinedOutput(); err != nil {
			return fmt.Errorf("copy the database to %s: %w: %s", name, err, out)
		}
		// PAF first promotes the server that was last shut down as a primary.
		if err := p.script(ctx, name, "touch data/standby.signal; pg_ctl -l /dev/null -o --primary_conninfo= start; pg_ctl stop"); err != nil {
			return err
		}
	}
	return nil
}

// rebuilt returns how many servers the cluster has rebuilt since the last call. The agent numbers
// the data that it sets aside.
func (p *postgres) rebuilt() int {
	before := p.rebuilds
	p.rebuilds = 0
	for _, n := range p.k.Nodes {
		last := 0
		dirs, _ := filepath.Glob(n.Disk(pgAside, "old-*")) // the pattern is valid
		for _, dir := range dirs {
			number, _ := strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), "old-"))
			last = max(last, number)
		}
		p.rebuilds += last
	}
	return p.rebuilds - before
}

// redundant checks that both standbys replicate and that PAF would promote either.
func (p *postgres) redundant(ctx context.Context) error {
	if n, err := p.clients.standbys(); err != nil || n != len(p.k.names)-1 {
		return errors.Join(fmt.Errorf("%d standbys replicate", n), err)
	}
	c, err := p.k.ask(p.k.names[0])
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	doc, err := c.Document(ctx)
	if err != nil {
		return err
	}
	var scores []int
	doc.Path("configuration", "nodes").Walk(func(e *cib.Element) bool {
		if score, err := strconv.Atoi(e.Get("value")); err == nil && e.Get("name") == "master-pg" {
			scores = append(scores, score)
		}
		return true
	})
	// PAF gives the primary 1001 and healthy standbys a little less.
	if slices.Sort(scores); len(scores) != len(p.k.names) || scores[0] <= 1 || slices.Index(scores, 1001) != len(scores)-1 {
		return fmt.Errorf("the promotion scores are %v", scores)
	}
	// A stop that a node began when its lease ended is in no transition, and the server answers until the agent gets to it.
	for _, n := range p.k.Nodes {
		if res, err := n.Exec(ctx, "ps", "-eo", "args"); err != nil || strings.Contains(string(res.Stdout), "pgsqlms stop") {
			return errors.Join(errors.New("a server may be stopping"), err)
		}
	}
	return nil
}
