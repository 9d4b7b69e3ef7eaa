package readiness

import (
	"context"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/finding"
)

// conninfoQuery leaves out a URI, to which no keyword can be added, and a service, whose file only the server may know.
const conninfoQuery = `select setting from pg_settings where name = 'primary_conninfo' and setting !~ '^postgres(ql)?://|(^|\s)service\s*='`

// reconnect logs in to the primary as a PostgreSQL standby must after a failover. Its present connection
// outlives a changed password, pg_hba.conf or certificate. client is a command line of psql that ends in -c.
func (c *check) reconnect(ctx context.Context, s postgresState, owner *syscall.Credential, client []string) {
	if !c.role.follows() || !s.Streams {
		return
	}
	if s.Senders <= c.copies {
		c.unknown(finding.NotCheckable, "max_wal_senders leaves no room to test a new login to the primary")
		return
	}
	conninfo, ok := c.ask(ctx, owner, postgresEnv(), append(client, conninfoQuery)...)
	if conninfo = strings.TrimSpace(conninfo); !ok || conninfo == "" || strings.Contains(conninfo, "\n") {
		c.unknown(finding.NotCheckable, "a new login to the primary is tested only if primary_conninfo can be read, and is no URI or service")
		return
	}
	// The process list would show a password in an argument. An agent would take the node's name for the standby.
	env := []string{"PRIMARY=" + conninfo + " dbname=replication replication=true application_name=quorate connect_timeout=2"}
	before := c.Unchecked
	output, ok := c.ask(ctx, owner, env, append(client, "\\connect -reuse-previous=off `printenv PRIMARY`")...)
	if c.Unchecked = before; ok {
		return
	}
	if !c.lasts("login") {
		c.unknown(finding.NotCheckable, "a new connection to the primary has just failed")
		return
	}
	reason, _, _ := strings.Cut(strings.TrimPrefix(output, `\connect: `), "\n")
	c.problem(finding.LoginFails.Mild(!c.awaited(s)), "check the password, primary_conninfo and the primary's pg_hba.conf",
		"it replicates, but a new connection to the primary fails, and a failover needs one: %s", reason)
}

// awaited reports whether the next primary's commits would wait for this standby.
func (c *check) awaited(s postgresState) bool {
	others := c.copies - 3 // without this one, the lost primary and its successor
	need, _ := syncStandbys(s.SyncNames)
	return s.Standby && others >= 0 && others < need
}
