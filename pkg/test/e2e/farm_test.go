package e2e

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

// part returns what stands in the article between two texts, without the blank with
// which the web page begins lines.
func part(t *testing.T, from, to string) string {
	t.Helper()
	b, err := os.ReadFile(article)
	if err != nil {
		t.Skipf("SKIPPED: the article is not here: %v", err)
	}
	_, rest, ok := strings.Cut(string(b), from)
	text, _, ok2 := strings.Cut(rest, to)
	if !ok || !ok2 {
		t.Fatalf("the article has no %q … %q", from, to)
	}
	return regexp.MustCompile(`(?m)^ `).ReplaceAllString(from[strings.LastIndex(from, "\n")+1:]+text, "")
}

// TestArticleFarm is step 4 and 5 of the article with its own files, unchanged: the
// table of HA_CONFIG.sh, mon.cf of listing 7 with the monitor of Debian's mon, and both
// alerts, on an active and a passive director.
func TestArticleFarm(t *testing.T) {
	seedrow.Shows(t, "002-018", "003-051", "003-052", "003-054", "003-055", "003-060", "003-063", "003-064", "003-065", "003-066")
	for _, f := range []string{"/usr/sbin/nginx", "/usr/lib/mon/mon.d/http.monitor"} {
		if _, err := os.Stat(f); err != nil {
			t.Skipf("SKIPPED: nginx and mon are needed: %v", err)
		}
	}
	script := part(t, "清单 5. HA_CONFIG.sh 文件\n #!/bin/sh", "\n\n如清单 5")
	up := part(t, "清单 8. 简单警报:已连接上\n #! /bin/bash", "\n\n清单 9")
	down := part(t, "清单 9. 简单警报:连接已丢失\n #! /bin/bash", "\n\n这两组")
	conf := part(t, "清单 7. /etc/mon/mon.cf 文件\n #\n", "\n\n清单 7 告知")
	t.Parallel()
	c := newCluster(t, "litsha21", "litsha22")
	c.addFarm()
	for _, name := range c.members() {
		c.write(name, "/var/lib/files/HA_CONFIG.sh", script, 0o755)
		c.write(name, "/var/lib/files/mon/alert.d/dowem.up.alert", up, 0o755)
		c.write(name, "/var/lib/files/mon/alert.d/dowem.down.alert", down, 0o755)
		c.write(name, "/var/lib/files/mon.cf", conf, 0o644)
		// The files name /sbin/ipvsadm and /usr/lib64/mon.
		c.ok(name, "sh", "-ec", `mkdir -p /tmp/sbin /var/lib/files/mon/mon.d; ln -s /lab/bin/ipvsadm /tmp/sbin/
ln -s /usr/lib/mon/mon.d/http.monitor /var/lib/files/mon/mon.d/
mount -t overlay overlay -o lowerdir=/tmp/sbin:/usr/sbin /usr/sbin
mount -t overlay overlay -o lowerdir=/var/lib/files:/usr/lib64 /usr/lib64
/var/lib/files/HA_CONFIG.sh`)
	}
	c.ok("litsha21", "ip", "address", "add", "192.168.71.205/24", "dev", "eth0")
	all := slices.Collect(maps.Keys(realServers))
	c.serving(all...)
	for _, name := range c.members() {
		c.ok(name, "mon", "-f", "-c", "/var/lib/files/mon.cf", "-r", "1")
		c.says(name, []string{"monshow", "--full"}, "litstat1  http     ok", "litstat6  http     ok")
	}
	// every looks for a server in both services of the table of each director.
	every := func(host string, want int) {
		for _, name := range c.members() {
			c.until(fmt.Sprintf("%d lines of %s on %s", want, host, name), func() (bool, string) {
				out := c.ok(name, "ipvsadm", "-L", "-n")
				return strings.Count(out, "192.168.71."+host+":") == want && strings.Contains(out, "192.168.71.186:443"), out + c.sh(name, "cat /var/log/mon_history.log; tail -3 /var/lib/mon/*").String()
			})
		}
	}
	// The alerts of litstat1's watch have run into one line.
	every("220", 2)
	c.ok("litstat1", "nginx", "-c", "/var/lib/www/nginx.conf", "-s", "stop")
	every("220", 0)
	c.serving(slices.DeleteFunc(slices.Clone(all), func(s string) bool { return s == "litstat1" })...)
	c.serve("litstat1")
	every("220", 2)
	c.serving(all...)
}
