package lrm

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// stopsOneProcess are the OCF agents that look only at one process. That of "anything" may be a
// wrapper of the server, and PostgreSQL's backends can go on writing after its main process was killed.
// The others know their server by a pid file, which may be gone or have another name by now.
var stopsOneProcess = []string{"anything", "apache", "asterisk", "dhcpd", "dovecot", "galera", "jboss", "kamailio", "mariadb", "minio", "mysql", "named", "nginx",
	"pgsql", "pgsqlms", "postfix", "pound", "proftpd", "Pure-FTPd", "redis", "rsyncd", "slapd", "Squid", "tomcat", "varnish", "vsftpd", "zabbixserver"}

// serverScripts are the init scripts of such servers. They launch nothing that other services share.
var serverScripts = []string{"postgresql", "httpd", "nginx", "mariadb", "mysql", "mysqld", "redis-server", "rsync"}

var webServers = []string{"apache", "httpd", "nginx"}

// processNameLimit is the length to which Linux shortens the name of a process.
const processNameLimit = 15

// namesakes returns those of some processes that the start of a script has launched and that bear its
// name, are in the pid file with its name, or have lost their pid file. Such a process is the service itself, and no daemon that it shares with others.
func namesakes(op *Op, all []procStat) []procStat {
	name := filepath.Base(op.Type)
	recorded := pidIn(filepath.Join(pidDir, name+".pid"))
	return slices.DeleteFunc(slices.Clone(all), func(p procStat) bool {
		if p.identity() == op.InPidFile || lostItsPidFile(op, p) {
			return false
		}
		return !slices.Contains(op.Launched, p.identity()) || p.pid != recorded && (p.name != name[:min(len(name), processNameLimit)] || isSubshell(p))
	})
}

// pidDir is where init scripts keep their pid files.
var pidDir = "/var/run"

// isSubshell reports whether a process has its name only because the script has forked it, as to wait for a shared daemon.
func isSubshell(p procStat) bool {
	program, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", p.pid)) // it may have ended
	return p.forked && slices.Contains([]string{"sh", "dash", "bash", "ksh", "zsh", "busybox"}, filepath.Base(strings.TrimSuffix(program, " (deleted)")))
}
