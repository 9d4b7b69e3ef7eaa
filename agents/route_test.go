package agents

import (
	"bytes"
	"context"
	"strings"
	"testing"
)

// resource is one of several that share a run directory.
type resource struct {
	t              *testing.T
	typ, name, dir string
	params         map[string]string
}

// newResource takes parameters as NAME=VALUE with semicolons between.
func newResource(t *testing.T, typ, name, dir, params string) resource {
	r := resource{t, typ, name, dir, map[string]string{}}
	for p := range strings.SplitSeq(params, ";") {
		name, value, _ := strings.Cut(p, "=")
		r.params[name] = value
	}
	return r
}

func (r resource) do(steps ...step) {
	r.t.Helper()
	a, _ := Lookup("ocf", "quorate", r.typ)
	for _, s := range steps {
		var said bytes.Buffer
		if rc := a.Run(context.Background(), s.action, Env{Instance: r.name, RunDir: r.dir, Params: r.params, Stderr: &said}); rc != s.rc {
			r.t.Fatalf("%s of %s %v returned %d, want %d: %s\n%s", s.action, r.name, r.params, rc, s.rc, &said, allRoutes(r.t))
		}
	}
}

// allRoutes leaves out what the kernel adds by itself, some of it late.
func allRoutes(t *testing.T) (out string) {
	for line := range strings.Lines(ipCommand(t, "route show table all")) {
		if !strings.Contains(line, "table local") && !strings.HasPrefix(line, "fe80::/64") {
			out += strings.Join(strings.Fields(strings.ReplaceAll(line, "linkdown", "")), " ") + "\n"
		}
	}
	return out
}

func routedPair(t *testing.T) {
	pair(t, "qagent-a", "qagent-b", "192.168.10.1/24")
	ipCommand(t, "addr add fd00:a::1/64 dev qagent-a nodad")
	ipCommand(t, "route add default via 192.168.10.254")
	ipCommand(t, "route add default via fd00:a::fe")
}

func wantWay(t *testing.T, to, way string) {
	t.Helper()
	if got := ipCommand(t, "route get "+to); !strings.Contains(got, way) {
		t.Errorf("want %q: %s%s", way, got, allRoutes(t))
	}
}

func wantRoutes(t *testing.T, want string) {
	t.Helper()
	if got := allRoutes(t); got != want {
		t.Fatalf("routes:\n%swant:\n%s", got, want)
	}
}

func TestRouteOptions(t *testing.T) {
	routedPair(t)
	before := allRoutes(t)
	for params, want := range map[string]string{
		"destination=default;gateway=192.168.10.9;metric=20":                                   "default via 192.168.10.9 dev qagent-a proto 113 metric 20",
		"destination=10.1.0.0/16;type=blackhole;table=7":                                       "blackhole 10.1.0.0/16 table 7 proto 113",
		"destination=fd01::/48;type=unreachable;metric=5":                                      "unreachable fd01::/48 dev lo proto 113 metric 5",
		"destination=10.1.0.0/16;gateway=10.9.9.9;device=qagent-a;onlink=yes;protocol=static":  "via 10.9.9.9 dev qagent-a proto static onlink",
		"destination=10.1.0.0/16;device=qagent-a;scope=global;mtu=1300;advmss=1200;hoplimit=9": "dev qagent-a proto 113 mtu 1300 advmss 1200 hoplimit 9",
		"destination=10.1.0.0/16;device=qagent-a;tos=0x04;window=9000;initcwnd=20;initrwnd=30": "tos 0x04 dev qagent-a proto 113 scope link window 9000 initcwnd 20 initrwnd 30",
		"destination=10.1.0.0/16;nexthops=via 192.168.10.8 weight 2, via 192.168.10.9":         "nexthop via 192.168.10.8 dev qagent-a weight 2\nnexthop via 192.168.10.9",
		"destination=default;nexthops=via fd00:a::8 weight 2, via fd00:a::9 dev qagent-a":      "metric 1023 pref medium\nnexthop via fd00:a::8 dev qagent-a weight 2",
	} {
		r := newResource(t, "Route", "r", t.TempDir(), params)
		r.do(wholeLife[:7]...)
		if got := allRoutes(t); !strings.Contains(got, want) {
			t.Errorf("%s: want %q in\n%s", params, want, got)
		}
		r.do(wholeLife[7:]...)
		wantRoutes(t, before)
	}
	for _, params := range []string{"type=nat", "type=blackhole;device=lo", "device=lo;onlink=1", "device=lo;scope=far", "device=lo;hoplimit=256", "nexthops=via", "nexthops=dev lo weight 0", "device=lo;nexthops=dev lo"} {
		newResource(t, "Route", "r", t.TempDir(), "destination=default;"+params).do(step{"start", 6})
	}
}

func TestRouteLeavesTheNodesOwn(t *testing.T) {
	routedPair(t)
	before := allRoutes(t)
	for gateway, to := range map[string]string{"192.168.10.9": "10.1.1.1", "192.168.10.254": "10.1.1.1", "fd00:a::9": "fd01::1", "fd00:a::fe": "fd01::1"} {
		r := newResource(t, "Route", "r", t.TempDir(), "destination=default;gateway="+gateway)
		r.do(wholeLife[:7]...)
		wantWay(t, to, "via "+gateway+" ")
		r.do(wholeLife[7:]...)
		wantRoutes(t, before)
	}
}

