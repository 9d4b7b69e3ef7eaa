package plan

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/quorate/quorate/pengine"
)

// Steps is the summary of a transition, with the stops that it omits: the summary names only one
// node of a resource that is active on several, as a clone is when it becomes a primitive.
func Steps(res *pengine.Result) []pengine.Change { return append(res.Summary(), otherStops(res)...) }

// WriteSteps prints [Steps].
func WriteSteps(w io.Writer, res *pengine.Result) {
	res.SummaryText(w)
	for _, c := range otherStops(res) {
		fmt.Fprintf(w, "  * %-8s   %-5s   ( %s )  %s\n", c.Kind, c.Resource, c.Details, c.Reason)
	}
}

func otherStops(res *pengine.Result) (out []pengine.Change) {
	summary := res.Summary()
	for _, a := range res.Graph.Actions {
		if a.Kind != pengine.RscOp || a.Operation != "stop" || a.Primitive == nil {
			continue
		}
		id, _, _ := strings.Cut(a.Primitive.ID, ":")
		if !slices.ContainsFunc(summary, func(c pengine.Change) bool {
			of, _, _ := strings.Cut(c.Resource, ":")
			return of == id && c.Kind != "Start" && firstNode(res, c) == a.Node
		}) {
			out = append(out, pengine.Change{Kind: "Stop", Resource: id, Details: a.Node, Reason: "due to being active on several nodes"})
		}
	}
	return out
}

// firstNode is the node on which a step finds its resource.
func firstNode(res *pengine.Result, c pengine.Change) string {
	for word := range strings.FieldsSeq(c.Details) {
		if slices.ContainsFunc(res.Nodes(), func(n pengine.Node) bool { return n.Name() == word }) {
			return word
		}
	}
	return ""
}

// WriteSequel prints [Plan.Sequel], if there is one.
func WriteSequel(w io.Writer, p *Plan) {
	if next := p.Sequel(); next != nil {
		fmt.Fprintln(w, "And after that:")
		WriteSteps(w, next)
	}
}

// Unforeseen returns the steps of a plan that stop, move or demote something other than a check,
// and that an earlier plan did not have. A nil plan has no steps.
func Unforeseen(p, earlier *Plan) []string {
	disturbs := func(of *Plan) (list []string) {
		if of == nil {
			return nil
		}
		for _, x := range of.Result.Graph.Actions {
			if x.Kind == pengine.RscOp && x.Primitive != nil && x.Primitive.Type != "Track" && slices.Contains([]string{"stop", "demote", "migrate_to"}, x.Operation) {
				id, _, _ := strings.Cut(x.Primitive.ID, ":")
				list = append(list, fmt.Sprintf("%s %s on %s", x.Operation, id, x.Node))
			}
		}
		return list
	}
	known := disturbs(earlier)
	return slices.DeleteFunc(disturbs(p), func(step string) bool { return slices.Contains(known, step) })
}
