package readiness

import (
	"cmp"
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/finding"
)

// service is what is known of a well-known service.
type service struct {
	// program is the server, and programParam the parameter of its OCF agent that names another.
	program, programParam string
	// config is the default file. configParam names another for the OCF agent, and configFlag on a command line.
	config, configParam, configFlag string
	// test is the command that tests the configuration without starting anything; PROGRAM and CONFIG are filled in.
	test string
	// listen is the directive that opens a TCP port.
	listen string
	// writes is a directory without which it cannot work.
	writes string
	// own replaces the checks that the other fields describe.
	own func(*check, context.Context, *service) []netip.AddrPort

	// options are further arguments that an agent passes to the server.
	options []string
}

// services has the well-known services by the names of their agents, units and init scripts.
var services map[string]service

func init() {
	apache := service{program: "apache2", programParam: "httpd", config: "/etc/apache2/apache2.conf", configParam: "configfile", test: "apachectl -t", listen: "listen", writes: "/var/log/apache2"}
	named := service{program: "named", programParam: "named", config: "/etc/bind/named.conf", configParam: "named_config", configFlag: "-c", test: "named-checkconf CONFIG"}
	sshd := service{program: "sshd", config: "/etc/ssh/sshd_config", configFlag: "-f", test: "PROGRAM -t -f CONFIG"}
	squid := service{program: "squid", programParam: "squid_exe", config: "/etc/squid/squid.conf", configParam: "squid_conf", configFlag: "-f", test: "PROGRAM -k parse -f CONFIG", listen: "http_port"}
	dhcpd := service{program: "dhcpd", programParam: "binary", config: "/etc/dhcp/dhcpd.conf", configParam: "config", configFlag: "-cf", test: "PROGRAM -t -cf CONFIG"}
	redis := service{program: "redis-server", programParam: "bin", config: "/etc/redis/redis.conf", configParam: "config", own: (*check).redis}
	mysql, postgres, container := service{own: (*check).mysql}, service{own: (*check).postgres}, service{own: (*check).container}
	services = map[string]service{
		"nginx":   {program: "nginx", programParam: "httpd", config: "/etc/nginx/nginx.conf", configParam: "configfile", configFlag: "-c", test: "PROGRAM -t -q -c CONFIG", listen: "listen", writes: "/var/log/nginx"},
		"haproxy": {program: "haproxy", programParam: "binpath", config: "/etc/haproxy/haproxy.cfg", configParam: "conffile", configFlag: "-f", test: "PROGRAM -c -f CONFIG", listen: "bind"},
		"postfix": {program: "postfix", programParam: "binary", config: "/etc/postfix/main.cf", configParam: "config_dir", test: "postconf -n", writes: "/var/spool/postfix"},
		"dovecot": {program: "dovecot", programParam: "binary", config: "/etc/dovecot/dovecot.conf", configParam: "config_file", configFlag: "-c", test: "doveconf -n -c CONFIG"},
		"dnsmasq": {program: "dnsmasq", config: "/etc/dnsmasq.conf", configFlag: "-C", test: "PROGRAM --test -C CONFIG"},
		"unbound": {program: "unbound", config: "/etc/unbound/unbound.conf", configFlag: "-c", test: "unbound-checkconf CONFIG"},
		"smbd":    {program: "smbd", config: "/etc/samba/smb.conf", configFlag: "-s", test: "testparm -s CONFIG"},
		"apache":  apache, "apache2": apache, "httpd": apache, "named": named, "bind9": named, "ssh": sshd, "sshd": sshd, "squid": squid, "Squid": squid,
		"dhcpd": dhcpd, "isc-dhcp-server": dhcpd, "redis": redis, "redis-server": redis,
		"mysql": mysql, "mariadb": mysql, "pgsql": postgres, "pgsqlms": postgres, "docker": container, "podman": container,
		"anything": {own: func(c *check, _ context.Context, _ *service) []netip.AddrPort { c.anything(); return nil }},
	}
}

