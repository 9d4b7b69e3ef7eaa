package crmresource

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Cleanup is crm_resource --cleanup as a part of another command; "" chooses all.
func Cleanup(ctx context.Context, t *compat.Tool, resource, node, operation, interval string) error {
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
		return compat.Plain(exitcode.Disconnect)
	}
	operation, err := c.chosenOperation()
	if err != nil {
		return err
	}
	var asked []record
	failed := c.failed(operation)
	for _, x := range chosen {
		switch {
		case !refresh && !failed[x.key()]:
		case !c.live:
			c.t.Infof("Dry run: skipping clean-up of %s on %s due to CIB_file\n", executed(x.rsc), x.node.Name())
		default:
			asked = append(asked, x)
		}
	}
	if c.partial && len(asked) == 0 {
		c.t.Say("This account sees no failure, but may read only a part of the status; nothing was cleaned up")
		return nil
	}
	if err := c.forget(ctx, asked, operation); err != nil {
		return err
	}
	if c.live && c.id != "" {
		for _, x := range chosen {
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
	return c.awaitReplies(ctx, replies, asked, forgotten)
}

// forget asks the nodes to forget records, until the first refusal. Requests are few: each
// sets the policy engine to work, beside which this process gets little time for the next.
func (c *call) forget(ctx context.Context, records []record, operation string) error {
	byNode := map[string][]string{}
	for _, x := range records {
		byNode[x.node.Name()] = append(byNode[x.node.Name()], executed(x.rsc))
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		for names := range slices.Chunk(byNode[node], client.MaxResources) {
			if _, err := c.request(ctx, &client.Request{Verb: client.VerbCleanup, Resource: names[0], Others: names[1:], Node: node, Action: operation}); err != nil {
				return err
			}
		}
	}
	return nil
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
			key := record{r, n}.key()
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

// chosenOperation is the one whose failures are meant, as "monitor" or "monitor_10000";
// "" is all.
func (c *call) chosenOperation() (string, error) {
	switch {
	case c.command == "refresh":
		return "", nil
	case c.operation == "" || c.interval == "":
		return c.operation, nil
	}
	every, err := cib.ParseInterval(c.interval)
	if err != nil {
		return "", compat.Usage("Error parsing option -I: %q is no time", c.interval)
	}
	return fmt.Sprintf("%s_%d", c.operation, every.Milliseconds()), nil
}

// failed returns which primitives have a failure of it on record on which nodes.
func (c *call) failed(operation string) map[[2]string]bool {
	out := map[[2]string]bool{}
	note := func(name string, n pengine.Node, op string) {
		if operation == "" || strings.HasPrefix(op+"_", operation+"_") {
			out[[2]string{name, n.Name()}] = true
		}
	}
	for _, n := range c.status.Nodes() {
		for attribute, count := range n.Attrs() {
			if rest, ok := strings.CutPrefix(attribute, "fail-count-"); ok && count != "0" {
				name, op, _ := strings.Cut(rest, "#")
				note(name, n, op)
			}
		}
	}
	for _, f := range c.status.Failures() {
		if f.Resource.OK() {
			note(executed(f.Resource), f.Node, f.Op.Get("operation")+"_"+f.Op.Get("interval"))
		}
	}
	return out
}
