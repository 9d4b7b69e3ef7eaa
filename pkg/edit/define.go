package edit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// harmfulScripts says what some scripts of resource-agents do wrong. Their bare names mean the built-in agents.
var harmfulScripts = map[string]string{
	"Route":     "deletes or changes the nodes' own routes",
	"IPsrcaddr": "deletes or changes the nodes' own routes",
	"portblock": "never unblocks on Debian 12",
}

// LoadAgent finds an agent by its full name or its type. A type is looked up among OCF
// agents first, then systemd units, init scripts and fence agents.
func LoadAgent(ctx context.Context, catalog *agentmeta.Catalog, name string) (agentmeta.Name, *agentmeta.Agent, error) {
	classes := []string{"ocf", "systemd", "lsb", "stonith"}
	if harmfulScripts[name] != "" {
		name = "ocf:quorate:" + name
	}
	var failure error
	if n, ok := agentmeta.ParseName(name); ok {
		a, err := catalog.Load(ctx, n)
		if !errors.Is(err, agentmeta.ErrMissing) {
			return n, a, err
		}
		classes = []string{n.Class}
	}
	var known []string
	for _, class := range classes {
		for _, n := range catalog.List(ctx, class) {
			if known = append(known, n.Type, n.String()); n.Type != name && n.String() != name {
				continue
			}
			a, err := catalog.Load(ctx, n)
			if err == nil {
				return n, a, nil
			}
			failure = err
		}
	}
	return agentmeta.Name{}, nil, cmp.Or(failure, NotFound("agent", name, known))
}

// checkNewID refuses a name that cannot become the id of a resource.
func (c *Change) checkNewID(id string) error {
	switch {
	case id == "" || cib.AsID(id) != id || strings.Contains(id, ":"):
		return fmt.Errorf("%w: %q is not a valid name; begin with a letter, and use letters, digits, '-', '_' and '.'", ErrInvalid, id)
	case c.freeID(id) != id:
		return fmt.Errorf("%w: %s already exists", ErrInvalid, id)
	}
	return nil
}

func (c *Change) add(ctx context.Context, r Request, catalog *agentmeta.Catalog, now time.Time) error {
	if err := c.checkNewID(r.Resource); err != nil {
		return err
	}
	name, full := agentmeta.ParseName(r.Agent)
	var agent *agentmeta.Agent
	var err error
	if !full || r.Operations == nil {
		if name, agent, err = LoadAgent(ctx, catalog, r.Agent); err != nil {
			return err
		}
	}
	ops, suggests := r.Operations, r.Operations == nil
	if suggests {
		ops = c.defaultOperations(r, name, agent)
	}
	if r.Promotable && suggests && !can(agent, "promote") {
		return fmt.Errorf("%w: %s cannot be promoted", ErrInvalid, name)
	}
	e := cib.New("primitive", "id", r.Resource, "class", name.Class)
	if name.Provider != "" {
		e = e.WithAttr("provider", name.Provider)
	}
	e = e.WithAttr("type", name.Type).WithChild(ops)
	if err := c.place(e, r.Definition); err != nil {
		return err
	}
	if r.Promotable && suggests && can(agent, "notify") {
		clone := c.ancestors(e.ID())[0] // replicated services need to know what their peers do
		c.replace(clone, c.withPairs(clone, "meta_attributes", Pair{"notify", "true"}))
	}
	if r.Clone && agents.IsAddress(name.Class, name.Provider, name.Type) {
		c.Objections = append(c.Objections, "a cloned address would be active on every node at once")
	}
	if harm := harmfulScripts[name.Type]; name.Provider == "heartbeat" && harm != "" {
		c.Notes = append(c.Notes, fmt.Sprintf("warning: %s is the script of resource-agents wherever that is installed. It %s; "+
			"write %s without a provider for the built-in agent.", name, harm, name.Type))
	}
	namesTargets := len(r.Targets) > 0 || slices.ContainsFunc(r.Params, func(p Pair) bool { return strings.HasPrefix(p.Name, "pcmk_host_") })
	if strings.HasPrefix(name.Type, "fence_") && name.Class == "stonith" && !namesTargets && agent != nil && !can(agent, "list") {
		// A management controller would power off its own machine, whichever node is meant.
		c.Objections = append(c.Objections, name.Type+" cannot list its targets and would be used for every node; name the nodes that it fences")
	}
	err = c.set(e, r.Definition)
	c.Title = fmt.Sprintf("Add %s (%s)", r.Resource, name)
	if err != nil || !exclusion.OutOfReach(name.Class, name.Provider, name.Type) {
		return err
	}
	want, fitted, err := exclusion.Fit(c.Want, now, r.Resource)
	if err != nil {
		return fmt.Errorf("the release-timeout of %s: %w", r.Resource, err)
	}
	c.Want = want
	for _, f := range fitted {
		c.Notes = append(c.Notes, f.Text+" ("+f.Remedy+").")
	}
	return nil
}

