package readiness

import (
	"cmp"
	"context"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/quorate/quorate/pkg/finding"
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
	if c.needProgram(ctl) {
		c.needPostgresPrograms(ctl)
	}
	c.dataShared = c.shared(data)
	who, st := c.needUser(name), c.needPath("data directory", data)
	// Debian's psql looks there. The agent creates and corrects only a socketdir that it is given.
	if c.op.Type == "pgsql" && c.param("pghost", c.param("socketdir", "")) == "" && below(resolve(ctl), "/usr/lib/postgresql") {
		c.needSocketDirectory("/var/run/postgresql", who)
	}
	if who.Credential == nil || st == nil || !c.ok() {
		return localPort("", c.param("pgport", "5432")) // where the agents look for it
	}
	if st.Sys().(*syscall.Stat_t).Uid != who.Uid || st.Mode().Perm()&0o027 != 0 {
		c.fault(finding.Permissions, c.say("chown -R %s: %s; chmod 700 %[2]s", name, data),
			"the data directory %s belongs to %s and has mode %04o; PostgreSQL needs the owner %s and mode 0700 or 0750", data, ownerOf(st), st.Mode().Perm(), name)
	}
	c.needDataSpace(data)
	c.explainDeath(data)
	if c.ok() {
		c.needAccess(data, st, who, mayUse)
		c.needPath("control file", filepath.Join(data, "global/pg_control"))
		c.needPath("WAL directory", filepath.Join(data, map[bool]string{false: "pg_wal", true: "pg_xlog"}[exists(data+"/pg_xlog")]))
		c.needSpace(filepath.Join(data, "pg_wal"))
		c.needData(data, 3, who, postgresRights)
	}
	if c.op.Type == "pgsql" { // whose agent creates the file
		c.needSpace(c.param("logfile", ""))
	}
	options := c.param("start_opts", c.param("start_opt", ""))
	if !c.ok() || strings.ContainsAny(options, `"'$`) {
		return nil
	}
	// With -C the server reads its configuration, prints one setting and ends.
	config := c.param("config", filepath.Join(c.param("pgdata", data), "postgresql.conf"))
	args := append([]string{filepath.Join(filepath.Dir(resolve(ctl)), "postgres"), "-C", "port", "-D", c.param("pgdata", data), "-c", "config_file=" + config}, strings.Fields(options)...)
	output, ok := c.test(ctx, who.Credential, args...)
	if !ok {
		c.rejected(config, "runuser -u "+name+" -- "+strings.Join(args, " "), output)
		return nil
	}
	if output == "" {
		return nil
	}
	// The same command has just been seen to end at once, and it writes nothing.
	setting := func(name string) string {
		output, ok := c.command(ctx, who.Credential, slices.Concat(args[:2], []string{name}, args[3:])...)
		if !ok {
			return ""
		}
		return lastLine(output)
	}
	c.needPostgresFiles(data, config, who, setting)
	c.needPreloaded(filepath.Join(args[0], "../../lib"), setting)
	return localPort("", lastLine(output))
}

// needPostgresPrograms checks what pg_ctl and the agent call. The data directory may not be there for a test that would miss them.
func (c *check) needPostgresPrograms(ctl string) {
	if real := resolve(ctl); filepath.IsAbs(ctl) && filepath.Base(real) == "pg_ctl" { // a wrapper may find the server anywhere
		c.needProgram(filepath.Join(filepath.Dir(real), "postgres"))
	}
	c.needProgram(c.psql())
}

// needMySQLServer checks the program that an agent names, and the server which that launches if it is the packages' wrapper.
func (c *check) needMySQLServer() {
	binary := c.param("binary", "")
	if binary != "" && !c.needProgram(binary) {
		return
	}
	wrapped := binary == "" || slices.Contains([]string{"mysqld_safe", "mariadbd-safe"}, strings.TrimPrefix(binary, "/usr/bin/"))
	if _, err := findProgram("mysqld"); err != nil && wrapped && c.real.Class == "ocf" && c.installed("mariadbd") != "" {
		c.needProgram("mariadbd")
	}
}

func lastLine(output string) string {
	output = strings.TrimSpace(output)
	return output[strings.LastIndexByte(output, '\n')+1:]
}

func (c *check) needSocketDirectory(dir string, who account) {
	if !filepath.IsAbs(dir) || c.provider(dir) != nil {
		return
	}
	if st, err := os.Stat(dir); err != nil {
		c.fault(finding.FileMissing, "create it at each boot, as on the other nodes", "the directory of the socket %s does not exist", dir)
	} else if problem := denied(dir, st, who, mayWrite|mayEnter); problem != "" {
		c.fault(finding.Permissions, "correct it with chown or chmod, as on the other nodes", "%s", problem)
	}
}