// service returns what is known of the resource's service with this resource's program and
// configuration, or nil. It checks the unit of one that systemd runs.
func (c *check) service() *service {
	name := strings.TrimSuffix(c.op.Type, ".service")
	s, known := services[name]
	switch c.real.Class {
	case "ocf":
		if !known || c.op.Provider != "heartbeat" && c.op.Provider != "quorate" {
			return nil
		}
		if c.param("named_rootdir", "") != "" || name == "dhcpd" && isTrue(c.param("chrooted", "")) || c.param("config_dir", "") != "" {
			return nil // its paths mean something else
		}
		usual := c.installed(s.program)
		s.program, s.config = c.param(s.programParam, usual), c.param(s.configParam, c.present(s.config))
		if s.programParam == "httpd" && c.script != "" && !exists(s.program) && c.covering(s.program) == nil { // as Debian's agents do
			s.program = usual
		}
		if name == "nginx" {
			s.options = strings.Fields(c.param("options", ""))
		}
		return &s
	case "systemd":
		command, ok := c.checkUnit(name)
		if !ok || len(command) == 0 {
			return nil
		}
		if !known { // a unit of the administrator's own for a well-known server
			if s, known = services[filepath.Base(command[0])]; s.configFlag == "" && s.program != "redis-server" {
				if !c.prepares {
					c.needArguments(command, c.unitUser)
				}
				return nil
			}
		}
		if filepath.Base(command[0]) == s.program {
			s.program = command[0]
		} else {
			s.program = c.installed(s.program)
		}
		if s.own != nil && filepath.Base(s.program) == "redis-server" {
			// Arguments override the file.
			if command[0] != s.program || len(command) < 2 || !filepath.IsAbs(command[1]) || strings.ContainsAny(command[1], `%"'`) || slices.ContainsFunc(command[2:], func(w string) bool {
				return strings.HasPrefix(w, "--") && w != "--supervised" && w != "--daemonize"
			}) {
				return nil
			}
			s.config = command[1]
		} else if i := slices.Index(command, s.configFlag); i >= 0 && i+1 < len(command) {
			if s.config = command[i+1]; slices.Contains(command[i+1:], s.configFlag) || strings.ContainsAny(s.config, `%"'`) {
				return nil
			}
		} else if slices.ContainsFunc(command[1:], func(w string) bool { return strings.Contains(w, "conf") && w != s.config }) {
			return nil // it names a configuration in some other way
		} else {
			s.config = c.present(s.config)
		}
	default:
		if c.script != "/etc/init.d/"+name || s.configFlag != "" && namesConfig(readText("/etc/default/"+name), s.configFlag) {
			return nil
		}
		// A script of that name may be anybody's, unless it names the server and the package has left its defaults.
		if s.program != "" && !(strings.Contains(readText(c.script), s.program) && (exists("/etc/default/"+name) || exists(filepath.Dir(s.config)))) {
			return nil
		}
		if s.program == "redis-server" && (!strings.Contains(readText(c.script), s.config) || strings.Contains(readText("/etc/default/"+name), "DAEMON_ARGS")) {
			return nil
		}
		s.config = c.present(s.config)
	}
	if !known || s.own != nil && s.config == "" && name != "mysql" && name != "mariadb" {
		return nil
	}
	return &s
}

// namesConfig reports whether a file in /etc/default may choose another configuration.
func namesConfig(defaults, flag string) bool {
	return slices.ContainsFunc(statements(defaults), func(words []string) bool {
		return strings.Contains(words[0], "CONF") || slices.ContainsFunc(words, func(w string) bool { return strings.HasSuffix(w, flag) })
	})
}

// installed returns the default program, or "" if this system may keep it elsewhere.
func (c *check) installed(program string) string {
	if _, err := findProgram(program); err == nil {
		return program
	}
	if _, err := findProgram("httpd"); err == nil && program == "apache2" {
		return "httpd"
	}
	if !exists("/etc/debian_version") {
		return ""
	}
	return program
}

// present returns the default configuration file, or "" if this system may keep it elsewhere.
func (c *check) present(config string) string {
	if dir := filepath.Dir(config); !exists(config) && (dir == "/etc" || !exists(dir)) {
		return ""
	}
	return config
}

// checkService checks a well-known service. With running, it holds its own ports.
func (c *check) checkService(ctx context.Context, s *service, running bool) {
	var ports []netip.AddrPort
	if s.own != nil {
		ports = s.own(c, ctx, s)
	} else {
		ports = c.server(ctx, s)
	}
	if c.ports = ports; c.ok() {
		c.needUntested(s)
	}
	if c.ok() && !running && !c.here {
		c.needAddresses(ports)
	}
	// A clone or an unmanaged resource may run here unknown to the cluster.
	if c.ok() && !running && !c.Offline && !c.here && len(ports) > 0 && (c.vacant() || !c.active(ctx)) {
		c.needPorts(ports)
	}
}