func TestSharedRouteStays(t *testing.T) {
	routedPair(t)
	before := allRoutes(t)
	for _, c := range []struct{ to, gateway, more string }{
		{"10.1.1.1", "192.168.10.9", "device=qagent-a"}, {"10.1.1.1", "192.168.10.9", "source=192.168.10.1"},
		{"fd01::1", "fd00:a::9", "device=qagent-a"}, {"fd01::1", "fd00:a::9", "mtu=1400"},
	} {
		dir, params := t.TempDir(), "destination=default;gateway="+c.gateway
		one, two := newResource(t, "Route", "one", dir, params), newResource(t, "Route", "two", dir, params+";"+c.more)
		one.do(step{"start", 0})
		two.do(step{"monitor", 7}, step{"stop", 0}, step{"start", 0})
		one.do(step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
		wantWay(t, c.to, "via "+c.gateway+" ")
		two.do(step{"monitor", 0}, step{"stop", 0})
		wantRoutes(t, before)
	}
}

func TestRouteReloadRemovesTheFormer(t *testing.T) {
	routedPair(t)
	before := allRoutes(t)
	r := newResource(t, "Route", "r", t.TempDir(), "destination=default;gateway=192.168.10.9;table=7")
	r.do(step{"start", 0})
	r.params["gateway"], r.params["table"] = "192.168.10.8", ""
	r.do(step{"reload", 0}, step{"reload", 0})
	wantWay(t, "10.1.1.1", "via 192.168.10.8 ")
	r.do(step{"stop", 0})
	wantRoutes(t, before)
}

func FuzzNextHops(f *testing.F) {
	f.Add("via 192.0.2.1 dev eth0 weight 2 onlink, dev eth1")
	f.Fuzz(func(t *testing.T, text string) {
		if hops, err := parseNextHops(text); err == nil && len(hops) != strings.Count(text, ",")+1 {
			t.Errorf("%q gave %v", text, hops)
		}
	})
}

// However the address goes, the node's own routes are as they were.
func TestIPsrcaddrLeavesTheNodesOwn(t *testing.T) {
	routedPair(t)
	before := allRoutes(t)
	for address, to := range map[string]string{"192.168.10.51/24": "10.1.1.1", "fd00:a::51/64 nodad preferred_lft 0": "fd01::1"} {
		ip, _, _ := strings.Cut(address, "/")
		r := newResource(t, "IPsrcaddr", "r", t.TempDir(), "ipaddress="+ip)
		ipCommand(t, "addr add dev qagent-a "+address)
		r.do(wholeLife...)
		wantRoutes(t, before)
		r.do(step{"start", 0})
		wantWay(t, to, "src "+ip+" ")
		ipCommand(t, "addr del dev qagent-a "+strings.Fields(address)[0])
		wantWay(t, to, " via ")
		r.do(step{"monitor", 7}, step{"stop", 0})
		wantRoutes(t, before)
	}
}

func TestIPsrcaddrConvertsTheRoutesOfDebiansAgent(t *testing.T) {
	routedPair(t)
	r := newResource(t, "IPsrcaddr", "r", t.TempDir(), "ipaddress=192.168.10.51;destination=10.9.0.0/16")
	ipCommand(t, "addr add dev qagent-a 192.168.10.51/24")
	ipCommand(t, "route add 10.9.0.0/16 via 192.168.10.77 src 192.168.10.51")
	ipCommand(t, "route replace 192.168.10.0/24 dev qagent-a proto kernel src 192.168.10.51")
	r.do(step{"monitor", 0})
	converted := allRoutes(t)
	r.do(step{"monitor", 0})
	wantRoutes(t, converted)
	wantWay(t, "10.9.1.1", "src 192.168.10.51 ")
	ipCommand(t, "addr del dev qagent-a 192.168.10.51/24")
	wantWay(t, "10.9.1.1", "via 192.168.10.77 ")
	wantWay(t, "192.168.10.77", "192.168.10.77 dev qagent-a ")
}

func TestIPsrcaddrFollowsTheRoute(t *testing.T) {
	routedPair(t)
	ipCommand(t, "addr add dev qagent-a 192.168.10.51/24")
	r := newResource(t, "IPsrcaddr", "r", t.TempDir(), "ipaddress=192.168.10.51")
	r.do(step{"start", 0})
	ipCommand(t, "route del default proto boot")
	ipCommand(t, "route append default via 192.168.10.253")
	r.do(step{"monitor", 7}, step{"start", 0})
	wantWay(t, "10.1.1.1", "via 192.168.10.253 dev qagent-a src 192.168.10.51 ")
	r.do(step{"stop", 0})
	// This is what Debian's agent leaves.
	ipCommand(t, "route replace default via 192.168.10.253 src 192.168.10.51")
	r.do(step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
	wantWay(t, "10.1.1.1", "via 192.168.10.253 dev qagent-a src 192.168.10.1 ")
}

// A resource whose route was deleted does not take the node's own for it.
func TestRouteThatWasDeleted(t *testing.T) {
	routedPair(t)
	before := allRoutes(t)
	r := newResource(t, "Route", "r", t.TempDir(), "destination=default;gateway=192.168.10.254;CRM_meta_interval=10000")
	r.do(step{"start", 0})
	ipCommand(t, "route del default proto 113")
	r.do(step{"monitor", 7}, step{"monitor", 7}, step{"stop", 0})
	wantRoutes(t, before)
}
