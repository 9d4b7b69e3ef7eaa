package crmmon

import (
	"cmp"
	"strconv"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/health"
)

// XML returns the picture as the elements of Pacemaker's schema, with all
// sections that are not hidden.
func XML(root *cib.Element, o Options) []*cib.Element {
	o.Bans = !o.Hide["bans"] // what constraints say is told unless it is hidden
	c := newCluster(root, o)
	var out []*cib.Element
	add := func(e *cib.Element, hidden, empty bool) {
		if e != nil && !hidden && !(empty && len(e.Children) == 0) {
			out = append(out, e)
		}
	}
	add(c.summaryXML(), false, true)
	add(c.nodesXML(), o.Hide["nodes"], false)
	add(c.resourcesXML(), o.Hide["resources"], false)
	add(c.attributesXML(), o.Hide["attributes"], true)
	add(c.historyXML(!o.Hide["operations"]), o.Hide["operations"] && o.Hide["failcounts"], false)
	add(c.failuresXML(), o.Hide["failures"], true)
	add(c.fencingXML(), o.Hide[fencingFailed] && o.Hide[fencingPending] && o.Hide[fencingSucceeded], true)
	add(c.ticketsXML(), o.Hide["tickets"], true)
	add(c.bansXML(), o.Hide["bans"], true)
	return out
}

func yes(b bool) string { return strconv.FormatBool(b) }

func (c *cluster) date(t time.Time) string { return t.In(c.now.Location()).Format(timeForm) }

func (c *cluster) summaryXML() *cib.Element {
	e := cib.New("summary")
	add := func(name string, nv ...string) { e = e.WithChild(cib.New(name, nv...)) }
	if !c.o.hides("stack") {
		add("stack", "type", cmp.Or(c.Option("cluster-infrastructure"), "unknown"))
	}
	if dc := c.dc(); !dc.OK() {
		add("current_dc", "present", "false")
	} else if !c.o.hides("dc") {
		add("current_dc", "present", "true", "version", c.Option("dc-version"), "name", dc.Name(), "id", dc.ID(),
			"with_quorum", yes(boolOf(c.root.Get("have-quorum"), false)), "mixed_version", yes(c.mixed()))
	}
	if !c.o.hides("times") {
		add("last_update", "time", c.now.Format(timeForm))
		add("last_change", "time", c.root.Get("cib-last-written"), "user", c.root.Get("update-user"), "client", c.root.Get("update-client"), "origin", c.root.Get("update-origin"))
	}
	if !c.o.hides("counts") {
		total, disabled, blocked := c.Counts()
		add("nodes_configured", "number", strconv.Itoa(c.nodeCount()))
		add("resources_configured", "number", strconv.Itoa(total), "disabled", strconv.Itoa(disabled), "blocked", strconv.Itoa(blocked))
	}
	if !c.o.Hide["options"] {
		ms := func(name, def string) string {
			d, err := cib.ParseInterval(cmp.Or(c.Option(name), def))
			if err != nil {
				return "0"
			}
			return strconv.FormatInt(d.Milliseconds(), 10)
		}
		add("cluster_options", "stonith-enabled", yes(c.flag("stonith-enabled", true)), "symmetric-cluster", yes(c.flag("symmetric-cluster", true)),
			"no-quorum-policy", c.QuorumPolicy(), "maintenance-mode", yes(c.flag("maintenance-mode", false)),
			"stop-all-resources", yes(c.flag("stop-all-resources", false)), "stonith-timeout-ms", ms("stonith-timeout", "60s"),
			"priority-fencing-delay-ms", ms("priority-fencing-delay", "0"))
	}
	return e
}

func (c *cluster) nodesXML() *cib.Element {
	e := cib.New("nodes")
	for _, n := range c.nodes() {
		x := n.XML()
		if c.o.GroupByNode {
			for _, r := range n.Running() {
				if c.wanted(r, r.ID()) || r.NamedWith(c.onResource) {
					x = x.WithChild(r.XML())
				}
			}
		}
		e.Children = append(e.Children, x)
	}
	return e
}

func (c *cluster) resourcesXML() *cib.Element {
	e := cib.New("resources")
	o := c.list()
	o.Inactive, o.OnlyInactive = true, c.o.GroupByNode
	any := false
	if e.Children, any = c.ResourceXML(o); !any {
		// The list is there, but empty, where only the filter has nothing to show.
		if o.Resource = nil; !anyOf(c.ResourceXML(o)) {
			return nil
		}
	}
	return e
}

func anyOf(_ []*cib.Element, any bool) bool { return any }

