package agents

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// database makes the parameters of a server with a directory of its own; the databases
// are copied from another one's where there is one.
func database(t *testing.T, address string, id int, from map[string]string) map[string]string {
	t.Helper()
	for _, tool := range []string{"mysqld_safe", "mysql", "mysql_install_db"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("SKIPPED: %s is not installed (apt-get install mariadb-server)", tool)
		}
	}
	if os.Getuid() != 0 {
		t.Skip("SKIPPED: the server has an account of its own, which only root can give it")
	}
	d := t.TempDir()
	for dir := d; dir != os.TempDir() && dir != "/"; dir = filepath.Dir(dir) {
		must(t, os.Chmod(dir, 0o755))
	}
	for _, sub := range []string{"data", "run", "log"} {
		must(t, os.Mkdir(filepath.Join(d, sub), 0o700))
	}
	if from != nil {
		must(t, exec.Command("cp", "-a", from["datadir"]+"/.", d+"/data").Run())
	}
	must(t, exec.Command("chown", "-R", "mysql:mysql", d+"/data", d+"/run", d+"/log").Run())
	must(t, os.WriteFile(d+"/my.cnf", fmt.Appendf(nil, `[mysqld]
server_id=%d
bind-address=%s
port=33306
log_bin=%s/data/bin
log_slave_updates=1
innodb_buffer_pool_size=8M
innodb_log_file_size=4M
performance_schema=0
`, id, address, d), 0o644))
	return map[string]string{"config": d + "/my.cnf", "datadir": d + "/data", "log": d + "/log/error", "pid": d + "/run/pid", "socket": d + "/run/sock"}
}

