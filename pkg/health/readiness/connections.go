package readiness

import (
	"context"
	"regexp"
	"strconv"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
)

// connectionsQuery is answered by two rows, so that with --skip-column-names the numbers stand in this order.
const connectionsQuery = "SHOW GLOBAL STATUS LIKE 'Threads_connected'; SHOW GLOBAL VARIABLES LIKE 'max_connections'"

// lockQuery tells for how many seconds a write has waited for the global read lock, which MariaDB calls the backup lock.
// Other statements do not count, because a backup may hold up a change of the schema and let writes through.
const lockQuery = `SELECT 'Lock_wait', MAX(TIME) FROM information_schema.PROCESSLIST
WHERE STATE IN ('Waiting for backup lock', 'Waiting for global read lock', 'Waiting for commit lock')
AND INFO REGEXP '^[[:space:]]*(/[*].*[*]/[[:space:]]*)?(insert|update|delete|replace|load|commit)'`

var (
	mariaDBLockWait    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^Lock_wait\t(\d+)`) })
	mariaDBError       = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?m)^ERROR (\d+)`) })
	mariaDBConnections = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`Threads_connected\t(\d+)\nmax_connections\t(\d+)`) })
)

// askConnections asks a server that serves clients whether it has room for one more, and whether writes wait.
func (c *check) askConnections(ctx context.Context) {
	// Each refused login would be a line in the server's log.
	if c.Denied = c.previous().Denied; c.Denied {
		return
	}
	unchecked := c.Unchecked
	answer, _ := c.queryMariaDB(ctx, "--skip-column-names", "--execute="+connectionsQuery+"; "+lockQuery)
	c.Unchecked = unchecked // the answer has no bearing on a takeover
	c.judgeConnections(answer)
	c.judgeReadLock(answer)
}

func (c *check) judgeReadLock(answer string) {
	m := mariaDBLockWait().FindStringSubmatch(answer)
	if m == nil {
		return
	}
	// Clients may give up and try again, so that none of them waits for long.
	if waited, _ := strconv.ParseFloat(m[1], 64); waited > 0 && c.lasts("lock") || waited >= grace.Seconds() {
		c.problem(finding.WritesBlocked, "end the session that holds it, often that of a backup; see SHOW PROCESSLIST there",
			"writes hang: they have waited for 30 s or more for the global read lock, as after FLUSH TABLES WITH READ LOCK")
	}
}

func (c *check) judgeConnections(answer string) {
	full := false
	if m := mariaDBError().FindStringSubmatch(answer); m != nil {
		full, c.Denied = m[1] == "1040", m[1] == "1045" || m[1] == "1698"
	} else if m := mariaDBConnections().FindStringSubmatch(answer); m != nil {
		connected, _ := strconv.Atoi(m[1])
		limit, _ := strconv.Atoi(m[2])
		full = connected > limit // this question has taken the one that is kept for an administrator
	}
	if full {
		c.problem(finding.ServiceHangs, "end idle or stuck sessions, or raise max_connections", "it refuses new clients with error 1040, because all of max_connections are in use")
	}
}
