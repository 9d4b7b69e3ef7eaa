package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// databaseNode gives a node what an administrator gives it before a replicated database is
// put under control: a configuration, and databases that know the replication user.
const databaseNode = `mkdir -p /var/lib/mysql /var/log/mysql /run/mysqld
cat > /var/lib/my.cnf <<END
[mysqld]
server_id=$1
log_bin=/var/lib/mysql/bin
log_slave_updates=1
bind-address=0.0.0.0
innodb_buffer_pool_size=8M
innodb_log_file_size=4M
performance_schema=0
END
cat > /var/lib/users.sql <<END
FLUSH PRIVILEGES;
CREATE USER repl@'%' IDENTIFIED BY 'secret';
GRANT ALL ON *.* TO repl@'%';
END
chown -R mysql:mysql /var/lib/mysql /var/log/mysql /run/mysqld
mysql_install_db --defaults-file=/var/lib/my.cnf --datadir=/var/lib/mysql --user=mysql --skip-test-db --extra-file=/var/lib/users.sql > /var/log/install 2>&1 || { cat /var/log/install; exit 1; }
`

// promotableDatabase is the example of the manual of Debian's agent, for the built-in one.
const promotableDatabase = `<clone id="ms_mysql"><meta_attributes id="ms-m"><nvpair id="ms-m-p" name="promotable" value="true"/><nvpair id="ms-m-n" name="notify" value="true"/><nvpair id="ms-m-i" name="interleave" value="true"/></meta_attributes>
<primitive id="p_mysql" class="ocf" provider="quorate" type="mysql"><instance_attributes id="p-a"><nvpair id="p-a-c" name="config" value="/var/lib/my.cnf"/>
<nvpair id="p-a-u" name="replication_user" value="repl"/><nvpair id="p-a-p" name="replication_passwd" value="secret"/></instance_attributes>
<operations><op id="p-o-s" name="start" interval="0" timeout="120s"/><op id="p-o-m" name="monitor" interval="2s" timeout="30s" role="Promoted"/><op id="p-o-r" name="monitor" interval="3s" timeout="30s" role="Unpromoted"/></operations></primitive></clone>`

// TestReplicatedDatabase: a promotable MariaDB on three nodes. The primary dies, another one
// has all its rows and takes changes, and the first follows it when it is back.
func TestReplicatedDatabase(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("mysqld_safe"); err != nil {
		t.Skip("SKIPPED: MariaDB is not installed (apt-get install mariadb-server)")
	}
	c := newCluster(t)
	c.slow = 3
	for i, name := range directors {
		if r := c.runWithin(3*patience, name, "sh", "-ec", databaseNode, "sh", fmt.Sprint(i+1)); r.code != 0 {
			t.Fatal(r)
		}
	}
	c.form()
	dc := c.dc(directors...)
	c.ok(dc, "cibadmin", "-M", "-c", "-o", "crm_config", "-X", noFencing)
	c.ok(dc, "cibadmin", "-C", "-o", "resources", "-X", promotableDatabase)
	sql := func(name, text string) string {
		r := c.run(name, "mysql", "--user=repl", "--password=secret", "--socket=/run/mysqld/mysqld.sock", "-Ne", text)
		return strings.TrimSpace(r.out + r.err)
	}
	primary := func(among ...string) (found string) {
		t.Helper()
		c.until("one primary, and all others follow it", func() (bool, string) {
			found = ""
			seen := ""
			for _, name := range among {
				state := sql(name, "SELECT @@read_only") + " " + sql(name, "SELECT COUNT(*) FROM information_schema.processlist WHERE command='Slave_IO'")
				seen += name + ": " + state + "\n"
				if strings.HasPrefix(state, "0 ") {
					if found != "" {
						return false, "two take changes: " + seen
					}
					found = name
				}
			}
			return found != "" && strings.Count(seen, ": 1 1\n") == len(among)-1, seen + c.anywhere("crm_mon", "-1", "-f")
		})
		return found
	}
	first := primary(directors...)
	if out := sql(first, "CREATE DATABASE shop; CREATE TABLE shop.t (n INT PRIMARY KEY); INSERT INTO shop.t VALUES (1),(2)"); out != "" {
		t.Fatal(out)
	}
	rows := func(name, want string) {
		t.Helper()
		c.until("rows "+want+" on "+name, func() (bool, string) {
			got := sql(name, "SELECT GROUP_CONCAT(n ORDER BY n) FROM shop.t")
			return got == want, got
		})
	}
	rows(c.other(first), "1,2")
	if err := c.nodes[first].Crash(); err != nil {
		t.Fatal(err)
	}
	delete(c.daemons, first)
	a := c.other(first)
	second := primary(a, c.other(first, a))
	rows(second, "1,2")
	if out := sql(second, "INSERT INTO shop.t VALUES (3)"); out != "" {
		t.Fatal(out)
	}
	if err := c.nodes[first].Boot(); err != nil {
		t.Fatal(err)
	}
	c.start(first)
	if again := primary(directors...); again != second {
		t.Errorf("the primary moved from %s to %s when %s came back", second, again, first)
	}
	rows(first, "1,2,3")
	c.says(first, []string{"cibadmin", "-Q", "--xpath", "//node_state[@uname='" + first + "']//nvpair[@name='readable']"}, `value="1"`)

	// A replica that misses a switchover finds the new primary by itself.
	third := c.other(first, second)
	c.ok(second, "crm_attribute", "--node", first, "--name", "maintenance", "--update", "true")
	c.ok(second, "crm_standby", "--node", second, "--update", "on")
	c.until("the primary is "+third, func() (bool, string) {
		got := sql(third, "SELECT @@read_only")
		return got == "0", got
	})
	if out := sql(third, "INSERT INTO shop.t VALUES (4)"); out != "" {
		t.Fatal(out)
	}
	c.ok(second, "crm_attribute", "--node", first, "--name", "maintenance", "--update", "false")
	rows(first, "1,2,3,4")

	// A planned switchover to a replica that does not replicate is refused.
	if out := sql(first, "STOP SLAVE"); out != "" {
		t.Fatal(out)
	}
	c.until("the replica is called unfit", func() (bool, string) {
		r := c.run(first, "quorate", "doctor")
		return strings.Contains(r.out, "does not replicate"), r.out
	})
	for _, args := range [][]string{{"quorate", "resource", "move", "ms_mysql", first}, {"quorate", "node", "standby", third}} {
		if r := c.run(second, args...); r.code != exitcode.Config || !strings.Contains(r.err, "could lose acknowledged writes") {
			t.Errorf("%v: %v", args, r)
		}
	}
	c.expectExit(third, exitcode.Unsafe, "quorate stop", "could lose acknowledged writes")
	c.ok(second, "quorate", "node", "standby", third, "--force")
	primary(first)
}
