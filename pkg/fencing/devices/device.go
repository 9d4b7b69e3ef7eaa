package devices

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/fencing"
)

// Reach tells whether a device can fence a node.
type Reach string

// The answers; Unknown means that only the device itself could say.
const (
	No      Reach = "no"
	Yes     Reach = "yes"
	Unknown Reach = "unknown"
)

// The values of pcmk_host_check.
const (
	staticList  = "static-list"
	dynamicList = "dynamic-list"
	status      = "status"
	none        = "none"
)

// Device is a configured fence device.
type Device struct {
	ID, Agent string
	// Params are the parameters of the resource, pcmk_* included.
	Params map[string]string
	// Disabled tells that target-role keeps every node from using it.
	Disabled bool
	// Unfences tells that a node must be let in again by it (provides=unfencing).
	Unfences bool
	// On are the nodes on which it is active, Banned those that may not use it.
	On, Banned []string
	// Check is pcmk_host_check, or what follows from the other parameters: ""
	// where that depends on what the agent can do.
	Check string
	// Limit is how many actions it performs at the same time, -1 for any number.
	Limit int

	hosts         []string
	ports, delays []pair
	base, most    time.Duration
	actions       map[string]Action
}

// Action is how a device is asked for something.
type Action struct {
	// Command is the action that the agent is given.
	Command string `json:"command"`
	// Timeout is for all tries together.
	Timeout time.Duration `json:"timeout_ns"`
	// Tries is how often it is attempted at most.
	Tries int `json:"tries"`
}

// device reads a resource; timeout is the cluster's stonith-timeout.
func device(r pengine.Resource, timeout time.Duration, wrong func(string, ...any)) *Device {
	p := r.Params(pengine.Node{})
	d := &Device{ID: r.XMLID(), Agent: r.Type(), Params: p, Disabled: r.Disabled(), Unfences: r.Meta()["provides"] == "unfencing", actions: map[string]Action{}}
	bad := func(name, format string, a ...any) {
		wrong("the %s of the fence device %s %s", name, d.ID, fmt.Sprintf(format, a...))
	}
	span := func(name string, unset time.Duration) time.Duration {
		v, ok := p[name]
		if !ok {
			return unset
		}
		t, err := cib.ParseInterval(v)
		if err != nil {
			bad(name, "cannot be read: %v", err)
			return unset
		}
		return t
	}
	number := func(name string, unset, least int) int {
		v, ok := p[name]
		if !ok {
			return unset
		}
		n, err := strconv.Atoi(v)
		if err != nil || n < least || n == 0 {
			bad(name, "is %q, which is no such number: it counts as %d", v, unset)
			return unset
		}
		return n
	}
	table := func(name string) []pair {
		list, unread := pairs(p[name])
		for _, s := range unread {
			bad(name, "cannot be read at %q: write NODE:VALUE;NODE:VALUE", s)
		}
		return list
	}

	for _, n := range r.Running() {
		d.On = append(d.On, n.Name())
	}
	for _, l := range r.Locations() {
		if l.Score <= -pengine.Infinity {
			d.Banned = append(d.Banned, l.Node.Name())
		}
	}
	d.hosts = strings.FieldsFunc(p["pcmk_host_list"], separates)
	d.ports = table("pcmk_host_map")
	known := p["pcmk_host_list"] != "" || p["pcmk_host_map"] != ""
	switch d.Check = p["pcmk_host_check"]; d.Check {
	case "":
		if known {
			d.Check = staticList
		}
	case staticList:
		if !known {
			bad("pcmk_host_check", "is static-list, but neither pcmk_host_list nor pcmk_host_map is set: it can fence no node")
		}
	case dynamicList, status, none:
	default:
		bad("pcmk_host_check", "is %q; write static-list, dynamic-list, status or none", d.Check)
	}

	if p["action"] != "" {
		bad("action", "is not passed to the agent: remove it, and set pcmk_reboot_action=off if fenced nodes are to stay off")
	}
	for _, name := range []string{"plug", "port"} {
		if p[name] != "" && strings.HasPrefix(d.Agent, "fence_") && d.Argument() == "" && fencing.SoleHost(p) == "" {
			bad(name, "selects an outlet only if pcmk_host_list names exactly one node: set that, or write pcmk_host_map=NODE:%s", p[name])
		}
	}

	d.most = span("pcmk_delay_max", 0)
	if strings.ContainsAny(p["pcmk_delay_base"], ":=") {
		d.delays = table("pcmk_delay_base")
		d.delays = slices.DeleteFunc(d.delays, func(x pair) bool {
			_, err := cib.ParseInterval(x.value)
			if err != nil {
				bad("pcmk_delay_base", "cannot be read for %s: %v", x.node, err)
			}
			return err != nil
		})
	} else if d.base = span("pcmk_delay_base", 0); d.most > 0 && d.base > d.most {
		bad("pcmk_delay_base", "is longer than its pcmk_delay_max: it counts as %s", d.most)
	}
	d.Limit = number("pcmk_action_limit", 1, -1)
	for _, a := range []string{"reboot", "off", "on", "list", "monitor", "status"} {
		x := Action{Command: fencing.Command(a, p), Timeout: span("pcmk_"+a+"_timeout", timeout), Tries: number("pcmk_"+a+"_retries", 2, 1)}
		if own := p["pcmk_"+a+"_action"]; own != "" && own != x.Command {
			bad("pcmk_"+a+"_action", "is ignored: %q cannot stand for %s", own, a)
		}
		d.actions[a] = x
	}
	return d
}

// Action is how the device is asked for reboot, off, on, list, monitor or status.
// An agent that cannot reboot is asked for off instead.
func (d *Device) Action(name string) Action { return d.actions[name] }

// Reach tells whether the device can fence a node, and under what name (its port
// or plug) it knows it.
func (d *Device) Reach(node string) (Reach, string) {
	port, mapped := find(d.ports, node)
	if !mapped {
		port = node
	}
	switch {
	case d.Disabled:
		return No, port
	case d.Check == none:
		return Yes, port
	case d.Check != staticList:
		return Unknown, port
	case mapped || slices.ContainsFunc(d.hosts, func(h string) bool { return strings.EqualFold(h, node) }):
		return Yes, port
	}
	return No, port
}

// Argument is the parameter that tells the agent the name of the node: "" stands for
// plug, or port where the agent has no plug, and none for no parameter.
func (d *Device) Argument() string { return d.Params["pcmk_host_argument"] }

// Delay is how long the device waits at least and at most before it fences a node;
// what lies between is random.
func (d *Device) Delay(node string) (least, most time.Duration) {
	least = d.base
	if v, ok := find(d.delays, node); ok {
		least, _ = cib.ParseInterval(v) // it was read before
	}
	if d.most == 0 {
		return least, least
	}
	return min(least, d.most), d.most
}
