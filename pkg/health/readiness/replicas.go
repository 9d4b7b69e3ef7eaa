package readiness

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
)

// askRedis asks as the agent does: through the socket, with the password of the configuration.
func (c *check) askRedis(ctx context.Context, s *service) {
	settings := map[string]string{}
	readConfig(s.config, func(words []string) { settings[strings.ToLower(words[0])] = strings.Join(words[1:], " ") })
	var env []string
	password := redisPassword(readText(s.config))
	if password != "" {
		env = []string{"REDISCLI_AUTH=" + password}
	}
	socket := filepath.Join(c.param("rundir", "/var/run/redis"), c.param("socket_name", "redis.sock"))
	ask := func(words ...string) string {
		answer, _ := c.ask(ctx, nil, env, append([]string{c.param("client_bin", "redis-cli"), "-s", socket}, words...)...)
		return answer
	}
	if !c.role.follows() {
		c.judgeRedisWrites(ask)
		return
	}
	info := parseFields(ask("info", "replication"))
	if info["role"] == "" {
		c.unanswered()
	} else if info["master_sync_in_progress"] != "1" {
		c.judgeRedisMemory(ask)
	}
	if c.cutOff(info["master_host"]) || info["master_link_status"] != "down" || c.walledOff(info["master_host"], info["master_port"]) {
		return
	}
	if down, _ := strconv.ParseFloat(info["master_link_down_since_seconds"], 64); !c.lasts("link") && down < grace.Seconds() || info["master_sync_in_progress"] == "1" {
		return
	}
	why, remedy := "", "see its log, and whether it can reach the primary's port"
	if auth, ok := redisSetting(ask, "masterauth"); ok && auth != password {
		why, remedy = "; masterauth differs from requirepass", "set masterauth to the primary's password, in its configuration and with CONFIG SET"
		if auth == "" {
			why = "; masterauth is not set although requirepass is"
		}
	}
	// An open file would keep a file system of the cluster busy.
	if log := settings["logfile"]; filepath.IsAbs(log) && !c.onClusterStorage(log) {
		if line := redisComplaint(tailOf(log)); line != "" {
			why += "; its log says: " + line
		}
	}
	c.fault(finding.NotReplicating, remedy, "it does not replicate: its link to the primary %s is down%s", info["master_host"], why)
}

func (c *check) judgeRedisWrites(ask func(...string) string) {
	info := parseFields(ask("info", "persistence"))
	const remedy = "see its log, and the space and permissions of its data directory"
	if info["aof_enabled"] == "1" && info["aof_last_write_status"] == "err" {
		c.problem(finding.WritesBlocked, remedy, "it refuses writes, because it cannot write its append-only file")
	} else if info["rdb_last_bgsave_status"] == "err" {
		stops, _ := redisSetting(ask, "stop-writes-on-bgsave-error")
		if save, _ := redisSetting(ask, "save"); stops == "yes" && save != "" {
			c.problem(finding.WritesBlocked, remedy, "it refuses writes, because it cannot save its data")
		}
	}
	if !c.role.promoted {
		return
	}
	// The field is there only with min-replicas-to-write.
	if good, err := strconv.Atoi(parseFields(ask("info", "replication"))["min_slaves_good_slaves"]); err == nil {
		setting, _ := redisSetting(ask, "min-replicas-to-write")
		if need, _ := strconv.Atoi(setting); good < need && c.lasts("replicas") {
			c.problem(finding.WritesBlocked, "repair the replicas, or lower the setting", "it refuses writes: min-replicas-to-write is %d, and %d replicate", need, good)
		}
	}
}

func redisSetting(ask func(...string) string, name string) (value string, ok bool) {
	value, ok = strings.CutPrefix(ask("config", "get", name), name)
	return strings.Trim(value, "\r\n"), ok
}

// redisPassword returns the last requirepass of a configuration. It may contain what [statements] splits at.
func redisPassword(config string) (password string) {
	for line := range strings.Lines(config) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "requirepass" {
			password = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(line), f[0]))
		}
	}
	if plain, err := strconv.Unquote(password); err == nil {
		return plain
	}
	return password
}

