package e2e

import (
	"context"
	"database/sql"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/postgres/definition"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/workload"
)

const postgresBin = "/usr/lib/postgresql/15/bin"

// The holder has the primary, the others standbys. A primary writes when it commits for
// a client, whose session outlasts a hanging postmaster.
func installPostgres(c *tableCluster, id string) tableService {
	loopback := netip.MustParseAddr("127.0.0.1")
	c.everywhere("rm -f /etc/postgresql") // a link to this computer's database
	clients := map[string]*sql.DB{}
	for name, n := range c.nodes {
		clients[name] = workload.OpenPostgres(n, loopback, 5*time.Second)
		c.t.Cleanup(func() { clients[name].Close() })
	}
	return tableService{
		add: func() {
			// Replication is asynchronous, so that a primary without standbys still commits.
			c.ok(holder, "quorate", "postgres", "add", id, "--address", "192.168.71.240", "--allow", loopback.String(),
				"--durability", "async", "--set", "shared_buffers=4MB")
			c.ok(holder, "crm_resource", "-r", definition.CloneID(id), "--meta", "-p", "release-timeout", "-v", strings.TrimPrefix(c.releaseTimeout(), "release-timeout="))
			c.ok(holder, "runuser", "-u", "postgres", "--", "psql", "-Xc", workload.LedgerSchema)
		},
		writers: []writerHistory{c.watch(func(_ context.Context, n *lab.Node) bool {
			_, err := clients[n.Name()].Exec("insert into ledger values (1)")
			return err == nil
		})},
		ready: func(node string) (bool, string) {
			if node != holder {
				return true, ""
			}
			doc, err := cib.ParseText(c.ok(holder, "cibadmin", "-Q"), holder)
			must(c.t, err)
			state, err := definition.ReadState(doc, id)
			must(c.t, err)
			return slices.Equal(state.Record.Standbys, directors[1:]), definition.EncodeRecord(state.Record)
		},
		hinder:    c.suspending("postgres"),
		impatient: true,
	}
}
