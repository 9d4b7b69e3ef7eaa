package crmresource

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// statusWord returns the words for an op-status.
func statusWord(v string) string {
	n, err := strconv.Atoi(v)
	if err != nil {
		n = math.MinInt
	}
	return pengine.StatusText(n)
}

// operations lists the history: what is active, or all of it.
func (c *call) operations(context.Context) error {
	list := cib.New("operations")
	c.t.List("Resource Operations")
	// What is known of a node that is down counts only if it can be made sure.
	fencing, err := cib.ParseBool(c.status.Option("stonith-enabled"))
	fencing = fencing || err != nil
	for _, n := range c.status.StateOrder() {
		if c.node != "" && n.Name() != c.node || !n.Online() && !fencing {
			continue
		}
		for _, e := range n.History().First("lrm_resources").All("lrm_resource") {
			if c.id != "" && e.ID() != c.id {
				continue
			}
			for _, op := range pengine.HistoryOps(e, c.command == "list-operations") {
				list.Children = append(list.Children, c.entry(n, e, op))
			}
		}
	}
	if len(list.Children) > 0 {
		c.t.Add(list)
	}
	return nil
}

// entry shows one operation.
func (c *call) entry(n pengine.Node, e, op *cib.Element) *cib.Element {
	key := op.Get("operation_key")
	if key == "" {
		key = op.ID()
	}
	out := cib.New("operation", "op", key, "node", n.Name(), "call", op.Get("call-id"), "rc", op.Get("rc-code"), "status", statusWord(op.Get("op-status")))
	var b strings.Builder
	if r := c.status.FindHistory(e.ID()); r.OK() {
		out = out.WithAttr("rsc", r.Name()).WithAttr("agent", cmp.Or(r.Class(), "(null)")+":"+r.Provider()+":"+cmp.Or(r.Type(), "(null)"))
		line := "" // a group or clone may have the name of a primitive that is gone
		if r.Kind() == pengine.Primitive {
			line = c.status.LineOf(r, false)
		}
		b.WriteString(cmp.Or(line, "(null)") + ": ")
	}
	fmt.Fprintf(&b, "%s (node=%s, call=%s, rc=%s", key, n.Name(), op.Get("call-id"), op.Get("rc-code"))
	if sec, err := strconv.ParseInt(op.Get("last-rc-change"), 10, 64); err == nil {
		when := time.Unix(sec, 0).Format("Mon Jan _2 15:04:05 2006")
		out = out.WithAttr("last-rc-change", when)
		if v := op.Get("exec-time"); v != "" {
			out = out.WithAttr("exec-time", v)
		}
		fmt.Fprintf(&b, ", last-rc-change='%s', exec=%sms", when, cmp.Or(op.Get("exec-time"), "(null)"))
	}
	fmt.Fprintf(&b, "): %s", statusWord(op.Get("op-status")))
	c.t.Item("", "%s", b.String())
	return out
}
