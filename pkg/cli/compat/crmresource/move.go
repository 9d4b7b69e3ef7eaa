package crmresource

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/config/plan"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// target is the id of the resource whose constraints are meant. No constraint can be
// about one instance, so the schema refuses it; it must not become one about all.
func (c *call) target() string {
	if strings.Contains(c.id, ":") {
		return c.id
	}
	return c.rsc.XMLID()
}

// role is the role that the constraints are about.
func (c *call) role() string {
	if c.promoted {
		return "Promoted"
	}
	return "Started"
}

// until returns the end of the lifetime, "" without.
func (c *call) until() (string, error) {
	if c.lifetime == "" {
		return "", nil
	}
	span, err := cib.ParseSpan(c.lifetime)
	if err != nil {
		c.t.Say("Invalid duration specified: %s\nPlease refer to https://en.wikipedia.org/wiki/ISO_8601#Durations for examples of valid durations", c.lifetime)
		return "", &exitcode.Exit{Code: exitcode.Usage}
	}
	return compat.Time(span.After(time.Now())), nil
}

// active are the nodes where the resource is active, and those where it is
// promoted; of several copies of what was named the first counts. Unless lost nodes
// count, what may start elsewhere before such a node is fenced is not active there.
func (c *call) active(lost bool) (nodes, promoted []string) {
	seen, on := map[string]bool{}, c.rsc.Running()
	for _, p := range placesOf(c.rsc) {
		n := c.status.FindNode(p.node)
		if !lost && !c.rsc.NeedsFencing() && (!n.Online() || n.Unclean()) || !c.rsc.Bundle() && !slices.Contains(on, n) {
			continue
		}
		if !seen[p.node] || c.rsc.Kind() == pengine.Group || c.rsc.Bundle() {
			seen[p.node] = true
			nodes = append(nodes, p.node)
		}
		if p.promoted {
			promoted = append(promoted, p.node)
		}
	}
	return nodes, promoted
}

// here is the one node that a ban without a node means.
func (c *call) here(lost bool) (string, error) {
	nodes, promoted := c.active(lost)
	promotable := c.rsc.Outermost().Promotable()
	switch {
	case len(nodes) == 1:
		return nodes[0], nil
	case promotable && len(promoted) == 1:
		return promoted[0], nil
	case promotable:
		return "", exitcode.Errorf(exitcode.Usage, "Resource '%s' not moved: active in %d locations (promoted in %d).\nTo prevent '%s' from running on a specific location, specify a node."+
			"To prevent '%s' from being promoted at a specific location, specify a node and the --promoted option.", c.id, len(nodes), len(promoted), c.id, c.id)
	}
	return "", exitcode.Errorf(exitcode.Usage, "Resource '%s' not moved: active in %d locations.\nTo prevent '%s' from running on a specific location, specify a node.",
		c.id, len(nodes), c.id)
}

// ban keeps the resource off a node.
func (c *call) ban(ctx context.Context) error {
	node := c.node
	if node == "" {
		var err error
		if node, err = c.here(false); err != nil {
			return err
		}
	}
	end, err := c.until()
	if err != nil {
		return err
	}
	return c.banOn(ctx, node, end)
}

func (c *call) banOn(ctx context.Context, node, end string) error {
	r := c.target()
	id := cib.AsID(plan.BanPrefix + r + "-on-" + node)
	c.announce(end)
	what := "running"
	if c.promoted {
		what = "being promoted"
	}
	c.t.Infof("WARNING: Creating rsc_location constraint '%s' with a score of -INFINITY for resource %s on %s.\n"+
		"\tThis will prevent %s from %s on %s until the constraint is removed using the clear option or by editing the CIB with an appropriate tool\n"+
		"\tThis will be the case even if %s is the last node in the cluster\n", id, r, node, r, what, node, node)
	e := cib.New("rsc_location", "id", id, "rsc", r, "role", c.role())
	if end == "" {
		e = e.WithAttr("node", node).WithAttr("score", "-INFINITY")
	} else {
		e = e.WithChild(cib.New("rule", "id", id+"-rule", "score", "-INFINITY", "boolean-op", "and").WithChildren(
			cib.New("expression", "id", id+"-expr", "attribute", "#uname", "operation", "eq", "value", node, "type", "string"),
			cib.New("date_expression", "id", id+"-lifetime", "operation", "lt", "end", end)))
	}
	return c.constrain(ctx, e)
}

func (c *call) announce(end string) {
	if end != "" {
		c.t.Infof("Migration will take effect until: %s\n", end)
	}
}

// constrain puts a constraint in the place of one of its name.
func (c *call) constrain(ctx context.Context, e *cib.Element) error {
	return c.edit(ctx, cib.Op{Verb: cib.VerbModify, AllowCreate: true,
		XML: cib.New("cib").WithChild(cib.New("configuration").WithChild(cib.New("constraints").WithChild(e)))})
}

