package readiness

import (
	"cmp"
	"context"
	"net/netip"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/internal/finding"
)

// localPort is where a database listens at least, whatever else it is told.
func localPort(address, port string) []netip.AddrPort {
	if ip, err := netip.ParseAddr(address); err != nil || !ip.Is4() {
		address = "127.0.0.1"
	}
	if at, ok := parseListen(address + ":" + port); ok {
		return []netip.AddrPort{at}
	}
	return nil
}

func (c *check) postgres(ctx context.Context, _ *service) []netip.AddrPort {
	name, data := c.param("system_user", c.param("pgdba", "postgres")), c.param("datadir", c.param("pgdata", "/var/lib/pgsql/data"))
	ctl := c.param("pgctl", filepath.Join(c.param("bindir", "/usr/bin"), "pg_ctl"))
	c.needProgram(ctl)
	who, st := c.needUser(name), c.needPath("data directory", data)
	if who == nil || st == nil || !c.ok() {
		return nil
	}
	if st.Sys().(*syscall.Stat_t).Uid != who.Uid || st.Mode().Perm()&0o027 != 0 {
		c.fault(finding.Permissions, c.say("chown -R %s: %s; chmod 700 %[2]s", name, data),
			"the data directory %s belongs to %s and has mode %04o; PostgreSQL needs the owner %s and mode 0700 or 0750", data, ownerOf(st), st.Mode().Perm(), name)
	}
	c.needSpace(data)
	options := c.param("start_opts", c.param("start_opt", ""))
	if !c.ok() || strings.ContainsAny(options, `"'$`) {
		return nil
	}
	// With -C the server reads its configuration, prints one setting and ends.
	config := c.param("config", filepath.Join(c.param("pgdata", data), "postgresql.conf"))
	args := append([]string{filepath.Join(filepath.Dir(resolve(ctl)), "postgres"), "-C", "port", "-D", c.param("pgdata", data), "-c", "config_file=" + config}, strings.Fields(options)...)
	output, ok := c.command(ctx, who, args...)
	if !ok {
		c.rejected(config, "runuser -u "+name+" -- "+strings.Join(args, " "), output)
		return nil
	}
	return localPort("", strings.TrimSpace(output[strings.LastIndexByte(strings.TrimSpace(output), '\n')+1:]))
}

func (c *check) mysql(ctx context.Context, _ *service) []netip.AddrPort {
	config := c.param("config", c.present("/etc/mysql/my.cnf"))
	if binary := c.param("binary", ""); binary != "" {
		c.needProgram(binary)
	}
	file := c.needPath("configuration file", config)
	settings := map[string]string{}
	if file != nil {
		output, ok := c.command(ctx, nil, "my_print_defaults", "--defaults-file="+config, "mysqld", "server", "mariadb", "mariadbd")
		if !ok {
			c.rejected(config, "my_print_defaults --defaults-file="+config+" mysqld", output)
			return nil
		}
		for line := range strings.Lines(output + "\n" + strings.Join(strings.Fields(c.param("additional_parameters", "")), "\n")) {
			name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
			settings[strings.ReplaceAll(strings.TrimPrefix(name, "--"), "_", "-")] = cmp.Or(value, "1")
		}
	}
	name, data := c.param("user", "mysql"), c.param("datadir", "/var/lib/mysql")
	if c.real.Class != "ocf" { // the agents pass theirs on the command line
		name, data = cmp.Or(settings["user"], name), cmp.Or(settings["datadir"], data)
	}
	who := c.needUser(name)
	c.needGroup(c.param("group", ""))
	if !isTrue(c.param("enable_creation", "")) || exists(data) {
		c.needAccess(data, c.needPath("data directory", data), name, who, 7)
		c.needSpace(data)
	}
	if c.real.Class == "ocf" && c.script != "" { // which starts the server as that user
		c.needAccess(config, file, name, who, 4)
		if log := c.param("log", ""); log != "" || exists("/etc/debian_version") {
			c.needPath("directory of the log", filepath.Dir(cmp.Or(log, "/var/log/mysql/error.log")))
		}
	}
	if file == nil || !c.ok() {
		return nil
	}
	c.testMariaDB(ctx, config)
	if settings["skip-networking"] != "" {
		return nil
	}
	return localPort(settings["bind-address"], cmp.Or(settings["port"], "3306"))
}

// testMariaDB finds unknown options. The server checks them when it prints its help, for which it
// gets an empty data directory and no error log, so that it touches nothing of a real server.
func (c *check) testMariaDB(ctx context.Context, config string) {
	if _, err := findProgram("mariadbd"); err != nil || filepath.IsAbs(c.param("binary", "")) && !below(c.param("binary", ""), "/usr/bin") && !below(c.param("binary", ""), "/usr/sbin") {
		return
	}
	dir, remove := scratch()
	defer remove()
	if dir == "" {
		return
	}
	const script = `exec mariadbd --defaults-file="$1" --help --verbose --user=root --datadir="$2" --aria-log-dir-path="$2" --skip-log-error --skip-log-bin >/dev/null`
	if output, ok := c.command(ctx, nil, "sh", "-c", script, "sh", config, dir); !ok {
		c.rejected(config, "mariadbd --defaults-file="+config+" --help --verbose >/dev/null", output)
	}
}