func TestMySQL(t *testing.T) {
	p := database(t, "127.0.0.1", 1, nil)
	if rc, said := call(t, "mysql", "start", p); rc != 1 || !strings.Contains(said, "holds no databases") {
		t.Errorf("an empty data directory: %d %s", rc, said)
	}
	p["enable_creation"], p["additional_parameters"] = "yes", "--max-connections=17"
	life(t, "mysql", p, wholeLife...)
	life(t, "mysql", p, step{"start", 0})
	t.Cleanup(func() { call(t, "mysql", "stop", p) })
	a, _ := Lookup("ocf", "quorate", "mysql")
	monitor := func(table string) (int, string) {
		p["test_table"] = table
		defer delete(p, "test_table")
		var said strings.Builder
		rc := a.Run(t.Context(), "monitor", Env{Params: p, CheckLevel: 10, Stderr: &said, RunDir: rundir(t)})
		return rc, said.String()
	}
	if rc, said := monitor("mysql.user"); rc != 0 {
		t.Errorf("monitor of level 10 returned %d %s", rc, said)
	}
	if rc, said := monitor("mysql.nothing"); rc != 1 || !strings.Contains(said, "mysql.nothing cannot be read") {
		t.Errorf("monitor of a missing table returned %d %s", rc, said)
	}
	if out, err := exec.Command("mysql", "--socket="+p["socket"], "-Ne", "SELECT @@max_connections").CombinedOutput(); err != nil || string(out) != "17\n" {
		t.Errorf("additional_parameters: %v %s", err, out)
	}
	life(t, "mysql", p, step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
	p["additional_parameters"] = "--no-such-option"
	if rc, said := call(t, "mysql", "start", p); rc != 1 || !strings.Contains(said, "ended") {
		t.Errorf("a server that ends at once: %d %s", rc, said)
	}
	p["test_table"] = "x; DROP TABLE y"
	if rc, _ := call(t, "mysql", "monitor", p); rc != 6 {
		t.Errorf("a table's name with a command in it returned %d", rc)
	}
	if rc, _ := call(t, "mysql", "start", map[string]string{"binary": "/nowhere/mysqld"}); rc != 5 {
		t.Errorf("without a server it returned %d", rc)
	}
}

// TestMySQLStopLeavesNoKeeper stops a server whose mysqld_safe is slow, starts the next
// one at once, and stops a server that hangs.
func TestMySQLStopLeavesNoKeeper(t *testing.T) {
	p := database(t, "127.0.0.4", 4, nil)
	p["enable_creation"] = "yes"
	t.Cleanup(func() { call(t, "mysql", "stop", p) })
	left := func() string {
		out, _ := exec.Command("pgrep", "-af", "--", "--pid-file="+p["pid"]).Output() // 1 is nobody
		return string(out)
	}
	life(t, "mysql", p, step{"start", 0})
	server, err := pidOf(p["pid"])
	must(t, err)
	must(t, unix.Kill(parent(t, server), unix.SIGSTOP))
	life(t, "mysql", p, step{"stop", 0})
	if out := left(); out != "" {
		t.Fatalf("the stop left\n%s", out)
	}
	life(t, "mysql", p, step{"start", 0}, step{"monitor", 0})
	server, err = pidOf(p["pid"])
	must(t, err)
	must(t, unix.Kill(server, unix.SIGSTOP))
	p["CRM_meta_timeout"] = "900"
	life(t, "mysql", p, step{"stop", 0}, step{"monitor", 7})
	if out := left(); out != "" {
		t.Errorf("the stop of a server that hangs left\n%s", out)
	}
}

// replica is an instance of a promotable database, on a node whose name is its address.
type replica struct {
	t     *testing.T
	node  string
	p     map[string]string
	dir   string
	score string
}

// run executes an action; more are variables of a notification.
func (r *replica) run(action string, more ...string) (int, string) {
	r.t.Helper()
	p := map[string]string{"CRM_meta_promoted_max": "1", "CRM_meta_on_node": r.node, "replication_user": "repl", "replication_passwd": "it's", "replication_port": "33306"}
	for k, v := range r.p {
		p[k] = v
	}
	for _, kv := range more {
		k, v, _ := strings.Cut(kv, "=")
		p["CRM_meta_notify_"+k] = v
	}
	a, _ := Lookup("ocf", "quorate", "mysql")
	var said strings.Builder
	rc := a.Run(r.t.Context(), action, Env{Instance: "db:0", Params: p, RunDir: r.dir, Stdout: io.Discard, Stderr: &said, SetAttribute: func(_, v string) { r.score = v }})
	return rc, said.String()
}

// do is run with the code that it must end with.
func (r *replica) do(action string, want int, more ...string) string {
	r.t.Helper()
	rc, said := r.run(action, more...)
	if rc != want {
		r.t.Fatalf("%s on %s returned %d, want %d: %s\n%s", action, r.node, rc, want, said, read(r.p["log"]))
	}
	return said
}

func (r *replica) sql(text string) string {
	r.t.Helper()
	out, err := exec.Command("mysql", "--user=repl", "--password=it's", "--socket="+r.p["socket"], "-Ne", text).CombinedOutput()
	if err != nil {
		return err.Error() + ": " + string(out)
	}
	return strings.TrimSpace(string(out))
}

// change is sql that must succeed.
func (r *replica) change(text string) {
	r.t.Helper()
	if out := r.sql(text); out != "" {
		r.t.Fatalf("%s on %s: %s", text, r.node, out)
	}
}

// TestMySQLReplication is a promotable database on two real servers: changes follow the
// primary, a fail-over loses none, the old primary follows the new one, and who lacks
// transactions is not promoted.
func TestMySQLReplication(t *testing.T) {
	first := database(t, "127.0.0.2", 2, nil)
	first["enable_creation"] = "yes"
	life(t, "mysql", first, step{"start", 0})
	out, err := exec.Command("mysql", "--socket="+first["socket"], "-e", `SET sql_log_bin=0; CREATE USER repl@'%' IDENTIFIED BY "it's"; GRANT ALL ON *.* TO repl@'%'; DELETE FROM mysql.user WHERE User=''; FLUSH PRIVILEGES;`).CombinedOutput()
	if err != nil {
		t.Fatalf("%v %s", err, out)
	}
	life(t, "mysql", first, step{"stop", 0})
	a := &replica{t: t, node: "127.0.0.2", p: first, dir: t.TempDir()}
	b := &replica{t: t, node: "127.0.0.3", p: database(t, "127.0.0.3", 3, first), dir: t.TempDir()}
	for _, r := range []*replica{a, b} {
		t.Cleanup(func() { call(t, "mysql", "stop", r.p) })
		r.do("monitor", 7)
		r.do("start", 0, "start_uname=127.0.0.2 127.0.0.3")
		r.do("monitor", 0)
	}
	rows := func(r *replica, want string) {
		t.Helper()
		got := ""
		defer func() {
			if got != want {
				t.Logf("it has %s; %s", got, r.sql("SHOW SLAVE STATUS\\G"))
			}
		}()
		wait(t, want+" on "+r.node, func() bool { got = r.sql("SELECT GROUP_CONCAT(n ORDER BY n) FROM shop.t"); return got == want })
	}
	a.do("promote", 0, "promote_uname=127.0.0.2", "unpromoted_uname=127.0.0.2 127.0.0.3")
	b.do("notify", 0, "type=post", "operation=promote", "promote_uname=127.0.0.2")
	a.do("monitor", 8)
	b.do("monitor", 0)
	if a.score != scorePrimary || b.score != scoreReplica {
		t.Errorf("promotion scores %q and %q", a.score, b.score)
	}
	a.change("CREATE DATABASE shop; CREATE TABLE shop.t (n INT PRIMARY KEY); INSERT INTO shop.t VALUES (1),(2)")
	rows(b, "1,2")

	// The primary dies without a word.
	pid, err := pidOf(first["pid"])
	must(t, err)
	must(t, exec.Command("pkill", "-KILL", "-P", fmt.Sprint(parent(t, pid))).Run())
	wait(t, "the server is gone", func() bool { p, _ := pidOf(first["pid"]); return p == 0 })
	a.do("monitor", 7)
	b.do("monitor", 0)
	b.do("promote", 0, "promote_uname=127.0.0.3", "unpromoted_uname=127.0.0.3")
	b.do("monitor", 8)
	b.change("INSERT INTO shop.t VALUES (3)")
	a.p["CRM_meta_timeout"] = "9000" // mysqld_safe is starting the server again, which may hang on TERM until it is killed
	a.do("stop", 0)
	delete(a.p, "CRM_meta_timeout")
	a.do("start", 0, "promoted_uname=127.0.0.3")
	a.do("monitor", 0)
	rows(a, "1,2,3")

	// Changes change hands in order.
	b.do("demote", 0)
	b.do("monitor", 0)
	a.do("promote", 0, "promote_uname=127.0.0.2", "unpromoted_uname=127.0.0.2 127.0.0.3")
	b.do("notify", 0, "type=post", "operation=promote", "promote_uname=127.0.0.2")
	a.change("INSERT INTO shop.t VALUES (4)")
	rows(b, "1,2,3,4")

	// A replica that is slow to fetch gets everything before the demoted server stops, or before its own promotion.
	a.change("CREATE TABLE shop.bulk (b LONGBLOB)")
	backlog := func(primary, slow *replica, row string) {
		slow.change("SET GLOBAL read_binlog_speed_limit=100")
		primary.change("SET binlog_format=ROW; INSERT INTO shop.bulk SELECT REPEAT('x', 10000) FROM shop.seq_1_to_30; " + row)
		primary.do("demote", 0)
	}
	backlog(a, b, "INSERT INTO shop.t VALUES (40)")
	b.do("notify", 0, "type=post", "operation=demote", "demote_uname=127.0.0.2", "stop_uname=127.0.0.2")
	a.do("stop", 0)
	b.do("promote", 0, "demote_uname=127.0.0.2", "stop_uname=127.0.0.2")
	rows(b, "1,2,3,4,40")
	a.do("start", 0, "promoted_uname=127.0.0.3")
	backlog(b, a, "DELETE FROM shop.t WHERE n=40")
	a.do("promote", 0, "demote_uname=127.0.0.3", "unpromoted_uname=127.0.0.2 127.0.0.3")
	rows(a, "1,2,3,4")
	b.do("notify", 0, "type=post", "operation=promote", "promote_uname=127.0.0.2")

	// So does one that was stopped by hand, cannot log in, or has missed the promotion.
	for i, astray := range []string{"STOP SLAVE", "STOP SLAVE IO_THREAD", "STOP SLAVE; CHANGE MASTER TO MASTER_PASSWORD='wrong'; START SLAVE", "STOP SLAVE; CHANGE MASTER TO MASTER_HOST='127.0.0.9'; START SLAVE"} {
		b.change(astray)
		a.change(fmt.Sprintf("DELETE FROM shop.t WHERE n>=50; INSERT INTO shop.t VALUES (5%d)", i))
		a.do("demote", 0)
		b.do("notify", 0, "type=post", "operation=demote", "demote_uname=127.0.0.2", "stop_uname=127.0.0.2")
		rows(b, fmt.Sprintf("1,2,3,4,5%d", i))
		a.do("promote", 0)
	}

	// A transaction that cannot be applied rules the node out, also if that shows only during the promotion.
	b.change("STOP SLAVE SQL_THREAD; SET sql_log_bin=0; INSERT INTO shop.t VALUES (60)")
	a.change("INSERT INTO shop.t VALUES (60); DELETE FROM shop.t WHERE n>=50")
	a.do("demote", 0)
	for range 2 {
		if said := b.do("promote", 5, "demote_uname=127.0.0.2"); !strings.Contains(said, "Duplicate entry") {
			t.Error(said)
		}
		b.do("demote", 0)
	}
	b.change("SET sql_log_bin=0; DELETE FROM shop.t WHERE n=60")
	a.do("promote", 0)
	b.do("notify", 0, "type=post", "operation=promote", "promote_uname=127.0.0.2")
	rows(b, "1,2,3,4")

	// A copy of the primary's directory goes on after its last transaction.
	a.change("INSERT INTO shop.t VALUES (70); DELETE FROM shop.t WHERE n=70; UPDATE shop.t SET n=n+100 WHERE n=4")
	a.do("demote", 0)
	a.do("stop", 0)
	b.do("stop", 0)
	must(t, os.RemoveAll(b.p["datadir"]))
	must(t, exec.Command("cp", "-a", a.p["datadir"], b.p["datadir"]).Run())
	must(t, exec.Command("sed", "-i", "s,"+a.p["datadir"]+","+b.p["datadir"]+",", b.p["datadir"]+"/bin.index").Run())
	a.do("start", 0)
	a.do("promote", 0)
	b.do("start", 0, "promoted_uname=127.0.0.2")
	a.change("UPDATE shop.t SET n=n-100 WHERE n>100")
	rows(b, "1,2,3,4")

	// One that lacks what another node has is not promoted beside it.
	b.change("STOP SLAVE; RESET SLAVE ALL")
	a.change("INSERT INTO shop.t VALUES (5)")
	a.do("demote", 0)
	if said := b.do("promote", 1, "unpromoted_uname=127.0.0.2 127.0.0.3"); !strings.Contains(said, "127.0.0.2 has newer data") || b.score != "" {
		t.Errorf("score %q: %s", b.score, said)
	}
	// Its own transaction, which the primary has not, ends replication; it says so.
	b.change("SET GLOBAL read_only=OFF; INSERT INTO shop.t VALUES (77); INSERT INTO shop.t VALUES (78); INSERT INTO shop.t VALUES (79)")
	a.do("promote", 0)
	// The server notices at once or a moment after it has begun: then a monitor says it.
	rc, said := b.run("notify", "type=post", "operation=promote", "promote_uname=127.0.0.2")
	wait(t, "replication has stopped", func() bool {
		if rc == 0 {
			rc, said = b.run("monitor")
		}
		return rc != 0
	})
	if rc != 1 || !strings.Contains(said, "replication from 127.0.0.2 has stopped") {
		t.Errorf("%d: %s", rc, said)
	}

	// The demotion of a replica that was writable does not concern the primary, and a hung replica is no candidate.
	a.do("notify", 0, "type=post", "operation=demote", "demote_uname=127.0.0.3")
	a.do("monitor", 8)
	pid, err = pidOf(b.p["pid"])
	must(t, err)
	must(t, unix.Kill(pid, unix.SIGSTOP))
	rc, said = b.run("notify", "type=pre", "operation=demote", "demote_uname=127.0.0.2")
	must(t, unix.Kill(pid, unix.SIGCONT))
	if rc != 0 || b.score != "" {
		t.Errorf("a hung replica returned %d and has the score %q: %s", rc, b.score, said)
	}
}

func parent(t *testing.T, pid int) int {
	t.Helper()
	p, err := procfs.ReadStat(pid)
	must(t, err)
	return p.PPID
}

func TestMySQLCommittedPosition(t *testing.T) {
	const follows = "Master_Host: a\nSlave_SQL_Running: "
	for text, want := range map[string]string{
		"position: 0-1-2,1-1-5\nlogged: 0-2-102,1-1-4,2-2-1\napplied: 0-1-2\n":         "1-1-5,0-2-102,2-2-1",
		"position: 0-2-9\napplied: 0-1-4\n":                                            "0-2-9",
		"position: 0-1-1\napplied: 0-1-1\n" + follows + "Yes\nGtid_IO_Pos: 0-1-6\n":    "0-1-6",
		"position: 0-1-1\napplied: 0-1-1\n" + follows + "No\nGtid_IO_Pos: 0-1-6\n":     "0-1-1",
		"position: 0-3-21\napplied: 0-1-10\n" + follows + "Yes\nGtid_IO_Pos: 0-1-10\n": "0-1-10",
		"position: 0-1-7\napplied: 0-1-7\n" + follows + "Yes\nGtid_IO_Pos: \n":         "0-1-7",
	} {
		s, err := parseMySQL("read_only: 1\n" + text)
		if err != nil || s.committed() != want {
			t.Errorf("%s: %q, want %q: %v", text, s.committed(), want, err)
		}
	}
}

func TestMySQLVerdicts(t *testing.T) {
	head := "read_only: 1\nlog_bin: 1\nserver_id: 2\nposition: 0-2-17\n"
	replicating := head + "Master_Host: a\nSlave_IO_Running: Yes\nSlave_SQL_Running: Yes\nLast_IO_Errno: 0\nLast_SQL_Errno: 0\n"
	for _, c := range []struct {
		text, score string
		readable    bool
		err         string
	}{
		{strings.Replace(head, "1", "0", 1), scorePrimary, true, ""},
		{strings.Replace(replicating, "1", "0", 1), "", false, ""},
		{head, scoreLast, false, "-"},
		{strings.Replace(head, "0-2", "0-1", 1), scoreReplica, false, "-"},
		{replicating + "Seconds_Behind_Master: 0\n", scoreReplica, true, "-"},
		{replicating + "Seconds_Behind_Master: 61\n", "", false, errLags.Error()},
		{strings.Replace(replicating, "Running: Yes", "Running: Connecting", 1) + "Seconds_Behind_Master: NULL\n", scoreReplica, true, "-"},
		{strings.Replace(replicating, "SQL_Running: Yes", "SQL_Running: No", 1) + "Last_SQL_Errno: 1062\nLast_SQL_Error: Duplicate entry\n", "", false, "replication has stopped: Duplicate entry"},
	} {
		if strings.Contains(c.text, "1062") {
			c.text = strings.Replace(c.text, "Last_SQL_Errno: 0\n", "", 1)
		}
		s, err := parseMySQL(c.text)
		must(t, err)
		score, readable, err := s.verdict(60)
		said := "-"
		if err != nil {
			said = err.Error()
		}
		if score != c.score || readable != c.readable || said != c.err {
			t.Errorf("%s\n%q %v %q", c.text, score, readable, said)
		}
	}
	for _, c := range []struct {
		here, there string
		lacks       bool
	}{{"", "", false}, {"", "0-1-1", true}, {"0-1-9", "0-2-10", true}, {"0-1-10", "0-2-9", false}, {"0-1-10,1-1-1", "0-2-9, 1-2-2", true}} {
		if got := lacks(c.here, c.there); got != c.lacks {
			t.Errorf("%q lacks some of %q: %v", c.here, c.there, got)
		}
	}
	if _, err := parseMySQL("nothing"); err == nil || slices.Contains([]string{""}, err.Error()) {
		t.Error("an answer that tells nothing is taken")
	}
}

// TestMySQLStopSparesContainers: a database in a container has most often the same path
// for its pid file, which is another file.
func TestMySQLStopSparesContainers(t *testing.T) {
	p := map[string]string{"pid": t.TempDir() + "/pid", "socket": t.TempDir() + "/sock"}
	script := t.TempDir() + "/safe"
	must(t, os.WriteFile(script, []byte("read nothing\n"), 0o644))
	run := func(flags uintptr, args ...string) *exec.Cmd {
		c := exec.Command("sh", append(args, "--pid-file="+p["pid"])...)
		c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: flags}
		in, err := c.StdinPipe()
		must(t, err)
		must(t, c.Start())
		t.Cleanup(func() {
			_ = in.Close() // it ends then
			_ = c.Wait()
		})
		return c
	}
	if c := exec.Command("true"); os.Getuid() != 0 {
		c.SysProcAttr = &syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWPID}
		if err := c.Run(); err != nil {
			t.Skipf("SKIPPED: no process namespace can be made: %v", err)
		}
	}
	ours := []*exec.Cmd{run(0, script), run(0, "-c", "read nothing; :")}
	theirs := []*exec.Cmd{run(unix.CLONE_NEWPID, script), run(unix.CLONE_NEWPID, "-c", "read nothing; :")}
	life(t, "mysql", p, step{"stop", 0})
	for _, c := range ours {
		if !procfs.Ended(c.Process.Pid) {
			t.Errorf("%q is left", c.Args)
		}
	}
	for _, c := range theirs {
		if procfs.Ended(c.Process.Pid) {
			t.Errorf("%q of a container was ended", c.Args)
		}
	}
}
