package readiness

import (
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
)

// maxBackends bounds the local backends that are compared for one resource.
const maxBackends = 20

var (
	// backendDirectives are those of nginx, HAProxy and Apache that name a server to pass requests to.
	backendDirectives = strings.Fields("proxy_pass fastcgi_pass uwsgi_pass scgi_pass grpc_pass memcached_pass server proxypass proxypassmatch balancermember sethandler")
	socketBackend     = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:[a-z]+:(?://)?)?unix[:@](/[^:|$%]+)(?:[:|]|$)`) })
	loopbackBackend   = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:proxy:)?(?:[a-z0-9]+://|ipv[46]@)?(localhost|127\.[\d.]+|\[::1\]):(\d+)(?:/|\$|$)`)
	})
	// startsOthers matches a line with which a unit brings up a service or socket.
	startsOthers = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?m)^\s*(Wants|Requires|BindsTo|Upholds)\s*=.*\.(service|socket)\b`)
	})
)

// backend is a Unix socket or a loopback port to which a proxy passes requests.
type backend struct {
	socket string
	at     netip.AddrPort
}

func (b backend) String() string {
	if b.socket != "" {
		return b.socket
	}
	return b.at.String()
}

func parseBackend(word string) (backend, bool) {
	if m := socketBackend().FindStringSubmatch(word); m != nil {
		return backend{socket: filepath.Clean(m[1])}, true
	}
	if m := loopbackBackend().FindStringSubmatch(word); m != nil {
		at, err := netip.ParseAddrPort(strings.Replace(m[1], "localhost", "127.0.0.1", 1) + ":" + m[2])
		return backend{at: at}, err == nil
	}
	return backend{}, false
}

// localBackends returns those of a configuration, without what the proxy serves itself.
func localBackends(t *tree, family string) (out []backend) {
	var own []string
	for _, st := range t.statements {
		switch name, values := st.words[0], st.words[1:]; {
		case name == "listen", name == "bind", name == "stats":
			own = append(own, strings.Split(strings.Join(values, ","), ",")...)
		case slices.Contains(backendDirectives, name) && !slices.Contains(values, "down") && !slices.Contains(values, "disabled"):
			for i, word := range values {
				if family == "haproxy" && i == 1 && filepath.IsAbs(word) {
					word = "unix@" + word
				}
				if b, ok := parseBackend(word); ok && len(out) < maxBackends && !slices.Contains(out, b) {
					out = append(out, b)
				}
			}
		}
	}
	return slices.DeleteFunc(out, func(b backend) bool {
		return slices.ContainsFunc(own, func(word string) bool {
			if b.socket != "" {
				return strings.HasSuffix(word, b.socket)
			}
			port := word[strings.LastIndexByte(word, ':')+1:]
			at, ok := parseListen(port)
			// A range of ports or a variable may be any, and nginx has a default.
			return ok && at.Port() == b.at.Port() || b.at.Port() == 80 || strings.Contains(port, "$") || port != word && strings.Contains(port, "-") && !strings.Contains(port, "/")
		})
	})
}

// listeningSockets reads the kernel's table, because a connection would reach the application.
func listeningSockets() (paths []string, err error) {
	const acceptsConnections = "00010000"
	table, err := os.ReadFile("/proc/net/unix")
	for line := range strings.Lines(string(table)) {
		if f := strings.Fields(line); len(f) == 8 && f[3] == acceptsConnections && filepath.IsAbs(f[7]) {
			paths = append(paths, f[7])
		}
	}
	return paths, err
}

// describeBackends notes for each local backend of a proxy whether something listens there.
// As with a path, silence counts only if the node that runs the resource has a listener.
func (c *check) describeBackends(t *tree, family string) {
	if !isProxy(family) || t.partial {
		return
	}
	backends := localBackends(t, family)
	if len(backends) == 0 {
		return
	}
	sockets, err := listeningSockets()
	ports, mayAppear := listeners(), c.backendMayAppear()
	for _, b := range backends {
		switch key := c.keyed("backend " + b.String()); {
		case b.socket != "" && (err != nil || c.shared(b.socket)):
		case b.socket != "" && slices.ContainsFunc(sockets, func(path string) bool {
			return filepath.Base(path) == filepath.Base(resolve(b.socket)) && resolve(path) == resolve(b.socket)
		}), b.socket == "" && slices.ContainsFunc(ports, func(l listener) bool {
			return l.at.Port() == b.at.Port() && (l.at.Addr().IsLoopback() || l.at.Addr().IsUnspecified())
		}):
			c.Setup.Usable = append(c.Setup.Usable, key)
		case !mayAppear:
			c.Setup.Unusable[key] = finding.Obstacle{Cause: finding.BackendMissing, Text: c.say("nothing listens on %s, to which it passes requests", b)}
		}
	}
}

// backendMayAppear reports whether a move of the proxy to this node may bring a server with it.
func (c *check) backendMayAppear() bool {
	others := c.companions()
	for _, r := range append(others, c.resource) {
		for name := range r.op.Params {
			if strings.HasPrefix(name, "CRM_meta_notify.") {
				return true
			}
		}
	}
	// A clone needs no constraint to be on every node.
	if slices.ContainsFunc(c.resources, func(o *resource) bool {
		return o != c.resource && o.mayListen() && !o.provides && (slices.Contains(others, o) || o.op.Params["CRM_meta_clone_max"] != "" && o.candidate && !o.role.runs)
	}) {
		return true
	}
	if c.real.Class != "systemd" && c.real.Class != "lsb" {
		return false
	}
	name := strings.TrimSuffix(c.op.Type, ".service") + ".service"
	u, _ := readUnit(name)
	// The units of packages run the server itself beforehand, for its test.
	command := u.command()
	another := func(line string) bool { return len(command) == 0 || !strings.HasPrefix(line, command[0]+" ") }
	return slices.ContainsFunc(slices.Concat(u["ExecStartPre"], u["ExecStartPost"]), another) ||
		slices.ContainsFunc(u[unitFiles], func(file string) bool { return startsOthers().MatchString(readText(file)) }) ||
		slices.ContainsFunc(unitDirs, func(dir string) bool {
			return exists(filepath.Join(dir, name+".wants")) || exists(filepath.Join(dir, name+".requires"))
		})
}
