package clusterfile

import (
	"slices"
	"sync"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
)

func namesOf(keys []key) (names []string) {
	for _, k := range keys {
		names = append(names, k.name)
	}
	return names
}

var (
	resourceKeyNames = sync.OnceValue(func() []string { return namesOf(resourceKeys()) })
	fileKeyNames     = sync.OnceValue(func() []string { return namesOf(fileShape().keys) })
)

// isKeyInMeta reports whether a meta attribute can only be meant as a key of the resource.
// Three names are both.
func isKeyInMeta(p edit.Pair, primitive bool) bool {
	switch p.Name {
	case "notify":
		_, err := cib.ParseBool(p.Value)
		return err != nil && p.Value != ""
	case "promotable":
		return primitive
	case "without-quorum":
		return false
	}
	return slices.Contains(resourceKeyNames(), p.Name)
}

// refuseMisplaced finds keys of the file that are indented too far, into a mapping that takes any name.
// The cluster would store them and do nothing. What it has already may stay.
func (b *builder) refuseMisplaced(entries []entry) {
	refuse := func(parent *value, under string, isKey func(edit.Pair) bool) {
		for _, f := range parent.get(under).all() {
			differs := func(e *cib.Element) bool { return e.Get("name") != f.name || e.Get("value") != f.text }
			if isKey(edit.Pair{Name: f.name, Value: f.text}) && b.live.First("configuration").Walk(differs) {
				b.add(f.line, "indent it less, so that it is not under "+under, "%s is a key of the file, and has no effect under %s", f.name, under)
			}
		}
	}
	among := func(names ...string) func(edit.Pair) bool {
		return func(p edit.Pair) bool { return slices.Contains(names, p.Name) }
	}
	ofFile := among(fileKeyNames()...)
	refuse(b.top, "options", ofFile)
	for _, under := range []string{"meta", "op"} {
		refuse(b.top.get("defaults"), under, func(p edit.Pair) bool { return ofFile(p) || isKeyInMeta(p, false) })
	}
	for _, node := range b.top.get("nodes").all() {
		refuse(node.value, "utilization", among("address"))
		if node.get("address") == nil {
			refuse(node.value, "attributes", among("address"))
		}
	}
	for _, e := range entries {
		refuse(e.value, "meta", func(p edit.Pair) bool { return isKeyInMeta(p, e.get("agent") != nil) })
		refuse(e.value, "utilization", among(resourceKeyNames()...))
		refuse(e.value, "params", func(p edit.Pair) bool {
			return slices.Contains(resourceKeyNames(), p.Name) && b.lacksParameter(e, p.Name)
		})
	}
}

// lacksParameter reports whether the agent of an entry is known not to have a parameter.
func (b *builder) lacksParameter(e entry, name string) bool {
	_, agent, err := edit.LoadAgent(b.ctx, b.catalog, b.agentOf(e))
	return err == nil && agent.Param(name) == nil
}
