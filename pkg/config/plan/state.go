package plan

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/options"
)

// Origin says where a configuration that replaces the present one comes from. That decides what
// becomes of the state in it: of what the cluster, agents and operators set at run time.
type Origin int

const (
	// Snapshot is a copy from another time, such as an old version or a backup. Its state is stale.
	Snapshot Origin = iota
	// Declared is written by hand. State that it names is meant, and the rest stays as it is.
	Declared
	// Edited is the present configuration with changes. All of its state is meant, and so is what it lacks.
	Edited
)

// OriginOf tells a copy of the present configuration from any other, by its version.
func OriginOf(live, want *cib.Element) Origin {
	if want.Get("epoch") != "" && cib.VersionOf(want).Configuration() == cib.VersionOf(live).Configuration() {
		return Edited
	}
	return Snapshot
}

const bootstrapOptions = "cib-bootstrap-options"

// KeepState returns want, a <cib> or <configuration>, as a <cib> with the nodes and the state of live.
// The notes tell where the result differs from want in a way that its author may not expect.
func KeepState(live, want *cib.Element, origin Origin) (_ *cib.Element, notes []string) {
	if want.Name == "configuration" {
		want = cib.New("cib").WithChild(want)
	}
	k := newKeeper(live, want)
	k.declared, k.edited, k.meta = origin == Declared, origin == Edited, []string{"maintenance", "is-managed", pengine.RestartAttribute}
	if k.declared {
		// A new cluster sets the last three itself, so a file that lacks them does not mean to unset them.
		k.meta, k.options = append(k.meta, "target-role"), append(k.options, "stop-all-resources", "prefer-builtin-agents", pengine.AutoRecoveryOption, pengine.StickyOption)
	}
	kept := k.merge(live, want)
	return kept, k.notes
}

// WithoutState returns a <cib> without what [KeepState] would put back, and notes of that. It keeps
// what holds a resource back, because a new cluster must not start or manage that resource either.
func WithoutState(root *cib.Element) (_ *cib.Element, notes []string) {
	k := newKeeper(root, root)
	k.meta, k.stripping = []string{"maintenance", pengine.RestartAttribute}, true
	bare := k.merge(nil, root)
	k.notes, k.declared, k.listing = nil, true, true
	k.merge(root, bare)
	return bare, k.notes
}

type keeper struct {
	// declared: the wanted configuration wins where it names a value. listing: note all but the
	// values that the cluster itself maintains. stripping: there is no state to put in.
	// edited: only the list of nodes is kept.
	declared, listing, stripping, edited bool
	// meta and options are the names of state among meta attributes and cluster options.
	meta, options []string
	// reserved and read test for node attributes that the scheduler knows, and that rules read too.
	reserved, read func(string) bool
	live           *cib.Element
	notes          []string
	// taken has the ids of the wanted configuration, and of what has been carried into it.
	// referenced has those that an id-ref names.
	taken, referenced map[string]bool
}

func newKeeper(live, want *cib.Element) *keeper {
	before, after := pengine.UsedAttributes(live), pengine.UsedAttributes(want)
	k := &keeper{live: live, read: func(name string) bool { return before(name) || after(name) }}
	known, resources := pengine.UsedAttributes(nil), resourcesByID(live.Path("configuration", "resources"))
	maps.Copy(resources, resourcesByID(want.Path("configuration", "resources")))
	k.reserved = func(name string) bool {
		// A rule may read a name that only looks like a promotion score, such as master-site.
		if id, score := strings.CutPrefix(name, "master-"); score && (namedByRule(live, name) || namedByRule(want, name)) {
			id = cib.BaseID(id)
			return resources[id] != nil
		}
		return known(name)
	}
	k.options = append(ownOptions(), "maintenance-mode")
	for _, set := range live.Path("configuration", "crm_config").All("cluster_property_set") {
		for _, p := range set.All("nvpair") { // agents such as mysql keep their data in sets of their own
			if name := p.Get("name"); set.ID() != bootstrapOptions && !configcheck.IsOption(live, name) {
				k.options = append(k.options, name)
			}
		}
	}
	return k
}

