package devices

import (
	"github.com/quorate/quorate/pkg/fencing"
)

// Orders returns what is to be done for an action on a node: steps that are tried one
// after the other until all orders of one have succeeded. To let a node in again (on)
// takes every device that must, or where none must, one that can.
func (c *Config) Orders(node, action string) (steps [][]fencing.Order) {
	if action == "on" {
		can, may := c.For(node)
		var all []fencing.Order
		for _, d := range append(can, may...) {
			o := c.Order(d, node, action)
			steps = append(steps, []fencing.Order{o})
			if d.Unfences {
				all = append(all, o)
			}
		}
		if len(all) > 0 {
			return [][]fencing.Order{all}
		}
		return steps
	}
	for _, s := range c.plan(node, action).Steps {
		var step, then []fencing.Order
		for _, u := range s.Uses {
			phase := action
			if action == "reboot" && len(s.Uses) > 1 {
				phase = "off"
				if d := c.Device(u.Device); !d.Unfences {
					on := c.Order(d, node, "on")
					on.EndsReboot = true
					then = append(then, on)
				}
			}
			step = append(step, c.Order(c.Device(u.Device), node, phase))
		}
		// Between two power supplies a delay would leave the winner of a pair with one of them off.
		for _, o := range step[1:] {
			step[0].Least, step[0].Most = max(step[0].Least, o.Least), max(step[0].Most, o.Most)
		}
		last := &step[len(step)-1]
		last.Final, last.Then = true, then
		steps = append(steps, step)
	}
	return steps
}

// Order is what one device is told for an action on a node.
func (c *Config) Order(d *Device, node, action string) fencing.Order {
	a := d.Action(action)
	o := fencing.Order{Target: node, Action: action, Device: d.ID, Agent: d.Agent, Params: d.Params, Argument: d.Argument(),
		Timeout: a.Timeout, Tries: a.Tries, On: d.On, Banned: d.Banned, Limit: d.Limit, Check: none, Unfences: d.Unfences}
	var reach Reach
	if reach, o.Port = d.Reach(node); reach == Unknown {
		o.Check = d.Check
	}
	if action != "on" {
		o.Least, o.Most = d.Delay(node)
	}
	return o
}
