package readiness

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/quorate/quorate/pkg/finding"
)

// judgePromotion looks for settings that do no harm on a PostgreSQL standby and make it useless as the primary.
func (c *check) judgePromotion(s postgresState) {
	if s.ReadOnly {
		c.fault(finding.ReadOnlyDefault, "turn it off in its configuration or with ALTER SYSTEM, and reload", "default_transaction_read_only is on, so after a promotion it would refuse writes")
	}
	if s.Ships {
		return
	}
	if s.Senders < c.copies-1 {
		c.fault(finding.AdmitsNoPeers, "raise it on every node, the standbys first, and restart them", "max_wal_senders is %d, so after a promotion not all of the %d other nodes could replicate", s.Senders, c.copies-1)
	}
	if s.NoLogin {
		c.fault(finding.AdmitsNoPeers, "on the primary: ALTER ROLE ... LOGIN", "the role %s cannot log in, so after a promotion no standby could connect", s.User)
	}
	if s.NoReplication {
		c.fault(finding.AdmitsNoPeers, "on the primary: ALTER ROLE ... REPLICATION", "the role %s lacks REPLICATION, so after a promotion no standby could connect", s.User)
	}
	// With a rep_mode, the agent pgsql writes the setting itself. A standby under another name than its node's suggests that the others have such names too.
	if c.param("rep_mode", "none") == "sync" || !strings.EqualFold(s.Name, c.Node) {
		return
	}
	need, names := syncStandbys(s.SyncNames)
	have := 0 // it is promoted when the primary is lost, so that node does not count
	for node := range c.nodes {
		if node != c.Node && !slices.Contains(c.role.primaries, node) && slices.ContainsFunc(names, func(name string) bool { return name == "*" || strings.EqualFold(name, node) }) {
			have++
		}
	}
	// The wait gives the primary the time to refute this.
	if have < need && c.lasts("names") {
		c.fault(finding.TooFewStandbys, "name the other nodes in it, or wait for fewer standbys, and reload",
			"after a promotion commits would hang: synchronous_standby_names = '%s' needs %d of those standbys, and %d would be left", s.SyncNames, need, have)
	}
}

// describeWaiting notes for the comparison whether commits wait for a standby. The survivor of a pair has none to wait for.
func (c *check) describeWaiting(s postgresState) {
	const key = "synchronous commit"
	switch {
	case c.Setup == nil || c.Setup.Unusable == nil || c.copies < 3 || c.param("rep_mode", "none") == "sync":
	case s.SyncNames != "":
		c.Setup.Usable = append(c.Setup.Usable, key)
	default:
		c.Setup.Unusable[key] = finding.Obstacle{Cause: finding.ConfigDiffers, Remedy: "set synchronous_standby_names and synchronous_commit as on the primary, and reload",
			Text: "after its promotion commits would wait for no standby, so the next failover could lose some"}
	}
}

// excuseStandbys notes what a primary knows against the obstacles of its standbys; see [finding.Readiness.Refutes].
func (c *check) excuseStandbys(s postgresState) {
	note := func(cause finding.Cause, text string) {
		c.Unchecked = append(c.Unchecked, finding.Obstacle{Resource: c.id, Cause: cause, Text: text})
	}
	if s.ReadOnly {
		note(finding.ReadOnlyDefault, "default_transaction_read_only is on for the primary, so it is taken as intended for the standbys")
		if !c.exempt() {
			c.problem(finding.ReadOnlyPrimary, "turn it off and reload"+finding.IfIntended(c.id),
				"default_transaction_read_only is on, so the primary refuses writes")
		}
	}
	if slices.ContainsFunc(s.Followers, func(name string) bool { return !c.isNodeName(name) }) {
		note(finding.TooFewStandbys, "not every standby is named after a node, so their synchronous_standby_names cannot be checked")
	}
}

// isNodeName ignores case, as PostgreSQL does in the names of standbys.
func (c *check) isNodeName(name string) bool {
	for node := range c.nodes {
		if strings.EqualFold(name, node) {
			return true
		}
	}
	return false
}

var (
	syncCount = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)^\s*(?:any|first)?\s*(\d+)\s*\(`) })
	syncName  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"(?:[^"]|"")*"|[^\s,()"]+`) })
)