// defaultOperations are the monitor and the timeouts that the agent suggests.
func (c *Change) defaultOperations(r Request, name agentmeta.Name, agent *agentmeta.Agent) *cib.Element {
	suggested := func(op string, roles ...string) cib.AgentAction {
		for _, role := range append(roles, "") {
			for _, a := range agent.Actions {
				if a.Name == op && a.Role == role && (a.Depth == "" || a.Depth == "0") {
					return a
				}
			}
		}
		return cib.AgentAction{Name: op}
	}
	ops := cib.New("operations")
	add := func(a cib.AgentAction, role string, every time.Duration) {
		op := cib.New("op", "id", c.freeID(strings.TrimSuffix(r.Resource+"-"+a.Name+"-"+role, "-")), "name", a.Name, "interval", fmt.Sprintf("%.0fs", every.Seconds()))
		for _, p := range []Pair{{"timeout", a.Timeout}, {"role", role}} {
			if p.Value != "" {
				op = op.WithAttr(p.Name, p.Value)
			}
		}
		ops = ops.WithChild(op)
	}
	interval := func(a cib.AgentAction) time.Duration {
		if d, err := cib.ParseInterval(a.Interval); err == nil && d >= time.Second {
			return d
		}
		if name.Class == "stonith" { // management controllers dislike frequent logins
			return 10 * time.Minute
		}
		return 10 * time.Second
	}
	timed := []string{"start", "stop"}
	if r.Promotable {
		timed = append(timed, "promote", "demote", "notify")
		promoted, other := suggested("monitor", "Promoted", "Master"), suggested("monitor", "Unpromoted", "Slave")
		every := interval(other)
		if every == interval(promoted) { // operations are told apart by their intervals
			every += time.Second
		}
		add(promoted, "Promoted", interval(promoted))
		add(other, "Unpromoted", every)
	} else {
		add(suggested("monitor"), "", interval(suggested("monitor")))
	}
	// allow-migrate may be set later. Many agents that nobody migrates suggest the default timeout.
	for _, op := range []string{"migrate_to", "migrate_from"} {
		if d, err := cib.ParseInterval(suggested(op).Timeout); err == nil && d > 20*time.Second {
			timed = append(timed, op)
		}
	}
	for _, op := range timed {
		if a := suggested(op); a.Timeout != "" {
			add(a, "", 0)
		}
	}
	return ops
}

// place puts a new primitive into the configuration, in its group and clone.
func (c *Change) place(e *cib.Element, d Definition) error {
	cloned := d.Clone || d.Promotable
	if group, err := Find(c.Want, d.Group); err == nil {
		switch {
		case group.Name != "group":
			return fmt.Errorf("%w: %s is a %s, not a group", ErrInvalid, d.Group, group.Name)
		case cloned && c.ancestors(d.Group)[0] == group:
			return fmt.Errorf("%w: the group %s exists and is not cloned", ErrInvalid, d.Group)
		}
		c.replace(group, group.WithChild(e))
		return nil
	}
	if d.Group != "" {
		if err := c.checkNewID(d.Group); err != nil {
			return err
		}
		e = cib.New("group", "id", d.Group).WithChild(e)
	}
	if cloned {
		meta := []Pair{{"interleave", "true"}}
		if d.Promotable {
			meta = append(meta, Pair{"promotable", "true"})
		}
		e = c.withPairs(cib.New("clone", "id", c.freeID(e.ID()+"-clone")).WithChild(e), "meta_attributes", meta...)
	}
	return c.appendTo("resources", e)
}