func namedByRule(root *cib.Element, attribute string) bool {
	return !root.First("configuration").Walk(func(e *cib.Element) bool {
		return !slices.ContainsFunc(e.Attrs, func(a cib.Attr) bool { return strings.HasSuffix(a.Name, "attribute") && a.Value == attribute })
	})
}

func ownOptions() []string {
	names := []string{"last-lrm-refresh", "haresources-digest"}
	for _, o := range options.Cluster() {
		if o.Own() {
			names = append(names, o.Name)
		}
	}
	return names
}

// merge puts the state of from, which may be nil, into want.
func (k *keeper) merge(from, want *cib.Element) *cib.Element {
	old, conf := from.First("configuration"), want.First("configuration")
	if conf == nil {
		return want
	}
	section := func(name string, f func(old, e *cib.Element) *cib.Element) {
		if e := conf.First(name); e != nil {
			conf = conf.WithReplaced(e, f(old.First(name), e))
		} else if e = f(old.First(name), cib.New(name)); len(e.Children) > 0 {
			conf = conf.WithChild(e)
		}
	}
	k.taken, k.referenced = map[string]bool{}, map[string]bool{}
	conf.Walk(func(e *cib.Element) bool {
		k.taken[e.ID()] = e.Name != "node" || k.taken[e.ID()] // the ids of nodes are replaced
		k.referenced[e.Get("id-ref")] = true
		return true
	})
	if section("nodes", k.nodes); k.edited {
		return want.WithReplaced(want.First("configuration"), conf)
	}
	ids := map[string]bool{}
	section("crm_config", func(old, e *cib.Element) *cib.Element {
		return k.carry("the cluster", old, e, "cluster_property_set", func(name string) bool { return slices.Contains(k.options, name) })
	})
	section("resources", func(old, e *cib.Element) *cib.Element { return k.resources(resourcesByID(old), e, ids) })
	section("rsc_defaults", func(old, e *cib.Element) *cib.Element {
		return k.carry("every resource", old, e, "meta_attributes", func(name string) bool { return slices.Contains(k.meta, name) })
	})
	section("constraints", func(_, e *cib.Element) *cib.Element { return k.moves(from, want, e, ids) })
	return want.WithReplaced(want.First("configuration"), conf)
}

// withFreeIDs renames what, in an element that is carried over, has an id that is in use. The ids
// of nodes and of moves have a meaning, and stay.
func (k *keeper) withFreeIDs(e *cib.Element) *cib.Element {
	if id := e.ID(); id != "" && e.Name != "node" && e.Name != "rsc_location" {
		for n := 1; k.taken[e.ID()]; n++ {
			e = e.WithAttr("id", fmt.Sprintf("%s-%d", id, n))
		}
		k.taken[e.ID()] = true
	}
	for _, child := range e.Children {
		if free := k.withFreeIDs(child); free != child {
			e = e.WithReplaced(child, free)
		}
	}
	return e
}

// release frees the ids of an element that is taken out.
func (k *keeper) release(e *cib.Element) {
	e.Walk(func(x *cib.Element) bool {
		delete(k.taken, x.ID())
		return true
	})
}

// withChildAt inserts a child. State goes where it is now, so that keeping it makes no difference.
func withChildAt(e, child *cib.Element, i int) *cib.Element {
	return e.WithChildren(slices.Insert(slices.Clone(e.Children), min(i, len(e.Children)), child)...)
}

// plainSets are those that always apply. A set with a rule is never state.
func plainSets(e *cib.Element, tag string) []*cib.Element {
	return slices.DeleteFunc(e.All(tag), func(s *cib.Element) bool { return s.Get("id-ref") != "" || s.First("rule") != nil })
}

