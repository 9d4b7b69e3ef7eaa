package admin

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing"
)

// awaits returns the fencing, and unfencing, that the planned actions of a resource
// wait for, in the order of the graph.
func awaits(g *pengine.Graph, w *pengine.Why) (fencing []*pengine.GraphAction) {
	mine := map[string]bool{}
	var add func(*pengine.Why)
	add = func(w *pengine.Why) {
		mine[cib.BaseID(w.Resource)] = true
		for _, m := range w.Members {
			add(m)
		}
	}
	add(w)
	byID := map[int]*pengine.GraphAction{}
	var next []int
	for _, a := range g.Actions {
		byID[a.ID] = a
		if a.Kind == pengine.RscOp && a.Primitive != nil && mine[cib.BaseID(a.Primitive.ID)] {
			next = append(next, a.ID)
		}
	}
	before := map[int]bool{}
	for len(next) > 0 {
		id := next[0]
		next = next[1:]
		if a := byID[id]; a != nil && !before[id] {
			before[id] = true
			next = append(next, a.Inputs...)
		}
	}
	for _, a := range g.Actions {
		if before[a.ID] && a.Kind == pengine.CRMEvent && a.Operation == "stonith" {
			fencing = append(fencing, a)
		}
	}
	return fencing
}

// waits says for each node that must be fenced first why, and what that waits for,
// as the running cluster tells it.
func waits(ctx context.Context, env *cli.Env, live bool, first []*pengine.GraphAction) (out []string) {
	reasons := map[string]string{}
	if live && len(first) > 0 {
		if c, err := client.Dial(env.RunDir); err == nil {
			defer c.Close()
			if st, err := c.Status(ctx); err == nil {
				for _, e := range st.Fencing {
					if e.Status == fencing.Pending {
						reasons[e.Target] = " (" + e.Reason + ")"
					}
				}
			}
		}
	}
	for _, a := range first {
		out = append(out, fmt.Sprintf("waits until %s%s", a.Cause, reasons[a.Node]))
	}
	return out
}
