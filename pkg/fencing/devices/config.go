package devices

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Config is what a configuration says about fencing.
type Config struct {
	// Enabled is stonith-enabled, Concurrent concurrent-fencing.
	Enabled, Concurrent bool
	// Action is what a lost node gets: reboot or off (stonith-action).
	Action string
	// Timeout is stonith-timeout.
	Timeout time.Duration
	// Watchdog is stonith-watchdog-timeout as written, "" where nodes do not reset
	// themselves.
	Watchdog string
	// Attempts is how often the fencing of a node may fail in a row before the cluster
	// waits for something else to happen (stonith-max-attempts).
	Attempts int
	// Devices are in the order of the configuration.
	Devices []*Device
	// Problems are sentences on what is wrong, whatever the node.
	Problems []string

	levels []*level
	nodes  map[string]pengine.Node
}

// Read reads the configuration in a CIB; res is what the policy engine made of the
// same CIB, so that templates, rules and defaults hold here as they do there.
func Read(root *cib.Element, res *pengine.Result) *Config {
	c := &Config{Action: "reboot", Timeout: time.Minute, Attempts: 10, nodes: map[string]pengine.Node{}}
	wrong := func(format string, a ...any) { c.Problems = append(c.Problems, fmt.Sprintf(format, a...)) }
	flag := func(name string, unset bool) bool {
		if v, err := cib.ParseBool(res.Option(name)); err == nil {
			return v
		}
		return unset
	}
	c.Enabled, c.Concurrent = flag("stonith-enabled", true), flag("concurrent-fencing", false)
	if a := res.Option("stonith-action"); a == "off" || a == "poweroff" {
		c.Action = "off"
	}
	if v := res.Option("stonith-timeout"); v != "" {
		if t, err := cib.ParseInterval(v); err == nil {
			c.Timeout = t
		} else {
			wrong("stonith-timeout cannot be read, %s is used: %v", c.Timeout, err)
		}
	}
	if v := res.Option("stonith-max-attempts"); v != "" {
		if n, err := strconv.Atoi(v); err == nil && n > 0 {
			c.Attempts = n
		} else {
			wrong("stonith-max-attempts is %q, not a number above 0: %d counts", v, c.Attempts)
		}
	}
	if v := res.Option("stonith-watchdog-timeout"); v != "" {
		t, err := cib.ParseInterval(v)
		has, _ := cib.ParseBool(res.Option("have-watchdog")) // unset is false
		switch {
		case err != nil && !strings.HasPrefix(v, "-"): // a negative one stands for twice that of the watchdog's daemon
			wrong("stonith-watchdog-timeout cannot be read: %v", err)
		case err == nil && t == 0:
		case has:
			c.Watchdog = v
		default:
			wrong("stonith-watchdog-timeout is %s, but the cluster has no watchdog (have-watchdog): no node resets itself", v)
		}
	}
	for _, n := range res.Nodes() {
		c.nodes[strings.ToLower(n.Name())] = n
	}
	c.find(res.Top(), wrong)
	c.readLevels(root, wrong)
	c.checkReservations(wrong)
	return c
}

// find adds the devices among resources and what they contain, copies once.
func (c *Config) find(list []pengine.Resource, wrong func(string, ...any)) {
	for _, r := range list {
		if r.Kind() == pengine.Primitive && r.Class() == "stonith" && !r.Orphan() && c.Device(r.XMLID()) == nil {
			d := device(r, c.Timeout, wrong)
			c.Devices = append(c.Devices, d)
			for _, p := range d.delays {
				if _, ok := c.nodes[strings.ToLower(p.node)]; !ok {
					wrong("the pcmk_delay_base of the fence device %s names %s, which is no node", d.ID, p.node)
				}
			}
		}
		c.find(r.Children(), wrong)
	}
}

// Device returns the device with an id, or nil.
func (c *Config) Device(id string) *Device {
	i := slices.IndexFunc(c.Devices, func(d *Device) bool { return d.ID == id })
	if i < 0 {
		return nil
	}
	return c.Devices[i]
}

// For returns the devices that can fence a node, and those that only themselves
// could say whether they can.
func (c *Config) For(node string) (can, may []*Device) {
	for _, d := range c.Devices {
		switch r, _ := d.Reach(node); r {
		case Yes:
			can = append(can, d)
		case Unknown:
			may = append(may, d)
		}
	}
	return can, may
}