// needPostgresFiles checks the files that the server opens only after it has read its configuration.
func (c *check) needPostgresFiles(data, config string, who account, setting func(name string) string) {
	hba := setting("hba_file")
	c.needAccess(hba, c.needPath("file of client authentication", hba), who, mayRead)
	if c.op.Type == "pgsqlms" { // the other agent creates them
		for dir := range strings.SplitSeq(setting("unix_socket_directories"), ",") {
			c.needSocketDirectory(strings.Trim(dir, ` "`), who)
		}
	}
	tls := false
	readConfig(config, func(words []string) { tls = tls || words[0] == "ssl" || strings.HasPrefix(words[0], "ssl=") })
	if !tls || setting("ssl") != "on" {
		return
	}
	inData := func(file string) string {
		if file == "" || filepath.IsAbs(file) {
			return file
		}
		return filepath.Join(data, file)
	}
	certificate, key := inData(setting("ssl_cert_file")), inData(setting("ssl_key_file"))
	c.needCertificate(certificate, who)
	c.needPair(key, certificate)
	st := c.needPath("TLS key", key)
	if c.needAccess(key, st, who, mayRead); st != nil && st.Mode().Perm()&0o037 != 0 {
		c.fault(finding.Permissions, c.say("chmod 600 %s", key), "the TLS key %s has mode %04o, which PostgreSQL refuses", key, st.Mode().Perm())
	}
}

var (
	postgresData = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(base|global|pg_(wal|xlog|xact|clog|multixact|subtrans|notify|logical|replslot|twophase|stat|stat_tmp))(/(\d[0-9A-F]*(_fsm|_vm|\.\d+)?|pg_control|offsets|members|archive_status))*$`)
	})
	mysqlData = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(ibdata\d+|ib_logfile\d+|undo_?\d+|aria_log_control|aria_log\.\d+|mysql|mysql\.ibd|#innodb_redo|[^/]+/[^/]+\.(ibd|MAD|MAI|MYD|MYI))$`)
	})
)

func postgresRights(name string) fs.FileMode {
	switch {
	case name == "PG_VERSION", name == "postgresql.auto.conf":
		return mayRead
	case postgresData().MatchString(name):
		return mayRead | mayWrite
	}
	return 0
}

// mysqlRights knows the directory of a database by its file db.opt.
func mysqlRights(data string) func(string) fs.FileMode {
	return func(name string) fs.FileMode {
		if mysqlData().MatchString(name) || !strings.Contains(name, "/") && exists(filepath.Join(data, name, "db.opt")) {
			return mayRead | mayWrite
		}
		return 0
	}
}

