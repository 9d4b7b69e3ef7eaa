package e2e

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/lib/pq"

	"github.com/quorate/quorate/pkg/test/lab"
)

const (
	postgresBin  = "/usr/lib/postgresql/15/bin"
	postgresHome = "/var/lib/pg"

	// Replication is asynchronous, so that a primary without standbys still commits.
	postgresSettings = `listen_addresses = '*'
unix_socket_directories = '/tmp'
hba_file = '` + postgresHome + `/hba.conf'
primary_conninfo = 'host=` + holder + ` application_name=%s'
wal_retrieve_retry_interval = 300ms
shared_buffers = 4MB
fsync = off
`
	// PAF requires that a server cannot replicate from itself.
	postgresAccess = "local all all trust\nhost replication all %s reject\nhost replication all samenet trust\n"
)

// The holder has the primary, the others standbys. A primary writes when it commits for
// a client, whose session outlasts a hanging postmaster.
func installPostgres(c *tableCluster, id string) tableService {
	asPostgres := func(node, script string) {
		c.ok(node, "setpriv", "--reuid", "postgres", "--regid", "postgres", "--clear-groups",
			"sh", "-ec", "export PATH="+postgresBin+":$PATH PGDATA=data; cd "+postgresHome+"; "+script)
	}
	clients := map[string]*sql.DB{}
	for name, n := range c.nodes {
		c.write(name, postgresHome+"/node.conf", fmt.Sprintf(postgresSettings, name), 0o644)
		c.write(name, postgresHome+"/hba.conf", fmt.Sprintf(postgresAccess, name), 0o644)
		c.ok(name, "chown", "postgres", postgresHome)
		connector, err := pq.NewConnector("user=postgres dbname=postgres sslmode=disable")
		must(c.t, err)
		connector.Dialer(postgresSocket{c.t.Context(), n})
		clients[name] = sql.OpenDB(connector)
		c.t.Cleanup(func() { clients[name].Close() })
	}
	asPostgres(holder, `initdb -N -A trust --wal-segsize=1 --no-locale
echo 'create table ledger (id int)' | postgres --single -F -c exit_on_error=on postgres
echo "include '$PWD/node.conf'" >>data/postgresql.conf`)
	for _, name := range directors[1:] {
		must(c.t, exec.Command("cp", "-a", c.nodes[holder].Disk(postgresHome, "data"), c.nodes[name].Disk(postgresHome)).Run())
		// PAF first promotes the server that was last shut down as a primary.
		asPostgres(name, "touch data/standby.signal; pg_ctl -l /dev/null -o --primary_conninfo= start; pg_ctl stop")
	}
	server := tablePrimitive{id: id, agent: "ocf:heartbeat:pgsqlms", params: []string{"bindir=" + postgresBin, "pgdata=" + postgresHome + "/data", "pghost=/tmp"},
		monitors: `<op id="pg-primary" name="monitor" interval="3s" timeout="60s" role="Promoted"/><op id="pg-standby" name="monitor" interval="15s" timeout="60s" role="Unpromoted"/>
<op id="pg-promote" name="promote" interval="0" timeout="120s"/><op id="pg-demote" name="demote" interval="0" timeout="120s"/><op id="pg-notify" name="notify" interval="0" timeout="60s"/>`}
	return tableService{
		xml: server.cloneXML("promotable=true", "notify=true", c.releaseTimeout()),
		writers: []writerHistory{c.watch(func(_ context.Context, n *lab.Node) bool {
			_, err := clients[n.Name()].Exec("insert into ledger values (1)")
			return err == nil
		})},
		// PAF promotes only a standby to which the primary's monitor has given a score.
		ready: func(node string) (bool, string) {
			if node != holder {
				return true, ""
			}
			for _, name := range directors[1:] {
				r := c.run(name, "crm_attribute", "-N", name, "-n", "master-"+id, "-G", "-q")
				if score, _ := strconv.Atoi(strings.TrimSpace(r.out)); score <= 1 {
					return false, r.String()
				}
			}
			return true, ""
		},
		hinder: c.suspending("postgres"),
		warned: true,
	}
}

// postgresSocket dials the server of a node. A connection ends with the test, since a
// query to a server that hangs cannot be cancelled.
type postgresSocket struct {
	test context.Context
	node *lab.Node
}

func (s postgresSocket) Dial(_, _ string) (net.Conn, error) { return s.DialTimeout("", "", patience) }

func (s postgresSocket) DialTimeout(_, _ string, timeout time.Duration) (net.Conn, error) {
	root, err := s.node.Root()
	if err != nil {
		return nil, err
	}
	conn, err := net.DialTimeout("unix", root+"/tmp/.s.PGSQL.5432", timeout)
	if err == nil {
		context.AfterFunc(s.test, func() { conn.Close() })
	}
	return conn, err
}