func pairNamed(e *cib.Element, tag, name string) *cib.Element {
	for _, set := range plainSets(e, tag) {
		for _, p := range set.All("nvpair") {
			if p.Get("name") == name {
				return p
			}
		}
	}
	return nil
}

func valueOf(pair *cib.Element) string {
	if pair == nil {
		return ""
	}
	return pair.Get("value")
}

// carry gives e the values that old has, in sets of one tag, for the names that are state.
func (k *keeper) carry(who string, old, e *cib.Element, tag string, isState func(string) bool) *cib.Element {
	for _, set := range plainSets(e, tag) {
		changed := set
		for _, p := range set.All("nvpair") {
			name := p.Get("name")
			if k.declared || !isState(name) {
				continue
			}
			switch was := pairNamed(old, tag, name); {
			case was == nil:
				changed = changed.WithReplaced(p, nil)
				k.release(p)
				k.note(who, name, "")
			case valueOf(was) != valueOf(p):
				changed = changed.WithReplaced(p, p.WithAttr("value", valueOf(was)))
				k.note(who, name, valueOf(was))
			}
		}
		if changed != set && len(changed.Children) == 0 && !slices.ContainsFunc(old.All(tag), func(s *cib.Element) bool { return s.ID() == set.ID() }) && !k.referenced[set.ID()] {
			k.release(set)
			changed = nil
		}
		e = e.WithReplaced(set, changed)
	}
	for _, set := range plainSets(old, tag) {
		for _, p := range set.All("nvpair") {
			if name := p.Get("name"); !isState(name) || pairNamed(e, tag, name) != nil {
				continue
			}
			e = k.withPair(e, p, set, old)
			k.note(who, p.Get("name"), valueOf(p))
		}
	}
	return e
}

// withPair adds a pair to the set of e that corresponds to the one it comes from, or else to a new one.
func (k *keeper) withPair(e, pair, from, old *cib.Element) *cib.Element {
	sets := plainSets(e, from.Name)
	i := slices.IndexFunc(sets, func(s *cib.Element) bool { return s.ID() == from.ID() })
	if i < 0 && from.Name != "cluster_property_set" { // agents find their set of options by its id
		i = slices.IndexFunc(sets, func(s *cib.Element) bool { return s.Get("score") == from.Get("score") })
	}
	if i >= 0 {
		return e.WithReplaced(sets[i], withChildAt(sets[i], k.withFreeIDs(pair), slices.Index(from.Children, pair)))
	}
	// Earlier sets win, so the first stays before the others, and any other comes after them.
	at, others := slices.Index(old.Children, from), e.All(from.Name)
	switch {
	case len(others) == 0:
	case from == old.First(from.Name):
		at = min(at, slices.Index(e.Children, others[0]))
	default:
		at = max(at, slices.Index(e.Children, others[len(others)-1])+1)
	}
	return withChildAt(e, k.withFreeIDs(from.WithChildren(pair)), at)
}

// note tells of a value that stays. The author of a declared configuration expects that of all
// but the values which take something out of service.
func (k *keeper) note(who, name, value string) {
	on, _ := cib.ParseBool(value) // what is no truth value is off
	holds := map[string]bool{"standby": on, "maintenance": on, "maintenance-mode": on, "stop-all-resources": on, "is-managed": !on, "target-role": !strings.EqualFold(value, "Started")}
	if isHealth(name) {
		holds[name] = value != "green" && value != "0"
	}
	switch held, known := holds[name]; {
	case slices.Contains(ownOptions(), name), name == pengine.RestartAttribute, k.declared && !held && (known || !k.listing && (!k.read(name) || k.reserved(name) || agentWrites(name)) || strings.HasPrefix(name, "master-") && k.reserved(name)):
	case value == "":
		k.notes = append(k.notes, fmt.Sprintf("%s stays without %s", who, name))
	default:
		k.notes = append(k.notes, fmt.Sprintf("%s keeps %s=%s", who, name, mask.Masker{}.Value(name, value)))
	}
}
