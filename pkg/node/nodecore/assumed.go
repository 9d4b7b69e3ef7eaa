package nodecore

import (
	"maps"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/controller"
	"github.com/quorate/quorate/pkg/node/exclusion"
)

// A cluster that is founded anew, as from a backup, has lost the terms of the nodes that are missing.
// If its configuration has such a node, that node may be running it, partitioned from the founders.

// effectiveTerms returns the published terms, and for those nodes the terms of one that keeps everything
// running: its deadlines may have changed since this configuration was saved. Until such a node is proved
// to run nothing, its terms grow with the configuration, which may be entered piece by piece.
func (n *Node) effectiveTerms() map[string]exclusion.Terms {
	terms := n.state.Terms()
	if n.rules == nil || n.view.Apart && !n.waitsForFencing() { // such a pair takes over without evidence
		return terms
	}
	for _, node := range n.view.Lost {
		old, recorded := terms[node]
		if recorded && !(old.Assumed && old.Binding()) || !n.state.missedFounding(node) || !mayHaveRun(n.root, node) {
			continue
		}
		assumed := n.rules.Want(exclusion.Situation{Means: n.cfg.Means, Maintenance: true}, func() []string {
			return slices.DeleteFunc(slices.Sorted(maps.Keys(n.rules.Resources)), func(id string) bool { return !n.rules.Resources[id].Exclusive(true) })
		})
		maps.Copy(assumed.Holds, old.Holds)
		if len(assumed.Holds) == len(old.Holds) { // recording empty terms would release the node
			continue
		}
		assumed.Assumed, assumed.Unrecorded = true, true
		published := terms
		terms = map[string]exclusion.Terms{}
		maps.Copy(terms, published)
		terms[node] = assumed
	}
	return terms
}

// mayHaveRun reports whether a configuration has a node, and does not declare unseen nodes harmless.
func mayHaveRun(root *cib.Element, node string) bool {
	if on, err := cib.ParseBool(controller.Option(root, "startup-fencing")); err == nil && !on {
		return false
	}
	return exclusion.ListsNode(root, node)
}

// withMissingNodes enters those nodes into a configuration from a disk: they may have joined after it was saved.
// The DC of a fenced pair enters its peer in any case.
func (n *Node) withMissingNodes(root *cib.Element) *cib.Element {
	if n.view.Apart || !exclusion.HasResources(root) || controller.Option(root, controller.OptionHaresources) != "" {
		return root
	}
	return exclusion.WithNodes(root, slices.DeleteFunc(slices.Clone(n.view.Lost), func(node string) bool { return !n.state.missedFounding(node) }))
}
