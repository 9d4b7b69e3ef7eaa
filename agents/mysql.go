package agents

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// testTable is what may be asked for: a table or database and table.
var testTable = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9_$]+(\.[A-Za-z0-9_$]+)?$`) })

// newMySQL makes the agent of a MySQL or MariaDB server.
func newMySQL() *standard {
	return &standard{
		separate: true,
		meta: metaData{
			name: "mysql", shortdesc: "Manages a MySQL or MariaDB database instance",
			longdesc: "Starts a database server on a data directory, asks it, and ends it. As a promotable clone with notify=true it manages replication by GTID: the promoted instance takes changes, all others follow it and are read-only. That needs MariaDB, log_bin, log_slave_updates, a server_id of its own for each node, and the replication user on all of them.",
			params: []metaParam{
				{name: "binary", typ: "string", def: "/usr/bin/mysqld_safe", shortdesc: "Server program", longdesc: "Server program; where the default is missing, mariadbd-safe."},
				{name: "client_binary", typ: "string", def: "mysql", shortdesc: "Client program"},
				{name: "config", typ: "string", def: "/etc/mysql/my.cnf", shortdesc: "Configuration file"},
				{name: "datadir", typ: "string", def: "/var/lib/mysql", shortdesc: "Directory of the databases"},
				{name: "user", typ: "string", def: "mysql", shortdesc: "User of the server"},
				{name: "group", typ: "string", def: "mysql", shortdesc: "Group of the server's files"},
				{name: "log", typ: "string", def: "/var/log/mysql/error.log", shortdesc: "Log file"},
				{name: "pid", typ: "string", def: "/var/run/mysqld/mysqld.pid", shortdesc: "PID file"},
				{name: "socket", typ: "string", def: "/var/run/mysqld/mysqld.sock", shortdesc: "Socket"},
				{name: "test_table", typ: "string", def: "mysql.user", shortdesc: "Table that a monitor of level 10 reads"},
				{name: "test_user", typ: "string", def: "root", shortdesc: "User of that monitor"},
				{name: "test_passwd", typ: "string", shortdesc: "Password of that user"},
				{name: "enable_creation", typ: "boolean", def: "0", shortdesc: "Create the databases", longdesc: "Whether an empty data directory is filled by mysql_install_db."},
				{name: "additional_parameters", typ: "string", shortdesc: "Additional parameters of the server"},
				{name: "replication_user", typ: "string", def: "root", shortdesc: "User of replication", longdesc: "User by which replicas follow the primary and by which this agent manages them."},
				{name: "replication_passwd", typ: "string", shortdesc: "Password of that user", longdesc: "Password of that user; a promotable database needs one."},
				{name: "replication_port", typ: "integer", def: "3306", shortdesc: "Port of the primary"},
				{name: "replication_require_ssl", typ: "boolean", def: "false", shortdesc: "Use TLS for replication"},
				{name: "replication_master_ssl_ca", typ: "string", shortdesc: "Certificate of the authority, for TLS"},
				{name: "replication_master_ssl_cert", typ: "string", shortdesc: "Certificate of the replica, for TLS"},
				{name: "replication_master_ssl_key", typ: "string", shortdesc: "Key of the replica, for TLS"},
				{name: "max_slave_lag", typ: "integer", def: "3600", shortdesc: "Seconds a replica may lag behind", longdesc: "Seconds a replica may lag behind; one that lags more is not promoted."},
				{name: "evict_outdated_slaves", typ: "boolean", def: "false", shortdesc: "Stop a replica that lags more"},
				{name: "reader_attribute", typ: "string", unique: true, def: "readable", shortdesc: "Node attribute that tells readers", longdesc: "Node attribute that is 1 while a replica may be read from, else 0."},
			},
			actions: []metaAction{
				{name: "start", timeout: "120s"}, {name: "stop", timeout: "120s"}, {name: "status", timeout: "60s"},
				{name: "monitor", timeout: "30s", interval: "20s", depth: "0"},
				{name: "monitor", timeout: "30s", interval: "10s", depth: "0", role: "Promoted"}, {name: "monitor", timeout: "30s", interval: "30s", depth: "0", role: "Unpromoted"},
				{name: "promote", timeout: "120s"}, {name: "demote", timeout: "120s"}, {name: "notify", timeout: "90s"},
				{name: "validate-all", timeout: "20s"}, {name: "meta-data", timeout: "5s"},
			},
		},
		check: func(c *request) error {
			if t := c.str("test_table"); !testTable().MatchString(t) {
				return badSpec("test_table=%q is not the name of a table", t)
			}
			if promotable(c) && c.str("replication_passwd") == "" {
				return badSpec("replication_passwd is missing: replicas need it to follow the primary")
			}
			return nil
		},
		actions: map[string]action{"start": mysqlStart, "stop": mysqlStop, "monitor": mysqlMonitor, "promote": mysqlPromote, "demote": mysqlDemote, "notify": mysqlNotify,
			"validate-all": func(_ context.Context, c *request) error {
				_, err := mysqlProgram(c)
				return err
			}},
	}
}

// mysqlProgram finds the server.
func mysqlProgram(c *request) (string, error) {
	file, err := program(c.str("binary"))
	if err != nil && c.Params["binary"] == "" {
		if other, e := program("mariadbd-safe"); e == nil {
			file, err = other, nil
		}
	}
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(c.str("config")); err != nil {
		return "", notInstalled("config: %v", err)
	}
	if st, err := os.Stat(c.str("datadir")); err != nil || !st.IsDir() {
		return "", notInstalled("datadir=%q is not a directory on this node", c.str("datadir"))
	}
	return file, nil
}

func mysqlStart(ctx context.Context, c *request) error {
	pid, err := pidOf(c.str("pid"))
	if err == nil && pid == 0 {
		err = mysqlServe(ctx, c)
	}
	if err != nil || !promotable(c) {
		return err
	}
	return mysqlReplicate(ctx, c)
}

// mysqlServe starts the server and waits until it answers.
func mysqlServe(ctx context.Context, c *request) error {
	file, err := mysqlProgram(c)
	if err != nil {
		return err
	}
	for _, n := range []string{"pid", "socket", "log"} {
		if err := makeDir(c.str(n), c.str("user")); err != nil {
			return err
		}
	}
	if err := mysqlCreate(ctx, c); err != nil {
		return err
	}
	args := []string{file, "--defaults-file=" + c.str("config"), "--log-error=" + c.str("log"), "--pid-file=" + c.str("pid"), "--socket=" + c.str("socket"),
		"--datadir=" + c.str("datadir"), "--user=" + c.str("user")}
	if promotable(c) {
		args = append(args, "--read-only=1", "--skip-slave-start")
	}
	b := background{args: append(args, strings.Fields(c.str("additional_parameters"))...)}
	pid, err := b.start(ctx)
	if err != nil {
		return err
	}
	var last error
	ok := until(ctx, c.opTimeout(120*time.Second)-time.Second, 50*time.Millisecond, func() bool {
		last = mysqlAnswers(ctx, c)
		if last == errNotRunning && procfs.Ended(pid) {
			last = fmt.Errorf("the server ended during its start; %s tells why", c.str("log"))
			return true
		}
		return last == nil
	})
	if ok && last == nil {
		awaitGreeting(c.str("socket"))
		return nil
	}
	if last == errNotRunning {
		last = errors.New("it is not up in time")
	}
	return fmt.Errorf("starting the database: %w", last)
}

// awaitGreeting gives a server the moment between creating its socket and accepting clients.
// MariaDB hangs if a stop reaches it in that moment.
func awaitGreeting(socket string) {
	conn, err := net.DialTimeout("unix", socket, answerBound)
	if err != nil {
		return
	}
	defer conn.Close()
	if conn.SetReadDeadline(time.Now().Add(answerBound)) == nil {
		_, _ = conn.Read(make([]byte, 1)) // a refusal of the client shows as much as a greeting
	}
}

// mysqlCreate fills an empty data directory.
func mysqlCreate(ctx context.Context, c *request) error {
	dir := c.str("datadir")
	if _, err := os.Stat(dir + "/mysql"); err == nil {
		return nil
	}
	if !c.yes("enable_creation") {
		return fmt.Errorf("datadir %s holds no databases; enable_creation=yes has them created", dir)
	}
	_, err := c.command(ctx, "mysql_install_db", "--datadir="+dir, "--user="+c.str("user"))
	return err
}

func mysqlMonitor(ctx context.Context, c *request) error {
	if err := mysqlAnswers(ctx, c); err != nil || !replicates(c) {
		return err
	}
	s, err := mysqlLook(ctx, c)
	if err != nil {
		return fmt.Errorf("the database server runs, but its role cannot be read: %w", err)
	}
	return c.watchRole(ctx, s)
}

// mysqlAnswers tells whether the server runs, and with level 10 whether it reads.
func mysqlAnswers(ctx context.Context, c *request) error {
	pid, err := pidOf(c.str("pid"))
	if err != nil {
		return err
	}
	if pid == 0 {
		return errNotRunning
	}
	if _, err := os.Stat(c.str("socket")); err != nil {
		return fmt.Errorf("the database server runs (process %d), but its socket is not there: %w", pid, err)
	}
	if c.CheckLevel < 10 {
		return nil
	}
	v := invocation{args: []string{c.str("client_binary"), "--user=" + c.str("test_user"), "--socket=" + c.str("socket"), "--connect-timeout=10",
		"-e", "SELECT COUNT(*) FROM " + c.str("test_table")}, env: os.Environ()}
	if pw := c.str("test_passwd"); pw != "" {
		v.env = append(v.env, "MYSQL_PWD="+pw) // a command line is for all to see
	}
	if _, err := c.invoke(ctx, v); err != nil {
		return fmt.Errorf("the database server runs, but %s cannot be read: %w", c.str("test_table"), err)
	}
	return nil
}
