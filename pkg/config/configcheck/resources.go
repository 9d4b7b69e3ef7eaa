package configcheck

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/fencing"
)

// Haresources returns the mistakes in the lines of haresources: scripts that are not
// installed, and arguments that a built-in agent rejects.
func Haresources(ctx context.Context, groups []haresources.Group, catalog *agentmeta.Catalog) []Finding {
	c := newChecker(catalog)
	for _, g := range groups {
		for _, r := range g.Resources {
			e := cib.New("primitive", "id", r.Text)
			e.Line = g.Line
			var args []pair
			for i, arg := range r.Args {
				args = append(args, pair{strconv.Itoa(i + 1), arg, e})
			}
			if a := c.agent(ctx, e, agentmeta.Name{Class: "heartbeat", Type: r.Script}); a != nil {
				c.builtin(e, a, args)
			}
		}
	}
	return c.found
}

// resources checks what a section or collective resource contains. Its members inherit
// its parameters.
func (c *checker) resources(ctx context.Context, parent *cib.Element, inherited []pair) {
	for _, e := range parent.Children {
		switch e.Name {
		case "primitive":
			c.primitive(ctx, e, inherited)
		case "group", "clone", "master":
			c.resources(ctx, e, append(c.pairs(e.All("instance_attributes")...), inherited...))
		case "template":
			c.operations(e, nil)
		default: // the agent of a bundle is in its container
			continue
		}
		c.meta(e, resourceOptions())
	}
}

func (c *checker) primitive(ctx context.Context, e *cib.Element, inherited []pair) {
	name, own := agentmeta.NameOf(e), c.pairs(e.All("instance_attributes")...)
	if id := e.Get("template"); id != "" {
		t := c.byID("template", id)
		if t == nil {
			c.add(diag.Error, e, e, "there is no template %q", id)
			return
		}
		name, own = agentmeta.NameOf(t), append(own, c.pairs(t.All("instance_attributes")...)...)
	}
	if name.Class == "stonith" && (name.Type == "fence_sbd" || name.Type == "external/sbd") {
		c.add(diag.Error, e, e, "%s only writes a message to a disk, and no sbd daemon on the target acts on it, so its success proves nothing; use a power fence device or a watchdog", name.Type)
	}
	a := c.agent(ctx, e, name)
	if a == nil {
		c.operations(e, nil)
		return
	}
	var actions []string
	for _, x := range a.Actions {
		actions = append(actions, x.Name)
	}
	c.operations(e, actions)
	all, complete := slices.Concat(own, inherited), true
	if name.Class == "ocf" || name.Class == "stonith" { // the others describe no parameters
		c.unknown(e, name, a, own)
		complete = c.required(e, a, all)
	}
	if complete && c.builtin(e, a, all) {
		c.types(e, a, all)
	}
	if name.Class == "stonith" {
		c.device(e, own)
	}
	if agents.IsAddress(name.Class, name.Provider, name.Type) {
		c.address(e, a, all)
	}
}

// device checks the parameters of a fence device that the cluster reads itself.
func (c *checker) device(e *cib.Element, given []pair) {
	for _, p := range given {
		switch {
		case p.name == "pcmk_host_list":
			for node := range strings.FieldsFuncSeq(p.value, func(r rune) bool { return strings.ContainsRune(" \t\n,;", r) }) {
				c.nodeName(e, p.at, node)
			}
		case strings.HasPrefix(p.name, "pcmk_"):
			c.number(e, p)
		}
	}
}

// address finds an address that two resources manage: the stop of one removes the other's.
// It also finds what is no address, where no built-in agent has judged it.
func (c *checker) address(e *cib.Element, a *agentmeta.Agent, given []pair) {
	for _, p := range given {
		if p.name != "ip" && p.name != "ipv6addr" && p.name != "1" {
			continue
		}
		_, err := netip.ParseAddr(p.value)
		if mayBeName := strings.ContainsFunc(p.value, unicode.IsLetter) && !strings.Contains(p.value, "::"); err != nil && a.Builtin == nil && p.name != "1" && p.value != "" && !mayBeName {
			hint := ""
			if strings.Contains(p.value, "/") {
				hint = "; the prefix length belongs in cidr_netmask"
			}
			c.add(diag.Warning, e, p.at, "%s=%.60q is not an IP address%s", p.name, p.value, hint)
		}
		ip := pengine.AddressOf("IPaddr", func(string) string { return p.value })
		if !ip.IsValid() || ip.Is4() && ip.IsLinkLocalUnicast() {
			continue
		}
		if i := slices.IndexFunc(given, func(p pair) bool { return p.name == "nic" }); i >= 0 && ip.IsLinkLocalUnicast() {
			ip = ip.WithZone(given[i].value)
		}
		if other := c.addresses[ip]; other != nil && other != e {
			c.add(diag.Warning, e, p.at, "%s is also the address of %s: it can end up on two nodes, and stopping one removes it from the other", ip, other.ID())
		}
		c.addresses[ip] = e
	}
}

// loaded is the metadata of an agent, or the sentence that says that it is missing.
type loaded struct {
	agent   *agentmeta.Agent
	missing string
}