// redisComplaint returns the warning of a log that best explains a lost link. A refused
// password is followed by other complaints in each attempt.
func redisComplaint(log string) (complaint string) {
	for line := range strings.Lines(log) {
		_, text, warning := strings.Cut(strings.TrimSpace(line), " # ")
		switch lower := strings.ToLower(text); {
		case strings.Contains(line, "Finished with success"), strings.Contains(line, "accepted a Partial"):
			complaint = ""
		case warning && (strings.Contains(lower, "master") || strings.Contains(lower, "sync")):
			complaint, _, _ = strings.Cut(text, "with args") // an old server repeats the password there
		}
	}
	return complaint
}

func (c *check) onClusterStorage(path string) bool {
	for _, r := range c.resources {
		if r.directory != "" && (below(path, r.directory) || below(resolve(path), r.directory)) {
			return true
		}
	}
	return false
}

// tailOf returns the end of a regular file, or "".
func tailOf(file string) string {
	st, err := os.Stat(file)
	if err != nil || !st.Mode().IsRegular() {
		return ""
	}
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	buf := make([]byte, min(st.Size(), 4096))
	n, _ := f.ReadAt(buf, st.Size()-int64(len(buf)))
	return string(buf[:n])
}

// queryMariaDB asks as the agent does: through the socket, as the user for replication.
func (c *check) queryMariaDB(ctx context.Context, options ...string) (answer string, ok bool) {
	args, env := []string{c.param("client_binary", "mysql")}, []string{"HOME=/root"}
	if password := c.param("replication_passwd", ""); password != "" { // which an option file would override
		args, env = append(args, "--no-defaults"), append(env, "MYSQL_PWD="+password)
	}
	args = append(args, "--user="+c.param("replication_user", "root"), "--socket="+c.param("socket", "/var/run/mysqld/mysqld.sock"), "--batch")
	return c.ask(ctx, nil, env, append(args, options...)...)
}

func (c *check) askMariaDB(ctx context.Context) {
	if !c.role.follows() {
		c.askConnections(ctx)
		return
	}
	answer, ok := c.queryMariaDB(ctx, "--vertical", "--execute=SHOW SLAVE STATUS; "+innoDBQuery)
	if !ok {
		return
	}
	fields := parseFields(answer)
	c.judgeInnoDB(fields)
	if fields["Slave_IO_Running"] == "Connecting" && c.walledOff(fields["Master_Host"], fields["Master_Port"]) {
		return
	}
	if why, final := mariaDBFault(fields); !c.cutOff(fields["Master_Host"]) && why != "" && (c.lasts("link") || final) {
		c.fault(finding.NotReplicating, "see SHOW SLAVE STATUS there; after the repair, START SLAVE", "it does not replicate: %s", why)
	}
}

// quotedData is the part of an error of the SQL thread that may show rows or statements.
var quotedData = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?s)(Query:|entry '|value:? '|near ').*`) })

// mariaDBFault says why a replica with this status does not replicate. final tells that it will not recover by itself.
func mariaDBFault(status map[string]string) (why string, final bool) {
	failed := func(thread string) bool { return cmp.Or(status["Last_"+thread+"_Errno"], "0") != "0" }
	const accessDenied = "1045"
	switch io, sql := status["Slave_IO_Running"], status["Slave_SQL_Running"]; {
	case sql != "Yes" && failed("SQL"):
		return "its SQL thread has stopped with error " + status["Last_SQL_Errno"] + ": " + quotedData().ReplaceAllString(status["Last_SQL_Error"], "..."), true
	case io != "Yes" && failed("IO"):
		return "its I/O thread has error " + status["Last_IO_Errno"] + ": " + status["Last_IO_Error"], io == "No" || status["Last_IO_Errno"] == accessDenied
	case status["Last_IO_Errno"] == "":
		return "it follows no primary", false
	case io == "No" && sql == "No":
		return "its replication threads are stopped", true
	case sql == "No":
		return "its SQL thread is stopped", true
	case io == "No":
		return "its I/O thread is stopped", true
	case io != "Yes":
		return "it cannot connect to the primary " + status["Master_Host"], false
	}
	return "", false
}