// active reports whether a probe finds the resource, or may not be made.
func (c *check) active(ctx context.Context) bool {
	if c.sharesState() {
		return true
	}
	r, _ := c.once(ctx, "monitor")
	return r.RC != lrmcore.NotRunning
}

func (c *check) server(ctx context.Context, s *service) (ports []netip.AddrPort) {
	if s.program != "" && !c.needProgram(s.program) || c.needPath("configuration file", s.config) == nil {
		return nil
	}
	if exists(s.writes) {
		c.needSpace(s.writes)
	}
	c.needSpace("/run")
	c.logs = append(c.logs, s.writes)
	if s.listen != "" {
		c.needNamedFiles(s.config, account{})
	}
	switch {
	case !c.ok(), s.program == "":
	case c.real.Class == "ocf" && s.programParam == "httpd" && s.configFlag == "":
		c.testApache(ctx, s)
	case s.test != "" && !strings.ContainsAny(strings.Join(s.options, ""), `"'$`):
		args := strings.Fields(s.test)
		for i, word := range args {
			args[i] = cmp.Or(map[string]string{"PROGRAM": s.program, "CONFIG": s.config}[word], word)
		}
		c.testConfig(ctx, s.config, append(args, s.options...)...)
	}
	if s.listen == "" {
		return nil
	}
	readConfig(s.config, func(words []string) {
		if len(words) > 1 && strings.EqualFold(words[0], s.listen) && !slices.Contains(words, "udp") && !slices.Contains(words, "quic") && !slices.Contains(words, "namespace") {
			c.freeBind = c.freeBind || slices.Contains(words, "transparent") || strings.Contains(strings.ToLower(strings.Join(words, " ")), "freebind")
			for text := range strings.SplitSeq(words[1], ",") {
				if at, ok := parseListen(text); ok {
					ports = append(ports, at)
				} else if !strings.Contains(text, "/") && !strings.HasPrefix(text, "localhost") {
					c.bindsByName = true
				}
			}
		}
	})
	return ports
}

// testConfig runs a service's own test of its configuration.
func (c *check) testConfig(ctx context.Context, config string, args ...string) {
	output, ok := c.test(ctx, nil, args...)
	if !ok {
		c.rejected(config, strings.Join(args, " "), output)
	}
}

func (c *check) rejected(config, command, output string) {
	if !c.excusedConfig(config, output) {
		c.fault(finding.ConfigTest, c.say("correct it, and test it there with: %s", command), "its configuration test fails: %s", c.explain(output))
	}
}

// testApache tests as both agents start the server: with their environment files and options.
// Debian's configuration is not accepted without the directory that a start creates in /run.
func (c *check) testApache(ctx context.Context, s *service) {
	const script = `set -a; for f in $1; do [ ! -r "$f" ] || . "$f"; done; [ -d "$APACHE_RUN_DIR" ] || APACHE_RUN_DIR=/run; exec "$2" -t -f "$3" $4`
	if output, ok := c.test(ctx, nil, "sh", "-c", script, "sh", c.param("envfiles", "/etc/apache2/envvars"), s.program, s.config, c.param("options", "")); !ok {
		c.rejected(s.config, "apachectl -t -f "+s.config, output)
	}
}

func (c *check) container(ctx context.Context, _ *service) []netip.AddrPort {
	runtime, image := c.op.Type, c.param("image", "")
	if !c.needProgram(runtime) || image == "" || c.here || c.waits("the image", c.mounter()) {
		return nil
	}
	output, ok := c.command(ctx, nil, runtime, "image", "inspect", "--format", "{{.Id}}", "--", image)
	switch {
	case ok:
	case isTrue(c.param("allow_pull", "")):
		c.unknown(finding.NotCheckable, "the image %s would have to be pulled", image)
	default:
		c.fault(finding.ImageMissing, c.say("%s pull %s", runtime, image), "%s cannot find the image %s: %s", runtime, image, c.explain(output))
	}
	return nil
}

// scratch returns an empty directory, and a function that removes it.
func scratch() (string, func()) {
	dir, err := os.MkdirTemp("", "quorate-check-")
	if err != nil {
		return "", func() {}
	}
	return dir, func() { _ = os.RemoveAll(dir) }
}
