package lvsimport

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
)

// routeOptions are the words of a route that take a value, and the parameters of the agent Route that they become.
var routeOptions = map[string]string{
	"to": "destination", "via": "gateway", "gw": "gateway", "dev": "device", "src": "source", "table": "table", "scope": "scope",
	"metric": "metric", "priority": "metric", "preference": "metric", "protocol": "protocol", "proto": "protocol", "tos": "tos", "dsfield": "tos",
	"mtu": "mtu", "advmss": "advmss", "hoplimit": "hoplimit", "window": "window", "initcwnd": "initcwnd", "initrwnd": "initrwnd",
}

// routeFlags are the words that stand alone.
var routeFlags = map[string][]string{
	"onlink": {"onlink", "true"}, "inet": {"family", "ip4"}, "inet6": {"family", "ip6"}, "default6": {"destination", "::/0"}, "default": {"destination", "default"},
	"unicast": {"type", "unicast"}, "blackhole": {"type", "blackhole"}, "unreachable": {"type", "unreachable"}, "prohibit": {"type", "prohibit"}, "throw": {"type", "throw"},
}

// route takes a route whole or not at all: a part of one would be another route.
func route(s *statement, g *Group) {
	words := append([]string{s.keyword}, s.rest()...)
	tracked := !slices.Contains(words, "no_track")
	if !tracked {
		s.remark(Changed, "no_track is left out: the cluster monitors every route, and restores it")
		words = slices.DeleteFunc(words, func(w string) bool { return w == "no_track" })
	}
	params, err := routeParams(words)
	if err != nil {
		s.refuse("%v", err)
		return
	}
	g.Routes = append(g.Routes, params)
	s.remark(Changed, "a node that cannot add the route leaves the later ones out, and gets no further try before quorate resource retry")
	if tracked {
		trackDevice(s, g, params)
	}
}

// trackDevice keeps a group off the nodes where the interface of a route is down, as keepalived does.
func trackDevice(s *statement, g *Group, params []string) {
	for pair := range slices.Chunk(params, 2) {
		if pair[0] != "device" {
			continue
		}
		watched := slices.ContainsFunc(g.Addresses, func(a Address) bool { return a.NIC == pair[1] })
		if t := interfaceTrack(pair[1]); !watched && !slices.Contains(g.Tracks, t) {
			g.Tracks = append(g.Tracks, t)
		}
		return
	}
	if slices.Contains(params, "gateway") || slices.Contains(params, "nexthops") {
		s.remark(Changed, "its interface is not tracked; name it with dev or track_interface")
	}
}

func routeParams(words []string) (params []string, err error) {
	named := map[string]string{}
	var hops []string
	for other := ""; len(words) > 0; {
		pair, used := routeFlags[words[0]], 1
		_, notPrefix := prefix(words[0])
		switch name := routeOptions[words[0]]; {
		case words[0] == "nexthop":
			var hop string
			hop, words = nextHop(words[1:])
			hops = append(hops, hop)
			continue
		case words[0] == "or" && len(words) > 1 && other == "" && named["gateway"] != "":
			other, words = words[1], words[2:]
			hops = append(hops, "via "+named["gateway"], "via "+other)
			continue
		case name != "" && len(words) > 1:
			pair, used = []string{name, words[1]}, 2
		case notPrefix == nil:
			pair = []string{"destination", words[0]}
		}
		if pair == nil || named[pair[0]] != "" {
			return nil, fmt.Errorf("the agent Route has no equivalent of %q", words[0])
		}
		named[pair[0]], params, words = pair[1], append(params, pair...), words[used:]
	}
	if len(hops) > 0 {
		params = withHops(params, hops, named["device"])
	}
	return params, checkRoute(params)
}

// nextHop reads the options of one nexthop, which the agent writes in the same way.
func nextHop(words []string) (hop string, rest []string) {
	n := 0
	for n < len(words) {
		if words[n] == "onlink" {
			n++
		} else if slices.Contains([]string{"via", "dev", "weight"}, words[n]) && n+1 < len(words) {
			n += 2
		} else {
			break
		}
	}
	return strings.Join(words[:n], " "), words[n:]
}

// withHops replaces gateway and device by several next hops; those without a device get the route's.
func withHops(params, hops []string, device string) (out []string) {
	for pair := range slices.Chunk(params, 2) {
		if pair[0] != "gateway" && pair[0] != "device" {
			out = append(out, pair...)
		}
	}
	for i, hop := range hops {
		if device != "" && !slices.Contains(strings.Fields(hop), "dev") {
			hops[i] += " dev " + device
		}
	}
	return append(out, "nexthops", strings.Join(hops, ", "))
}

// checkRoute refuses a route that cannot start, for it would take its group from node to node.
func checkRoute(params []string) error {
	named := map[string]string{}
	for pair := range slices.Chunk(params, 2) {
		named[pair[0]] = pair[1]
	}
	leads := named["gateway"]+named["device"]+named["nexthops"] != ""
	switch p, err := prefix(named["destination"]); {
	case named["destination"] == "":
		return errors.New("the route has no destination")
	case err == nil && p != p.Masked():
		return fmt.Errorf("%s has bits outside its netmask, which the kernel refuses; write %s", p, p.Masked())
	case leads != (named["type"] == "" || named["type"] == "unicast"):
		return errors.New("a route has a gateway or device, unless it is of a type such as blackhole")
	}
	agent, _ := agents.Lookup("ocf", "quorate", "Route")
	return agents.CheckParams(agent, named)
}
