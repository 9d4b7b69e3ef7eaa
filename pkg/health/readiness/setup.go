package readiness

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/firewall"
)

// These bound what a status carries for the comparison of nodes.
const (
	maxSetups     = 40   // resources
	maxSetupFiles = 150  // files of one
	maxAllFiles   = 600  // files of all
	maxSettings   = 300  // names of settings of one
	maxAllNames   = 1200 // settings and paths of all
)

// family is the usual name of a resource's well-known service, or "".
func (c *check) family(s *service) string {
	if s == nil {
		return ""
	}
	name := strings.TrimSuffix(c.op.Type, ".service")
	if _, known := services[name]; !known {
		name = filepath.Base(s.program)
	}
	return cmp.Or(map[string]string{"apache2": "apache", "httpd": "apache", "bind9": "named", "ssh": "sshd", "Squid": "squid",
		"isc-dhcp-server": "dhcpd", "redis-server": "redis", "mariadb": "mysql", "pgsqlms": "pgsql"}[name], name)
}

func isProxy(family string) bool {
	return slices.Contains([]string{"nginx", "apache", "haproxy", "squid"}, family)
}

// chooseCompared marks the first resources that may have a setup. All nodes choose the same.
func (p *plan) chooseCompared() {
	left, volumes := maxSetups, maxSetups
	for _, r := range p.resources {
		_, known := services[r.op.Type]
		switch {
		case r.exempt():
		case left > 0 && (known || len(r.trackers) > 0 || r.op.Class == "systemd" || r.op.Class == "service"):
			r.compared = true
			left--
		case volumes > 0 && r.directory != "" && r.op.Params["CRM_meta_clone_max"] == "":
			r.compared = true
			volumes--
		}
	}
}

// exempt reports whether the administrator has turned the comparison off.
func (r *resource) exempt() bool {
	return isFalse(r.op.Params["CRM_meta_"+strings.ReplaceAll(finding.CompareAttribute, "-", "_")])
}

// setups collects those of a round.
func (p *plan) setups(memory Memory) (out []finding.Setup) {
	left, names := maxAllFiles, maxAllNames
	for _, r := range p.resources {
		if m := memory[r.id]; m.Setup != nil && r.compared {
			if left -= len(m.Setup.Files); left < 0 {
				m.Setup.Basis, m.Setup.Files = "", nil
			}
			if names -= len(m.Setup.Settings) + len(m.Setup.Usable) + len(m.Setup.Unusable); names < 0 {
				m.Setup.Settings, m.Setup.Usable, m.Setup.Unusable = nil, nil, nil
			}
			out = append(out, *m.Setup)
		}
	}
	return out
}

// describeSetup notes what is to be compared with the other nodes.
func (c *check) describeSetup(ctx context.Context, s *service) {
	family := c.family(s)
	// The instances of a plain clone have no standby and may well differ, except for those of a proxy that an address follows.
	plain := c.op.Params["CRM_meta_clone_max"] != "" && c.op.Params["CRM_meta_promoted_max"] == ""
	if !c.compared || c.Offline || plain && !isProxy(family) || s == nil && c.real.Class != "systemd" || c.masked {
		return
	}
	c.Setup = &finding.Setup{Resource: c.id, Active: c.provides && (!plain || slices.ContainsFunc(c.resources, func(o *resource) bool {
		return o.provides && o.address.IsValid() && slices.Contains(o.with, c.resource)
	}))}
	// An agent of unknown effect may write the files or open the firewall.
	unknown := func(p *resource) bool { return p.opaque() && p.op.Class != "systemd" }
	if c.firstAbsent(unknown) == nil {
		c.describeBinds(s, family)
		t := c.digestFiles(s, family)
		if s == nil {
			c.describeWorkingDirectory()
		}
		if t != nil {
			if c.access != "" {
				c.Setup.Access = c.keyed(c.access)
			}
			c.describePaths(t, family)
			c.describeBackends(t, family)
			if plain && c.role.runs {
				c.needReload(s, family, c.named())
			}
		}
		if !slices.ContainsFunc(c.resources, func(p *resource) bool {
			return p.op.Type == "portblock" || unknown(p) && slices.Contains(p.with, c.resource)
		}) {
			c.describePorts(ctx, family)
		}
	}
	if !isProxy(family) && c.followsMount() {
		c.Setup.Owners, c.Setup.DataShared = map[string]string{}, c.dataShared
		for _, u := range c.users {
			c.Setup.Owners[u.name] = fmt.Sprintf("%d:%d", u.Uid, u.Gid)
		}
	}
	c.describeVersion(ctx, s, family)
}