func (c *cluster) attributesXML() *cib.Element {
	e := cib.New("node_attributes")
	for _, n := range c.nodes() {
		names := attributes(n)
		if !n.Online() || len(names) == 0 {
			continue
		}
		x := cib.New("node", "name", n.Name())
		for _, a := range names {
			at := cib.New("attribute", "name", a, "value", n.Attrs()[a])
			if v, ok := expected(n, a); ok {
				at = at.WithAttr("expected", strconv.Itoa(v))
			}
			x.Children = append(x.Children, at)
		}
		e.Children = append(e.Children, x)
	}
	return e
}

// historyXML returns the history, or without ops only the fail counts.
func (c *cluster) historyXML(ops bool) *cib.Element {
	e := cib.New("node_history")
	any := false
	for _, n := range c.StateOrder() {
		if !n.Online() || !c.onNode(n.Name()) {
			continue
		}
		any = true
		if list := c.historyOf(n, ops); len(list) > 0 {
			e.Children = append(e.Children, c.nodeHistoryXML(n, list))
		}
	}
	if !any {
		return nil
	}
	return e
}

func (c *cluster) nodeHistoryXML(n pengine.Node, list []nodeHistory) *cib.Element {
	e := cib.New("node", "name", n.Name())
	for _, h := range list {
		x := cib.New("resource_history", "id", h.id, "orphan", yes(h.orphan), "migration-threshold", h.threshold)
		if h.count != "" {
			x = x.WithAttr("fail-count", h.count)
			if !h.last.IsZero() {
				x = x.WithAttr("last-failure", c.date(h.last))
			}
		}
		for _, rec := range h.ops {
			name := rec.Task
			if rec.Probe() {
				name = "probe"
			}
			op := cib.New("operation_history", "call", strconv.Itoa(rec.Call), "task", name, "rc", strconv.Itoa(rec.RC), "rc_text", pengine.ResultText(rec.RC))
			if rec.Interval > 0 {
				op = op.WithAttr("interval", strconv.FormatInt(rec.Interval.Milliseconds(), 10)+"ms")
			}
			if rec.Change > 0 {
				op = op.WithAttr("last-rc-change", c.date(time.Unix(rec.Change, 0)))
			}
			for _, a := range []string{"exec-time", "queue-time"} {
				if v := rec.Element.Get(a); v != "" {
					op = op.WithAttr(a, v+"ms")
				}
			}
			x.Children = append(x.Children, op)
		}
		e.Children = append(e.Children, x)
	}
	return e
}

func (c *cluster) failuresXML() *cib.Element {
	e := cib.New("failures")
	for _, f := range c.failures() {
		r := health.RecordOf(f.Op)
		reason, told := f.Op.Lookup("exit-reason")
		if !told {
			reason = "none"
		}
		var x *cib.Element
		if key := f.Op.Get("operation_key"); key != "" {
			x = cib.New("failure", "op_key", key)
		} else {
			x = cib.New("failure", "id", f.Op.ID())
		}
		for _, a := range [][2]string{{"node", f.Node.Name()}, {"exitstatus", pengine.ResultText(r.RC)}, {"exitreason", reason}, {"exitcode", strconv.Itoa(r.RC)},
			{"call", cmp.Or(f.Op.Get("call-id"), "-1")}, {"status", pengine.StatusText(r.Status)}} {
			x = x.WithAttr(a[0], a[1])
		}
		if r.Change > 0 {
			for _, a := range [][2]string{{"last-rc-change", compat.Time(time.Unix(r.Change, 0).In(c.now.Location()))}, {"queued", cmp.Or(f.Op.Get("queue-time"), "0")},
				{"exec", cmp.Or(f.Op.Get("exec-time"), "0")}, {"interval", strconv.FormatInt(r.Interval.Milliseconds(), 10)}, {"task", r.Task}} {
				x = x.WithAttr(a[0], a[1])
			}
		}
		e.Children = append(e.Children, x)
	}
	return e
}

func (c *cluster) ticketsXML() *cib.Element {
	e := cib.New("tickets")
	for _, t := range c.tickets() {
		state := "revoked"
		if boolOf(t.Get("granted"), false) {
			state = "granted"
		}
		x := cib.New("ticket", "id", t.ID(), "status", state, "standby", yes(boolOf(t.Get("standby"), false)))
		if sec, err := strconv.ParseInt(t.Get("last-granted"), 10, 64); err == nil {
			x = x.WithAttr("last-granted", c.date(time.Unix(sec, 0)))
		}
		e.Children = append(e.Children, x)
	}
	return e
}

func (c *cluster) bansXML() *cib.Element {
	e := cib.New("bans")
	for _, b := range c.bans() {
		e.Children = append(e.Children, cib.New("ban", "id", b.id, "resource", b.rsc, "node", b.node, "weight", strconv.Itoa(b.score),
			"promoted-only", yes(b.promoted), "master_only", yes(b.promoted)))
	}
	return e
}