// move prefers a node, or bans the one where the resource runs.
func (c *call) move(ctx context.Context) error {
	if c.node == "" {
		return c.ban(ctx)
	}
	if c.promoted && !c.rsc.Outermost().Promotable() {
		c.t.Infof("Ignoring --promoted option: %s is not promotable\n", c.id)
		c.promoted = false
	}
	nodes, promoted := c.active(true)
	on, at := false, nodes
	if c.promoted || len(nodes) > 1 && c.rsc.Outermost().Promotable() {
		at = promoted
	}
	if c.promoted && c.rsc.Parent().OK() {
		at = nil // where a part of a clone is promoted is not looked at
	}
	switch safe, _ := c.active(false); {
	case len(at) == 1:
		on = at[0] == c.node
	case len(at) > 1 && len(safe) == 1 && c.rsc.Kind() == pengine.Primitive:
		on = safe[0] == c.node
	case len(at) > 1 && c.rsc.Kind() != pengine.Clone:
		return compat.Plain(exitcode.Multiple)
	}
	if on && !c.force {
		return compat.Plain(exitcode.Exists)
	}
	end, err := c.until()
	if err != nil {
		return err
	}
	r := c.target()
	if err := c.prefer(ctx, r, end); err != nil {
		return err
	}
	if !c.force || on {
		return nil
	}
	// With --force it leaves its present node in any case.
	node, err := c.here(true)
	if len(at) == 0 {
		at = nodes
	}
	switch {
	case err == nil && node != c.node:
		return c.banOn(ctx, node, end)
	case err != nil && len(at) > 1:
		word := "active"
		if c.promoted {
			word = "promoted"
		}
		c.t.Infof("Resource '%s' is currently %s in %d locations. One may now move to %s\nTo prevent '%s' from being %s at a specific location, specify a node.\n",
			c.id, word, len(at), c.node, c.id, word)
	}
	return nil
}

// clear removes what --move and --ban made.
func (c *call) clear(ctx context.Context) error {
	r := ""
	if c.rsc.OK() {
		r = c.target()
	}
	if !c.t.Quiet {
		if err := c.unfencing(); err != nil {
			return err
		}
	}
	for _, e := range c.removable(r, c.node, c.force) {
		if err := c.edit(ctx, cib.Op{Verb: cib.VerbDelete, Scope: "constraints", XML: cib.New("rsc_location", "id", e.ID())}); err != nil {
			return err
		}
		c.t.Infof("Removing constraint: %s\n", e.ID())
	}
	return nil
}

// unfencing tells which devices have changed only in what is secret since nodes were
// unfenced, each twice as Debian's command does.
func (c *call) unfencing() error {
	unfenced := func(n pengine.Node) bool { return n.Attrs()["#digests-all"] != "" }
	if !slices.ContainsFunc(c.status.Nodes(), unfenced) {
		return nil
	}
	plan, err := schedule(c.root, pengine.Options{Log: true})
	if err != nil {
		return err
	}
	for _, m := range plan.Messages {
		if m.Result() {
			c.t.Infof("%s\n%s\n", m, m)
		}
	}
	return nil
}

// prefer puts a preference in the place of what has moved or banned a resource before. In a running
// cluster an earlier preference is replaced in one change, or the resource would set off for its usual node.
func (c *call) prefer(ctx context.Context, r, end string) error {
	e, replaces := plan.Preference(r, c.role(), c.node, end), false
	for _, old := range c.removable(r, c.node, true) {
		if c.live && old.ID() == e.ID() {
			replaces = true
		} else if err := c.edit(ctx, cib.Op{Verb: cib.VerbDelete, Scope: "constraints", XML: cib.New("rsc_location", "id", old.ID())}); err != nil {
			return err
		}
	}
	c.announce(end)
	if replaces {
		return c.edit(ctx, cib.Op{Verb: cib.VerbReplace, Scope: "constraints", XML: e})
	}
	return c.constrain(ctx, e)
}

// removable returns those of [Temporary] that the options mean.
func (c *call) removable(r, node string, anyPreference bool) []*cib.Element {
	now := time.Now()
	return slices.DeleteFunc(Temporary(c.root, r, node, anyPreference), func(e *cib.Element) bool {
		return c.expired && (!expired(e, now) || c.promoted && e.Get("role") != "Promoted" && e.Get("role") != "Master")
	})
}

// expired tells whether the lifetime of a constraint has ended.
func expired(e *cib.Element, now time.Time) bool {
	for _, x := range e.First("rule").All("date_expression") {
		if end, err := cib.ParseTime(x.Get("end"), now); err == nil && x.Get("end") != "" && !now.Before(end) {
			return true
		}
	}
	return false
}

// Temporary returns the constraints of --move and --ban in a document, of one resource
// or all (r ""), of one node or all; with anyPreference also preferences of other nodes.
func Temporary(root *cib.Element, r, node string, anyPreference bool) []*cib.Element {
	return plan.Temporary(root, r, node, anyPreference)
}
