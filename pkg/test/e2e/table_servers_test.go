package e2e

import (
	"bufio"
	"context"
	"fmt"
	"net/netip"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/test/lab"
)

// The rows of Debian's servers. Their clients are on the node itself, so that a
// partition does not hide a server.

// answers reports whether the first line of a local server's answer holds a text.
func answers(ctx context.Context, n *lab.Node, port uint16, request, text string) bool {
	conn, err := n.DialTCP(ctx, netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), port))
	if err != nil {
		return false
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	fmt.Fprint(conn, request)
	line, _ := bufio.NewReader(conn).ReadString('\n') // an error leaves no such line
	return strings.Contains(line, text)
}

// suspending is the hindrance of a slow stop in which the holder's oldest process of that
// name does not react, as if it waited for a disk. Its children go on.
func (c *tableCluster) suspending(process string) func() func() {
	if c.stop != slowStop {
		return nil
	}
	return func() func() {
		pid := strings.TrimSpace(c.ok(holder, "pgrep", "-ox", process))
		c.ok(holder, "kill", "-STOP", pid)
		return func() {
			// The process should be gone, and its node may be.
			if !c.wasReset(holder) {
				_, _ = c.nodes[holder].Exec(c.t.Context(), "kill", "-CONT", pid)
			}
		}
	}
}

func installNginx(c *tableCluster, id string) tableService {
	const conf = "/var/lib/nginx/nginx.conf"
	c.writeEverywhere(conf, nginxConf)
	c.everywhere("mkdir /var/log/nginx")
	return tableService{
		xml: tablePrimitive{id: id, agent: "ocf:heartbeat:nginx", params: []string{"configfile=" + conf}, meta: []string{c.releaseTimeout()}}.xml(),
		writers: []writerHistory{c.watch(func(ctx context.Context, n *lab.Node) bool {
			return answers(ctx, n, 8081, "GET / HTTP/1.0\r\n\r\n", " 200 ")
		})},
		hinder: c.suspending("nginx"),
	}
}

func installRedis(c *tableCluster, id string) tableService {
	const dir = "/var/lib/redis"
	c.writeEverywhere(dir+"/redis.conf", "dir "+dir+"\nlogfile "+dir+"/log\nsave 3600 1\nstop-writes-on-bgsave-error no\n")
	c.everywhere("chown redis " + dir)
	if c.stop == slowStop {
		// Redis refuses to exit while it cannot save, and goes on taking writes.
		c.ok(holder, "sh", "-ec", "install -o redis /dev/null "+dir+"/log; chown root "+dir)
	}
	return tableService{
		xml: tablePrimitive{id: id, agent: "ocf:heartbeat:redis", params: []string{"config=" + dir + "/redis.conf"}, meta: []string{c.releaseTimeout()}}.xml(),
		writers: []writerHistory{c.watch(func(ctx context.Context, n *lab.Node) bool {
			return answers(ctx, n, 6379, "SET key value\r\n", "+OK")
		})},
	}
}

// A MariaDB that shuts down refuses clients at once but still writes its files. So it
// counts as a writer for as long as it holds its lock on them.
func installMySQL(c *tableCluster, id string) tableService {
	for i, name := range directors {
		if r := c.runWithin(3*patience, name, "sh", "-ec", databaseNode, "sh", fmt.Sprint(i+1)); r.code != 0 {
			c.t.Fatal(r)
		}
	}
	return tableService{
		xml: tablePrimitive{id: id, agent: "ocf:heartbeat:mysql", params: []string{"config=/var/lib/my.cnf"}, meta: []string{c.releaseTimeout()}}.xml(),
		writers: []writerHistory{c.watch(func(_ context.Context, n *lab.Node) bool {
			f, err := os.Open(n.Disk("/var/lib/mysql/aria_log_control"))
			if err != nil {
				return false
			}
			defer f.Close()
			lock := unix.Flock_t{Type: unix.F_RDLCK}
			return unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) == nil && lock.Type == unix.F_WRLCK
		})},
		ready: func(node string) (bool, string) {
			r := c.run(node, "mysql", "--user=repl", "--password=secret", "--host=127.0.0.1", "-e", "CREATE OR REPLACE DATABASE shop")
			return r.code == 0, r.String()
		},
		hinder: c.suspending("mariadbd"),
	}
}