// followsMount reports whether a file system of the cluster is a direct or indirect predecessor.
func (r *resource) followsMount() bool {
	seen := map[*resource]bool{}
	for todo := slices.Clone(r.needs); len(todo) > 0; todo = todo[1:] {
		if p := todo[0]; p.directory != "" {
			return true
		} else if !seen[p] {
			seen[p], todo = true, append(todo, p.needs...)
		}
	}
	return false
}

// usualPorts stand in where the ports are not read from the configuration, or that is on a shared disk.
var usualPorts = map[string][]uint16{"sshd": {22}, "postfix": {25, 465, 587}, "dovecot": {110, 143, 993, 995}, "named": {53}, "unbound": {53}, "dnsmasq": {53},
	"smbd": {445}, "pgsql": {5432}, "mysql": {3306}, "redis": {6379}, "nginx": {80, 443}, "apache": {80, 443}}

func (c *check) describePorts(ctx context.Context, family string) {
	var ports []uint16
	for _, at := range c.ports {
		ports = append(ports, at.Port())
	}
	if len(ports) == 0 {
		ports = slices.Clone(usualPorts[family])
	}
	slices.Sort(ports)
	if ports = slices.Compact(ports); len(ports) == 0 {
		return
	}
	c.firewallOnce.Do(func() { c.firewall, c.firewallErr = firewall.Read(ctx) })
	if c.firewallErr != nil {
		c.unknown(finding.NotCheckable, "%v", c.firewallErr)
		return
	}
	var floating []netip.Addr
	for _, r := range c.resources {
		if r.address.IsValid() {
			floating = append(floating, r.address)
		}
	}
	var listening []listener
	if c.Setup.Active {
		listening = listeners()
	}
	c.Setup.Blocked = map[uint16]string{}
	for _, port := range ports[:min(len(ports), 16)] {
		listens := slices.ContainsFunc(listening, func(l listener) bool { return l.at.Port() == port && !l.at.Addr().IsLoopback() })
		v, rule := c.firewall.Judge(port, floating)
		if v == firewall.Unsure {
			if v, _ = c.firewall.JudgeUntrusted(port, floating); v == firewall.Drops {
				c.Setup.Restricted, v = append(c.Setup.Restricted, port), firewall.Unsure
			}
		}
		switch v {
		case firewall.Unsure:
			if !c.Setup.Active {
				c.unknown(finding.NotCheckable, "its firewall may or may not admit the clients to TCP port %d", port)
			}
		case firewall.Drops:
			c.Setup.Blocked[port] = c.say("%.160s", rule)
		case firewall.Accepts:
			if listens {
				c.Setup.Open = append(c.Setup.Open, port)
			}
		}
	}
}

var versionNumber = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?:Ver |v=|\(PostgreSQL\) )(\d+)\.(\d+)`) })

// describeVersion asks the database servers only. What an older version of another lacks, its test finds.
func (c *check) describeVersion(ctx context.Context, s *service, family string) {
	program, numbers := "", 1
	switch {
	case family == "redis":
		program = s.program
	case family == "pgsql":
		program = c.param("pgctl", filepath.Join(c.param("bindir", "/usr/bin"), "pg_ctl"))
	case family == "mysql" && (!filepath.IsAbs(c.param("binary", "")) || below(c.param("binary", ""), "/usr/bin") || below(c.param("binary", ""), "/usr/sbin")):
		program, numbers = "mysqld", 2
	}
	if _, err := findProgram(program); err != nil || c.shared(program) {
		return
	}
	args := []string{program, "--version"}
	if family == "mysql" {
		args = []string{program, "--no-defaults", "--version"}
	}
	output, _ := c.command(ctx, nil, args...)
	if m := versionNumber().FindStringSubmatch(output); m != nil {
		for _, text := range m[1 : 1+numbers] {
			n, _ := strconv.Atoi(text)
			c.Setup.Version = append(c.Setup.Version, n)
		}
	}
}
