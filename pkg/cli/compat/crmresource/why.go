package crmresource

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// why tells why resources do not run.
func (c *call) why(context.Context) error {
	reason := cib.New("reason")
	c.t.List("Resource Reasons")
	switch {
	case c.id != "" && c.node != "":
		on := false
		for _, n := range c.rsc.Running() {
			on = on || n.Name() == c.node
		}
		word := "not running"
		if on {
			word = "running"
			reason = reason.WithAttr("running_on", c.node)
		}
		c.t.Item("reason", "Resource %s is %s on host %s", c.rsc.ID(), word, c.node)
		reason.Children = append(reason.Children, c.check(c.rsc))
	case c.id != "":
		on := len(c.rsc.Running()) > 0
		reason = reason.WithAttr("running", strconv.FormatBool(on))
		word := "not running"
		if on {
			word = "running"
		}
		c.t.Item("reason", "Resource %s is %s", c.rsc.ID(), word)
		reason.Children = append(reason.Children, c.check(c.rsc))
	case c.node != "":
		list := cib.New("resources")
		for _, r := range c.at.Running() {
			c.t.Item("reason", "Resource %s is running on host %s", r.ID(), c.node)
			list = list.WithChild(cib.New("resource", "id", r.ID(), "running", "true", "host", c.node).WithChild(c.check(r)))
		}
		reason = reason.WithChild(list)
	default:
		list := cib.New("resources")
		for _, r := range c.status.Top() {
			on := len(r.Running()) > 0
			word := "not running"
			if on {
				word = "running"
			}
			c.t.Item("reason", "Resource %s is %s", r.ID(), word)
			list = list.WithChild(cib.New("resource", "id", r.ID(), "running", strconv.FormatBool(on)).WithChild(c.check(r)))
		}
		reason = reason.WithChild(list)
	}
	c.t.Add(reason)
	return nil
}

// check tells what in the configuration keeps a resource from running or from
// being promoted.
func (c *call) check(r pengine.Resource) *cib.Element {
	top := r.Outermost()
	e := cib.New("check", "id", top.ID())
	found := func(name, value, format string, a ...any) {
		if c.t.Fancy {
			if len(e.Attrs) == 1 {
				c.t.Item("", "Resource Checks:")
			}
			c.t.Printf("  ")
		}
		c.t.Item("check", format, a...)
		e = e.WithAttr(name, value)
	}
	switch target := strings.ToLower(r.Meta()["target-role"]); {
	case target == "stopped":
		found("remain_stopped", "true", "Configuration specifies '%s' should remain stopped", top.ID())
	case (target == "slave" || target == "unpromoted") && top.Promotable():
		found("promotable", "false", "Configuration specifies '%s' should not be promoted", top.ID())
	}
	if managed, err := cib.ParseBool(r.Meta()["is-managed"]); err == nil && !managed {
		found("unmanaged", "true", "Configuration prevents cluster from stopping or starting unmanaged '%s'", top.ID())
	}
	if at := r.LockedTo(); at.OK() {
		found("locked-to", at.Name(), "'%s' is locked to node %s due to shutdown", top.ID(), at.Name())
	}
	if c.unhealthy() {
		found("unhealthy", "true", "'%s' cannot run on unhealthy nodes due to node-health-strategy='%s'", top.ID(), c.status.Option(healthStrategy))
	}
	return e
}

// unhealthy tells whether the node of -N is, or else all nodes are, by a strategy
// that bans; the others give scores, which quorate why tells of.
func (c *call) unhealthy() bool {
	if s := c.status.Option(healthStrategy); s != "migrate-on-red" && s != "only-green" {
		return false
	}
	if c.at.OK() {
		return c.at.Unhealthy()
	}
	nodes := c.status.Nodes()
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(n pengine.Node) bool { return !n.Unhealthy() })
}
