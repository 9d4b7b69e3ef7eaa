package resource

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/tool"
	"github.com/quorate/quorate/pkg/client"
)

// Cleanup is crm_resource --cleanup as a part of another command; "" chooses all.
func Cleanup(ctx context.Context, t *tool.Tool, resource, node, operation, interval string) error {
	t.Name = "crm_resource"
	c := &call{t: t, env: t.Env, command: "cleanup", id: resource, node: node, operation: operation, interval: interval}
	return c.run(ctx)
}

// cleanup forgets the failures (--cleanup) or the whole history (--refresh) of
// resources.
func (c *call) cleanup(ctx context.Context) error {
	refresh, where := c.command == "refresh", cmp.Or(c.node, "all nodes")
	if c.id == "" && refresh && !c.live {
		c.t.Infof("Dry run: skipping clean-up of %s due to CIB_file\n", where)
		return nil
	}
	chosen := c.chosen()
	if c.live && c.at.OK() && !c.at.Online() && !(refresh && c.rsc.OK() && len(chosen) > 0) {
		c.t.Say("Node %s is not online", c.node)
		return tool.Plain(cli.ExitDisconnect)
	}
	var asked []record
	for _, x := range chosen {
		switch {
		case !refresh && !c.failed(x.rsc, x.node):
		case !c.live:
			c.t.Infof("Dry run: skipping clean-up of %s on %s due to CIB_file\n", executed(x.rsc), x.node.Name())
		default:
			if err := c.request(ctx, &client.Request{Verb: client.VerbCleanup, Resource: executed(x.rsc), Node: x.node.Name()}); err != nil {
				return err
			}
			asked = append(asked, x)
		}
		if c.live && c.id != "" {
			c.t.Infof("Cleaned up %s on %s\n", x.rsc.ID(), x.node.Name())
		}
	}
	replies := len(asked)
	switch {
	case !c.live:
	case c.id != "" && !c.t.Quiet:
		c.t.Add(c.check(c.rsc))
	case c.id == "" && refresh:
		replies = 1
	case c.id == "":
		c.t.Infof("Cleaned up all resources on %s\n", where)
	}
	return c.awaitReplies(ctx, replies, asked, record.forgotten)
}

// chosen returns the records that the options mean. A node has one for all instances of
// an anonymous clone, named after the one that runs there; of a node that is down only
// locks are known, which are given up if it is named.
func (c *call) chosen() (out []record) {
	top := c.status.Top()
	switch {
	case c.rsc.OK() && c.force:
		top = []pengine.Resource{c.rsc}
	case c.rsc.OK():
		top = []pengine.Resource{c.rsc.Outermost()}
	}
	nodes, index := c.status.Nodes(), map[[2]string]int{}
	if c.at.OK() {
		nodes = []pengine.Node{c.at}
	}
	primitives(top, func(r pengine.Resource) {
		for _, n := range nodes {
			key := [2]string{executed(r), n.Name()}
			switch i, again := index[key]; {
			case !n.Online() && (!c.at.OK() || r.LockedTo() != n):
			case !again:
				index[key], out = len(out), append(out, record{r, n})
			case slices.Contains(r.Running(), n):
				out[i].rsc = r
			}
		}
	})
	return out
}

// failed tells whether a failure of a resource on a node is on record, of the
// operation and interval of the options if they are given.
func (c *call) failed(r pengine.Resource, n pengine.Node) bool {
	count, _ := r.FailCount(n, false)
	match := func(task, interval string) bool {
		if c.operation != "" && c.operation != task {
			return false
		}
		if c.interval == "" {
			return true
		}
		d, err := cib.ParseInterval(c.interval)
		return err == nil && fmt.Sprint(d.Milliseconds()) == interval
	}
	for name := range n.Attrs() {
		rest, ok := strings.CutPrefix(name, "fail-count-")
		rsc, op, found := strings.Cut(rest, "#")
		if i := strings.LastIndexByte(op, '_'); count > 0 && ok && found && i > 0 && (rsc == r.HistoryID() || rsc == r.XMLID()) && match(op[:i], op[i+1:]) {
			return true
		}
	}
	return slices.ContainsFunc(c.status.Failures(), func(f pengine.Failure) bool {
		return f.Node == n && f.Resource.OK() && executed(f.Resource) == executed(r) && match(f.Op.Get("operation"), f.Op.Get("interval"))
	})
}
