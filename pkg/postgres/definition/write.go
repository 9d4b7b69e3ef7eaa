package definition

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/secrets"
)

// Write returns root with a database defined as the Spec says. What an administrator has added to its resources stays.
func Write(root *cib.Element, s Spec) (*cib.Element, error) {
	s = s.WithDefaults()
	if err := cmp.Or(CheckName(s.Name), s.Validate()); err != nil {
		return nil, err
	}
	if s.Version == 0 {
		return nil, fmt.Errorf("the database %s needs a version", s.Name)
	} else if !s.Address.IP.IsValid() {
		return nil, fmt.Errorf("the database %s needs an address", s.Name)
	}
	conf := root.First("configuration")
	resources, constraints := cmp.Or(conf.First("resources"), cib.New("resources")), cmp.Or(conf.First("constraints"), cib.New("constraints"))
	clone := child(resources, CloneID(s.Name))
	if !IsServer(child(clone, s.Name)) {
		for _, id := range ResourceIDs(s.Name) {
			if !conf.Walk(func(e *cib.Element) bool { return e.ID() != id }) {
				return nil, fmt.Errorf("the name %s is taken; choose another name for the database", id)
			}
		}
		clone = newClone(s.Name)
	}
	resources = put(resources, put(clone, s.storeIn(child(clone, s.Name))))
	// A stickiness would weigh against a switchover, or hold the read address on a lower rank.
	resources = withAddress(resources, AddressID(s.Name), s.Address, "0")
	resources = withAddress(resources, ReadAddressID(s.Name), s.ReadAddress, "100")

	wanted := s.constraints()
	for _, id := range ConstraintIDs(s.Name) {
		if !slices.ContainsFunc(wanted, func(c *cib.Element) bool { return c.ID() == id }) {
			constraints = constraints.WithReplaced(child(constraints, id), nil)
		}
	}
	for _, c := range wanted {
		constraints = put(constraints, c)
	}
	return put(root, put(put(conf, resources), constraints)), nil
}

// ResourceIDs returns the ids of all resources that a database can have.
func ResourceIDs(name string) []string {
	return []string{name, CloneID(name), AddressID(name), ReadAddressID(name)}
}

// ConstraintIDs returns the ids of all constraints that [Write] maintains.
func ConstraintIDs(name string) (ids []string) {
	for _, c := range slices.Concat(addressConstraints(name), readConstraints(name)) {
		ids = append(ids, c.ID())
	}
	return append(ids, nodesID(name))
}

func operation(id, name, interval, timeout string) *cib.Element {
	return cib.New("op", "id", id, "name", name, "interval", interval, "timeout", timeout)
}

func newClone(name string) *cib.Element {
	operations := cib.New("operations").WithChildren(
		operation(name+"-monitor-Promoted", "monitor", "10s", "30s").WithAttr("role", "Promoted"),
		operation(name+"-monitor-Unpromoted", "monitor", "11s", "30s").WithAttr("role", "Unpromoted"),
		operation(name+"-start", "start", "0s", "60s"),
		operation(name+"-stop", "stop", "0s", "120s"),
		operation(name+"-promote", "promote", "0s", "120s"),
		operation(name+"-demote", "demote", "0s", "120s"))
	primitive := cib.New("primitive", "id", name, "class", "ocf", "provider", "quorate", "type", AgentType).WithChild(operations)
	return withValues(cib.New("clone", "id", CloneID(name)).WithChild(primitive), "meta_attributes",
		map[string]string{"promotable": "true", "interleave": "true", "resource-stickiness": "1", "failure-timeout": "5min"}, nil)
}

func (s Spec) storeIn(primitive *cib.Element) *cib.Element {
	params := map[string]string{"version": strconv.Itoa(s.Version), "bindir": s.Bindir, "data": s.Data,
		"port": strconv.Itoa(s.Port), "user": s.User, PasswordParam: secrets.Placeholder}
	primitive = withParams(primitive, params)
	meta := map[string]string{metaDurability: string(s.Durability)}
	if len(s.Allow) > 0 {
		meta[metaAllow] = strings.Join(s.Networks(), " ")
	}
	for name, value := range s.Settings {
		meta[metaSetting+name] = value
	}
	return withValues(primitive, "meta_attributes", meta, func(name string) bool { return strings.HasPrefix(name, metaPrefix) })
}

// withAddress creates, changes or removes the resource of an address.
func withAddress(resources *cib.Element, id string, a Address, stickiness string) *cib.Element {
	primitive := child(resources, id)
	if !a.IP.IsValid() {
		return resources.WithReplaced(primitive, nil)
	}
	if primitive == nil {
		primitive = cib.New("primitive", "id", id, "class", "ocf", "provider", "quorate", "type", "IPaddr2").WithChild(cib.New("operations").WithChildren(
			operation(id+"-monitor", "monitor", "5s", "20s"), operation(id+"-start", "start", "0s", "20s"), operation(id+"-stop", "stop", "0s", "20s")))
		primitive = withValues(primitive, "meta_attributes", map[string]string{"resource-stickiness": stickiness}, nil)
	}
	params := map[string]string{"ip": a.IP.String(), "cidr_netmask": "", "preferred_lft": ""}
	if a.Bits != 0 {
		params["cidr_netmask"] = strconv.Itoa(a.Bits)
	}
	if a.IP.Is6() {
		params["preferred_lft"] = "0" // replication must come from the node's own address
	}
	return put(resources, withParams(primitive, params))
}

