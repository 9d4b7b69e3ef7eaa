package crm

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/compat/crmmon"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/edit/fence"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// everyNode stands for all nodes in --history.
const everyNode = "*"

func (c *stonithCall) cluster() fence.Cluster { return fence.Cluster{RunDir: c.env.RunDir} }

// events are the fencing operations that the cluster remembers of a node, or of all.
func (c *stonithCall) events(ctx context.Context, node string) ([]fencing.Event, error) {
	if node == everyNode {
		node = ""
	}
	return c.cluster().History(ctx, node)
}

// history tells what was fenced: with -V everything, without the newest of each node
// that has ended.
func (c *stonithCall) history(ctx context.Context) error {
	if c.cleanup {
		node := c.arg
		if node == everyNode {
			node = ""
		}
		c.t.Printf("cleaning up fencing-history for node %s\n", c.arg)
		return c.cluster().Forget(ctx, node)
	}
	if c.broadcast {
		c.t.Printf("gather fencing-history from all nodes\n")
	}
	events, err := c.events(ctx, c.arg)
	if err != nil {
		return err
	}
	list := cib.New("list", "name", "fencing history")
	seen, count := map[string]bool{}, 0
	for _, e := range events {
		if c.t.Quiet && !c.t.Structured() { // for scripts: when it succeeded last, in seconds since 1970
			if e.Status == fencing.Success {
				c.t.Printf("%d\n", e.Completed)
				break
			}
			continue
		}
		if c.t.Verbose == 0 && (e.Status == fencing.Pending || seen[e.Target]) {
			continue
		}
		seen[e.Target] = true
		count++
		c.t.Printf("%s\n", line(e, c.t.Verbose > 0))
		list = list.WithChild(crmmon.FencingXML(e, when(e)))
	}
	c.t.Printf("%s\n", found(count, "event"))
	c.t.Add(list.WithAttr("count", fmt.Sprint(count)))
	return nil
}

// when is the end of an event as the tools write times, "" while it is pending.
func when(e fencing.Event) string {
	if e.Completed == 0 {
		return ""
	}
	return compat.Time(e.Time())
}

// line is an event as text.
func line(e fencing.Event, all bool) string {
	word, at := map[string]string{fencing.Pending: "pending", fencing.Failed: "failed", fencing.Success: "successful"}[e.Status], "completed"
	if !all {
		at = "last-" + word
	}
	s := fmt.Sprintf("%s of %s %s: ", e.Verb(), e.Target, word)
	if e.Delegate != "" {
		s += "delegate=" + e.Delegate + ", "
	}
	s += "client=" + e.Client + ", origin=" + e.Origin
	if t := when(e); t != "" {
		s += ", " + at + "='" + t + "'"
	}
	if e.Reason != "" {
		s += ", exit-reason='" + plain.Line(e.Reason) + "'"
	}
	return s
}

// last tells when a node was fenced last.
func (c *stonithCall) last(ctx context.Context) error {
	name := c.arg
	if c.byID {
		doc, err := source.Load(ctx, c.env, source.Source{})
		if err != nil {
			return err
		}
		for _, n := range doc.Root.Path("configuration", "nodes").All("node") {
			if n.ID() == c.arg {
				name = n.Get("uname")
			}
		}
	}
	events, err := c.events(ctx, name)
	if err != nil {
		return err
	}
	for _, e := range events {
		if e.Status == fencing.Success {
			c.t.Printf("Node %s last fenced at: %s\n", c.arg, e.Time().Format("Mon Jan _2 15:04:05 2006"))
			c.t.Add(cib.New("last-fenced", "target", c.arg, "when", when(e)))
			return nil
		}
	}
	c.t.Printf("Node %s has never been fenced\n", c.arg)
	return nil
}