// cloneOptions have no effect on a primitive, so they go to the clone around it.
var cloneOptions = []string{"clone-max", "clone-min", "clone-node-max", "promoted-max", "promoted-node-max", "globally-unique", "interleave", "notify"}

func (c *Change) set(old *cib.Element, d Definition) (err error) {
	c.Title, c.Guarded = "Change "+old.ID(), true
	if old.Name != "primitive" && len(d.Params)+len(d.Ops) > 0 {
		return fmt.Errorf("%w: %s is a %s; parameters and operations belong to its members", ErrInvalid, old.ID(), old.Name)
	}
	targets, err := c.fenceTargets(d.Targets)
	if err != nil {
		return err
	}
	params, err := withoutPrefix(old, d.Params)
	if err != nil {
		return err
	}
	e := c.withPairs(old, "instance_attributes", slices.Concat(params, targets)...)
	for _, p := range d.Ops {
		if e, err = c.withOperation(e, p); err != nil {
			return err
		}
	}
	c.replace(old, e)
	if ip := address(e); ip != "" && ip != address(old) {
		for _, other := range Resources(c.Live) {
			if address(other) == ip && other.ID() != e.ID() && !onOtherLinks(ip, e, other) {
				c.Objections = append(c.Objections, fmt.Sprintf("%s already manages the address %s", other.ID(), ip))
			}
		}
	}
	for _, p := range d.Meta {
		chain := c.ancestors(e.ID())
		owner := chain[len(chain)-1]
		if slices.Contains(cloneOptions, p.Name) {
			owner = chain[0]
		}
		c.replace(owner, c.withPairs(owner, "meta_attributes", p))
	}
	if err := cmp.Or(c.withoutQuorum(e.ID(), d.WithoutQuorum), c.setChecks(e.ID(), d.Checks, false), c.setFollow(e.ID(), d.Follow),
		c.setNotify(e.ID(), d), c.setFailback(e.ID(), d)); err != nil {
		return err
	}
	return c.constrain(e.ID(), d)
}

// withoutPrefix turns ip=ADDRESS/BITS into the two parameters that every implementation of the address agents knows.
func withoutPrefix(e *cib.Element, params []Pair) ([]Pair, error) {
	i := slices.IndexFunc(params, func(p Pair) bool { return p.Name == "ip" && strings.Contains(p.Value, "/") })
	if i < 0 || !agents.IsAddress(e.Get("class"), e.Get("provider"), e.Get("type")) {
		return params, nil
	}
	given := map[string]string{}
	for _, p := range params {
		given[p.Name] = p.Value
	}
	agent, _ := agents.Lookup("ocf", "quorate", "IPaddr2")
	if err := agents.CheckParams(agent, map[string]string{"ip": given["ip"], "cidr_netmask": cmp.Or(given["cidr_netmask"], given["netmask"])}); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	ip, bits, _ := strings.Cut(given["ip"], "/")
	params = slices.DeleteFunc(slices.Clone(params), func(p Pair) bool { return p.Name == "ip" || p.Name == "cidr_netmask" })
	return append([]Pair{{"ip", ip}, {"cidr_netmask", bits}}, params...), nil
}

// address returns the floating address of a primitive, or "".
func address(e *cib.Element) string {
	if !agents.IsAddress(e.Get("class"), e.Get("provider"), e.Get("type")) {
		return ""
	}
	a := pengine.AddressOf(e.Get("type"), func(name string) string { return Value(e, "instance_attributes", name) })
	if !a.IsValid() {
		return ""
	}
	return a.String()
}