// agent returns the metadata for a resource, or nil if there is none.
func (c *checker) agent(ctx context.Context, e *cib.Element, name agentmeta.Name) *agentmeta.Agent {
	if hasRemovedAgent(e) {
		c.add(diag.Error, e, e, "%s has been removed; use quorate postgres add or quorate postgres adopt, or else PAF's own ocf:heartbeat:pgsqlms", name)
		return nil
	}
	if c.catalog == nil || name.String() == "ocf:pacemaker:remote" {
		return nil
	}
	l, ok := c.agents[name]
	if !ok {
		var err error
		if l.agent, err = c.catalog.Load(ctx, name); errors.Is(err, agentmeta.ErrMissing) {
			l.missing = err.Error() + " on this node" + c.similarAgent(ctx, name)
		}
		c.agents[name] = l
	}
	if l.missing != "" {
		c.add(diag.Error, e, e, "%s", l.missing)
		c.found[len(c.found)-1].Missing = name
	}
	return l.agent
}

func (c *checker) similarAgent(ctx context.Context, name agentmeta.Name) string {
	if _, ok := c.lists[name.Class]; !ok {
		c.lists[name.Class] = c.catalog.List(ctx, name.Class)
	}
	var all, sameType []string
	for _, n := range c.lists[name.Class] {
		if n == name {
			return ""
		}
		if all = append(all, n.String()); n.Type == name.Type {
			sameType = append(sameType, n.String())
		}
	}
	if len(sameType) > 0 {
		return "; did you mean " + cmp.Or(Suggest(name.String(), sameType), sameType[0]) + "?"
	}
	return didYouMean(name.String(), all)
}

// unknown finds parameters that the agent does not describe.
func (c *checker) unknown(e *cib.Element, name agentmeta.Name, a *agentmeta.Agent, given []pair) {
	for _, p := range given {
		if a.Param(p.name) != nil || len(a.Params) == 0 || strings.HasPrefix(p.name, "CRM_meta_") {
			continue
		}
		known := []string{"trace_ra", "trace_file", "trace_dir", "OCF_CHECK_LEVEL"}
		for _, x := range a.Params {
			known = append(known, x.Name)
		}
		if name.Class == "stonith" {
			known = append(known, deviceOptions()...)
		} else if agents.IsAddress(name.Class, name.Provider, name.Type) {
			known = append(known, "netmask")
		}
		switch {
		case slices.Contains(known, p.name):
		case slices.Contains(resourceOptions(), p.name):
			c.add(diag.Warning, e, p.at, "%s is a meta attribute and has no effect as a parameter", p.name)
		default:
			c.add(diag.Warning, e, p.at, "%s has no parameter %.60q%s", name, p.name, didYouMean(p.name, known))
		}
	}
}

// required reports whether all parameters are given that the agent needs.
func (c *checker) required(e *cib.Element, a *agentmeta.Agent, given []pair) bool {
	before := len(c.found)
	for _, x := range a.Params {
		sets := func(p pair) bool { return p.value != "" && (p.name == x.Name || p.name == x.Obsoletes) }
		if x.Required && !x.Deprecated && x.Default == "" && !slices.ContainsFunc(given, sets) {
			c.add(diag.Error, e, e, "required parameter %s is missing%s", x.Name, strings.TrimSuffix(" ("+x.Short+")", " ()"))
		}
	}
	return len(c.found) == before
}

// secretValue stands for a value that each node keeps outside the configuration.
const secretValue = "lrm://"

// builtin has a built-in agent judge its parameters, and reports whether it takes them.
func (c *checker) builtin(e *cib.Element, a *agentmeta.Agent, given []pair) bool {
	params := map[string]string{}
	for _, p := range slices.Backward(given) {
		if p.value == secretValue {
			return true
		}
		params[p.name] = p.value
	}
	err := agents.CheckParams(a.Builtin, params)
	if err != nil {
		c.add(diag.Error, e, e, "%.300s", fencing.Hide(err.Error(), params, false))
	}
	return err == nil
}

// types compares values with their declared types. Many agents take more than they
// declare; their defaults and descriptions show it.
func (c *checker) types(e *cib.Element, a *agentmeta.Agent, given []pair) {
	for _, p := range given {
		x := a.Param(p.name)
		if x == nil || x.Private || mask.Secret(p.name) || p.value == secretValue || expected(x, x.Default) != "" {
			continue
		}
		if want := expected(x, p.value); want != "" && !strings.Contains(x.Long, `"`+p.value+`"`) {
			c.add(diag.Warning, e, p.at, "parameter %s=%.60q is not %s", p.name, p.value, want)
		}
	}
}

// expected describes the values of a parameter if this is not one of them.
func expected(x *cib.AgentParam, value string) (want string) {
	if value = strings.TrimSpace(value); value == "" {
		return ""
	}
	var err error
	switch x.Type {
	case "integer":
		_, err = strconv.ParseInt(value, 10, 64)
		want = "a whole number"
	case "boolean":
		_, err = cib.ParseBool(value)
		want = "true or false"
	case "time", "second":
		_, err = cib.ParseInterval(value)
		want = "a time"
	case "select":
		if len(x.Options) > 0 && !slices.ContainsFunc(x.Options, func(o string) bool { return strings.EqualFold(o, value) }) {
			return "one of " + strings.Join(x.Options, ", ")
		}
	}
	if err == nil {
		return ""
	}
	return want
}
