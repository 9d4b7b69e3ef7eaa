package controller

import (
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine"
)

// This file has the changes to a graph of actions that need nothing of the controller's state.
// Each takes the graph and what it has to know, and none adds a loop of orderings.

// NextID returns an ID that no action has.
func NextID(g *pengine.Graph) (id int) {
	for _, a := range g.Actions {
		id = max(id, a.ID+1)
	}
	return id
}

// Ancestors returns some actions and all that must end before one of them begins.
func Ancestors(g *pengine.Graph, ids []int) map[int]bool {
	inputs := map[int][]int{}
	for _, a := range g.Actions {
		inputs[a.ID] = a.Inputs
	}
	return Reachable(inputs, ids)
}

// Descendants returns an action and all that wait for it.
func Descendants(g *pengine.Graph, id int) map[int]bool {
	return Reachable(Successors(g), []int{id})
}

// Successors returns, for each action, those that wait for it directly.
func Successors(g *pengine.Graph) map[int][]int {
	next := map[int][]int{}
	for _, a := range g.Actions {
		for _, in := range a.Inputs {
			next[in] = append(next[in], a.ID)
		}
	}
	return next
}

// Reachable returns some actions and all that the edges lead to from them.
func Reachable(edges map[int][]int, ids []int) map[int]bool {
	found := map[int]bool{}
	for work := slices.Clone(ids); len(work) > 0; work = work[1:] {
		if !found[work[0]] {
			found[work[0]] = true
			work = append(work, edges[work[0]]...)
		}
	}
	return found
}

// Is reports whether an action is one of some operations of a primitive.
func Is(a *pengine.GraphAction, operations ...string) bool {
	return a.Kind == pengine.RscOp && a.Primitive != nil && slices.Contains(operations, a.Operation)
}

// IsProbe reports whether an action looks for a resource.
func IsProbe(a *pengine.GraphAction) bool {
	return a.Kind == pengine.RscOp && a.Primitive != nil && strings.HasSuffix(a.Key, "_monitor_0")
}