// syncStandbys reads synchronous_standby_names: commits wait for need standbys with one of these names.
func syncStandbys(setting string) (need int, names []string) {
	need = 1
	if m := syncCount().FindStringSubmatch(setting); m != nil {
		need, _ = strconv.Atoi(m[1])
		setting = setting[len(m[0]):]
	}
	for _, name := range syncName().FindAllString(setting, -1) {
		if name[0] == '"' {
			name = strings.ReplaceAll(name[1:len(name)-1], `""`, `"`)
		}
		names = append(names, name)
	}
	if names == nil {
		return 0, nil
	}
	return need, names
}

// needsPassword reports whether a line checks the password that the server stores. Only that one expires.
func (r hbaRule) needsPassword() bool {
	return r.Method == "scram-sha-256" || r.Method == "md5" || r.Method == "password"
}

// primaryLimits are the parameters that must not be lower on a standby, each with its name in the output of pg_controldata.
var primaryLimits = [][2]string{{"max_connections", "max_connections"}, {"max_worker_processes", "max_worker_processes"}, {"max_wal_senders", "max_wal_senders"},
	{"max_prepared_transactions", "max_prepared_xacts"}, {"max_locks_per_transaction", "max_locks_per_xact"}}

// explainPause reports a paused replay. No query shows the primary's parameters, but the standby's control file has them.
func (c *check) explainPause(ctx context.Context, owner *syscall.Credential, s postgresState) {
	answer, _ := c.ask(ctx, owner, nil, filepath.Join(s.Programs, "pg_controldata"), "-D", s.Data)
	control := parseFields(answer)
	var low []string
	for _, limit := range primaryLimits {
		own, known := s.Limits[limit[0]]
		if primary, _ := strconv.Atoi(control[limit[1]+" setting"]); known && own < primary {
			low = append(low, limit[0]+" is "+strconv.Itoa(own)+" here and "+strconv.Itoa(primary)+" on the primary")
		}
	}
	const paused = "its replay of the WAL is paused"
	switch {
	case low != nil:
		c.fault(finding.NotReplicating, "raise it to the primary's value and restart this server; resuming the replay would shut it down", paused+", because %s", strings.Join(low, "; "))
	case control["max_connections setting"] == "":
		c.fault(finding.NotReplicating, "see its log for the reason; if a parameter is lower than on the primary, raise it and restart this server", paused)
	default:
		c.fault(finding.NotReplicating, "there: select pg_wal_replay_resume()", paused)
	}
}

// judgeRedisMemory asks a replica, which ignores maxmemory until it is promoted.
func (c *check) judgeRedisMemory(ask func(...string) string) {
	info := parseFields(ask("info", "memory"))
	number := func(name string) int64 { n, _ := strconv.ParseInt(info[name], 10, 64); return n }
	limit, policy := number("maxmemory"), info["maxmemory_policy"]
	if limit == 0 || number("used_memory")-number("mem_not_counted_for_evict") < limit {
		return
	}
	nothingExpires := func() bool {
		keys := ask("info", "keyspace")
		return strings.HasPrefix(keys, "# Keyspace") && strings.Count(keys, ",expires=") == strings.Count(keys, ",expires=0,")
	}
	if policy == "noeviction" || strings.HasPrefix(policy, "volatile-") && nothingExpires() {
		c.fault(finding.WouldRefuseWrites, "raise maxmemory, in its configuration and with CONFIG SET",
			"it uses all of its maxmemory of %d bytes and the policy %s frees nothing, so after a promotion it would refuse writes", limit, policy)
	}
}

// innoDBQuery lists the settings that keep InnoDB from its usual work. Unlike a SELECT, it succeeds on a server without InnoDB.
const innoDBQuery = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('innodb_force_recovery', 'innodb_read_only') AND Value NOT IN ('0', 'OFF')"

// judgeInnoDB reads the first row of [innoDBQuery].
func (c *check) judgeInnoDB(fields map[string]string) {
	const remedy = "remove the setting from its configuration, and restart it"
	switch fields["Variable_name"] {
	case "innodb_force_recovery":
		c.fault(finding.WouldRefuseWrites, remedy, "innodb_force_recovery is %s, so InnoDB is in an emergency mode and may refuse writes after a promotion", fields["Value"])
	case "innodb_read_only":
		c.fault(finding.WouldRefuseWrites, remedy, "innodb_read_only is on, so after a promotion it would refuse writes")
	}
}