// Placement returns the constraints that keep the addresses with the servers.
func (s Spec) Placement() []*cib.Element {
	list := addressConstraints(s.Name)
	if s.ReadAddress.IP.IsValid() {
		list = append(list, readConstraints(s.Name)...)
	}
	return list
}

func (s Spec) constraints() []*cib.Element {
	list := s.Placement()
	if len(s.Nodes) > 0 {
		var others [][3]string
		for _, node := range s.Nodes {
			others = append(others, [3]string{"#uname", "ne", node})
		}
		list = append(list, location(nodesID(s.Name), CloneID(s.Name), "-INFINITY", "and", others...))
	}
	return list
}

// addressConstraints keep the address until the demotion has ended, so that clients hear that their sessions are closed.
func addressConstraints(name string) []*cib.Element {
	address, clone := AddressID(name), CloneID(name)
	order := func(first, then, kind string) *cib.Element {
		return cib.New("rsc_order", "id", address+"-after-"+first, "first", clone, "first-action", first,
			"then", address, "then-action", then, "kind", kind, "symmetrical", "false")
	}
	return []*cib.Element{
		cib.New("rsc_colocation", "id", address+"-with-primary", "rsc", address, "with-rsc", clone, "with-rsc-role", "Promoted", "score", "INFINITY"),
		order("promote", "start", "Mandatory"),
		order("demote", "stop", "Optional"), // a primary can stop without a demotion
	}
}

// readConstraints give each rank more than the stickiness of the read address. Only a running server has a rank.
// A colocation with the clone would add these scores to those for the promotion.
func readConstraints(name string) []*cib.Element {
	address, rank := ReadAddressID(name), ReadAttribute(name)
	return []*cib.Element{
		location(address+"-unfit", address, "-INFINITY", "or", [3]string{rank, "not_defined"}, [3]string{rank, "eq", "0"}),
		location(address+"-primary", address, "1000", "and", [3]string{rank, "eq", "2"}),
		location(address+"-standby", address, "2000", "and", [3]string{rank, "eq", "3"}),
	}
}

// location returns a constraint with one rule. Each test is an attribute, an operation and a value.
func location(id, resource, score, join string, tests ...[3]string) *cib.Element {
	rule := cib.New("rule", "id", id+"-rule", "score", score, "boolean-op", join)
	for i, t := range tests {
		e := cib.New("expression", "id", fmt.Sprintf("%s-rule-%d", id, i+1), "attribute", t[0], "operation", t[1])
		if t[2] != "" {
			e = e.WithAttr("value", t[2])
		}
		rule = rule.WithChild(e)
	}
	return cib.New("rsc_location", "id", id, "rsc", resource).WithChild(rule)
}

func child(parent *cib.Element, id string) *cib.Element {
	if parent != nil {
		if i := slices.IndexFunc(parent.Children, func(c *cib.Element) bool { return c.ID() == id }); i >= 0 {
			return parent.Children[i]
		}
	}
	return nil
}

// put replaces the child that has the tag and id of e, or appends e.
func put(parent, e *cib.Element) *cib.Element {
	for _, old := range parent.All(e.Name) {
		if old.ID() == e.ID() {
			return parent.WithReplaced(old, e)
		}
	}
	return parent.WithChild(e)
}

// withParams sets parameters, and removes those that are empty.
func withParams(primitive *cib.Element, params map[string]string) *cib.Element {
	set := maps.Clone(params)
	maps.DeleteFunc(set, func(_, value string) bool { return value == "" })
	return withValues(primitive, "instance_attributes", set, func(name string) bool { _, ours := params[name]; return ours })
}

// withValues sets values in the sets with a tag, and removes the other names that are ours.
func withValues(e *cib.Element, tag string, wanted map[string]string, ours func(name string) bool) *cib.Element {
	missing := maps.Clone(wanted)
	for _, set := range e.All(tag) {
		changed := set
		for _, p := range set.All("nvpair") {
			if value, ok := wanted[p.Get("name")]; ok {
				changed = changed.WithReplaced(p, p.WithAttr("value", value))
				delete(missing, p.Get("name"))
			} else if ours != nil && ours(p.Get("name")) {
				changed = changed.WithReplaced(p, nil)
			}
		}
		e = e.WithReplaced(set, changed)
	}
	set := cmp.Or(e.First(tag), cib.New(tag, "id", e.ID()+"-"+tag))
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		set = set.WithChild(cib.New("nvpair", "id", set.ID()+"-"+name, "name", name, "value", missing[name]))
	}
	return put(e, set)
}