// onOtherLinks reports whether two resources have one link-local address on different interfaces.
func onOtherLinks(ip string, a, b *cib.Element) bool {
	zone := func(e *cib.Element) string {
		key, _ := agents.AddressKey(e.Get("class"), e.Get("provider"), e.Get("type"), map[string]string{"ip": ip, "nic": Value(e, "instance_attributes", "nic")})
		return key.Zone()
	}
	return zone(a) != "" && zone(b) != "" && zone(a) != zone(b)
}

var operationSettings = []string{"interval", "timeout", "on-fail", "start-delay", "enabled"}

// withOperation sets an attribute of all operations of one name, adding one if there is none.
func (c *Change) withOperation(e *cib.Element, p Pair) (*cib.Element, error) {
	name, attribute, ok := strings.Cut(p.Name, ".")
	if !ok || !slices.Contains(operationSettings, attribute) {
		return nil, fmt.Errorf("%w: %q is not OPERATION.interval, .timeout, .on-fail, .start-delay or .enabled", ErrInvalid, p.Name)
	}
	if e.First("operations") == nil {
		e = e.WithChild(cib.New("operations"))
	}
	ops := e.First("operations")
	named := slices.DeleteFunc(ops.All("op"), func(op *cib.Element) bool { return op.Get("name") != name })
	if len(named) > 1 && attribute == "interval" {
		return nil, fmt.Errorf("%w: %s has several %s operations, which need different intervals; edit them with quorate cib plan", ErrInvalid, e.ID(), name)
	}
	if len(named) == 0 {
		named = append(named, cib.New("op", "id", c.freeID(e.ID()+"-"+name), "name", name, "interval", "0s"))
		ops = ops.WithChild(named[0])
	}
	for _, op := range named {
		changed := op.WithAttr(attribute, p.Value)
		if p.Value == "" {
			changed = op.WithoutAttr(attribute)
		}
		ops = ops.WithReplaced(op, changed)
	}
	return e.WithReplaced(e.First("operations"), ops), nil
}

// Operations returns the settings of a resource's operations, named as in [Definition].
func Operations(e *cib.Element) (out []Pair) {
	for _, op := range e.First("operations").All("op") {
		name := op.Get("name")
		if role := op.Get("role"); role != "" {
			name += "(" + role + ")"
		}
		for _, a := range op.Attrs {
			if slices.Contains(operationSettings, a.Name) && a != (cib.Attr{Name: "interval", Value: "0s"}) {
				out = append(out, Pair{name + "." + a.Name, a.Value})
			}
		}
	}
	return out
}

func can(agent *agentmeta.Agent, action string) bool {
	return slices.ContainsFunc(agent.Actions, func(a cib.AgentAction) bool { return a.Name == action })
}

// fenceTargets returns the parameters that tie a fence device to its nodes.
func (c *Change) fenceTargets(targets []string) ([]Pair, error) {
	var names, plugs, single []string
	for _, target := range targets {
		if strings.Count(target, "=") == 1 { // n1=3,4 is one node with two plugs
			single = append(single, target)
		} else {
			single = append(single, strings.Split(target, ",")...)
		}
	}
	for _, target := range single {
		name, plug, mapped := strings.Cut(target, "=")
		node, err := findNode(c.Want, name)
		if err != nil {
			return nil, err
		}
		if mapped && (plug == "" || strings.ContainsAny(plug, "; \t")) {
			return nil, fmt.Errorf("%w: %q is not a plug; write such names into pcmk_host_map", ErrInvalid, plug)
		}
		if names = append(names, node.Get("uname")); mapped {
			plugs = append(plugs, node.Get("uname")+":"+plug)
		}
	}
	pairs := []Pair{{"pcmk_host_list", strings.Join(names, " ")}, {"pcmk_host_map", strings.Join(plugs, ";")}}
	return slices.DeleteFunc(pairs, func(p Pair) bool { return p.Value == "" }), nil
}