func (c *check) mysql(ctx context.Context, _ *service) []netip.AddrPort {
	config := c.param("config", c.present("/etc/mysql/my.cnf"))
	c.needMySQLServer()
	file := c.needPath("configuration file", config)
	settings := map[string]string{}
	var options *tree
	if file != nil {
		options = c.readTree(config)
		c.noteIgnoredOptions(options.files)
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
	c.dataShared = c.shared(data)
	who := c.needUser(name)
	c.needGroup(c.param("group", ""))
	if !isTrue(c.param("enable_creation", "")) || exists(data) {
		st := c.needPath("data directory", data)
		c.needAccess(data, st, who, mayUse)
		c.needDataSpace(data)
		c.needUnprotected(data)
		if st != nil && c.ok() {
			c.needData(data, 2, who, mysqlRights(data))
			// MySQL's own scripts and Galera fill an empty directory.
			if !isTrue(c.param("enable_creation", "")) && settings["wsrep-provider"] == "" && (c.real.Class == "ocf" || strings.HasPrefix(c.op.Type, "mariadb")) {
				c.needPath("system database", filepath.Join(data, "mysql"))
			}
		}
	}
	if c.real.Class == "ocf" && c.script != "" { // which starts the server as that user
		c.needAccess(config, file, who, mayRead)
		if log := c.param("log", ""); log != "" || exists("/etc/debian_version") {
			c.needPath("directory of the log", filepath.Dir(cmp.Or(log, "/var/log/mysql/error.log")))
			c.needSpace(cmp.Or(log, "/var/log/mysql/error.log"))
		}
		// The agent creates these, but does not correct them.
		for _, dir := range []string{filepath.Dir(c.param("pid", "")), filepath.Dir(c.param("socket", ""))} {
			if st, err := os.Stat(dir); err == nil && filepath.IsAbs(dir) && c.covering(dir) == nil {
				if problem := denied(dir, st, who, mayWrite); problem != "" {
					c.fault(finding.Permissions, "correct it with chown or chmod, as on the other nodes", "%s", problem)
				}
			}
		}
	}
	tmp := cmp.Or(settings["tmpdir"], settings["loose-tmpdir"])
	if tmp == "" && options != nil && !options.partial && c.usesSystemTmp() {
		tmp = "/tmp"
	}
	for dir := range strings.SplitSeq(tmp, ":") {
		c.needAccess(dir, c.needPath("directory for tmpdir", dir), who, mayWrite|mayEnter)
	}
	for _, option := range []string{"innodb-log-group-home-dir", "innodb-data-home-dir"} {
		if dir := settings[option]; !strings.Contains(dir, ":") {
			c.needAccess(dir, c.needPath("directory for "+option, dir), who, mayWrite|mayEnter)
		}
	}
	if log := settings["log-bin"]; filepath.IsAbs(log) && settings["skip-log-bin"] == "" {
		c.needWritable("binary log", strings.TrimSuffix(log, filepath.Ext(log))+".index", who)
	}
	c.needRunDirectory("socket", settings["socket"], who)
	c.needRunDirectory("pid file", settings["pid-file"], who)
	c.expectWrites(settings)
	if settings["skip-ssl"] == "" {
		c.needCertificate(settings["ssl-cert"], who)
		c.needPair(settings["ssl-key"], settings["ssl-cert"])
		c.needAccess(settings["ssl-key"], c.needPath("TLS key", settings["ssl-key"]), who, mayRead)
	}
	if file == nil || !c.ok() {
		return nil
	}
	c.testMariaDB(ctx, config)
	c.localOnly = settings["skip-networking"] != "" && !isFalse(settings["skip-networking"]) || settings["bind-address"] != "" && onlyLocal(settings["bind-address"])
	if settings["skip-networking"] != "" {
		return nil
	}
	c.binds = c.bindsOf(strings.Split(cmp.Or(settings["bind-address"], "*"), ","), cmp.Or(settings["port"], "3306"))
	return localPort(settings["bind-address"], cmp.Or(settings["port"], "3306"))
}

// noteIgnoredOptions reports the option files that the server skips because anybody may write to them.
// It would start all the same, so this is a warning.
func (c *check) noteIgnoredOptions(files []string) {
	for _, file := range files {
		st, err := os.Stat(file)
		// Some versions accept such a file on a read-only file system.
		if err != nil || st.Mode().Perm()&0o002 == 0 || syscall.Access(file, uint32(mayWrite)) != nil {
			continue
		}
		if slices.ContainsFunc(statements(readText(file)), func(words []string) bool { return words[0][0] != '[' }) {
			c.problem(finding.OptionFileIgnored, c.say("chmod o-w %s", file), "the option file %s is world-writable (mode %04o), so the server ignores it when it starts", file, st.Mode().Perm())
		}
	}
}

// usesSystemTmp reports whether a server without the option tmpdir would use this node's /tmp.
func (c *check) usesSystemTmp() bool {
	name := strings.TrimSuffix(c.op.Type, ".service")
	environment := strings.Join(c.Env, " ") + readText("/etc/default/"+name)
	if c.real.Class == "systemd" {
		u, _ := readUnit(name + ".service")
		if slices.ContainsFunc(u["PrivateTmp"], func(value string) bool { return !isFalse(value) }) {
			return false
		}
		environment = strings.Join(u["Environment"], " ")
		for _, file := range u["EnvironmentFile"] {
			environment += readText(strings.TrimPrefix(file, "-"))
		}
	}
	return !strings.Contains(environment, "TMPDIR=")
}

// expectWrites looks for options with which a server that is no replica would start and refuse writes.
// The agents of replicas set read_only themselves, and a running one is asked.
func (c *check) expectWrites(settings map[string]string) {
	for _, option := range []string{"read-only", "super-read-only", "innodb-read-only", "transaction-read-only", "innodb-force-recovery"} {
		value := strings.ToLower(cmp.Or(settings[option], settings["loose-"+option], "0"))
		if !c.role.promotable && !slices.Contains([]string{"0", "off", "false"}, value) && settings["skip-"+option] == "" {
			c.differs(finding.ReadOnlyDefault, "remove the setting from its configuration", "its configuration sets %s, with which it may refuse writes", strings.ReplaceAll(option, "-", "_"))
		}
	}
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
	if output, ok := c.test(ctx, nil, "sh", "-c", script, "sh", config, dir); !ok {
		c.rejected(config, "mariadbd --defaults-file="+config+" --help --verbose >/dev/null", output)
	}
}
