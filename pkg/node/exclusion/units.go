package exclusion

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
)

func mountPoint(p pengine.Resource) string {
	params := p.Params(pengine.Node{})
	return filepath.Clean(cmp.Or(params["directory"], params["2"]))
}

// unitResource is a primitive that systemd may be able to start.
type unitResource struct {
	op      lrmcore.Op
	anchors []string
}

// addUnit notes a primitive if it is a unit, an init script or a file system.
func (r *Rules) addUnit(res *pengine.Result, p pengine.Resource, here pengine.Node) {
	op := lrmcore.Op{Resource: p.XMLID(), Class: p.Class(), Provider: p.Provider(), Type: p.Type()}
	if op.Type == "Filesystem" {
		op.Params = p.Params(here)
	} else if r.Resources[op.Resource].Address || !slices.Contains([]string{"systemd", "service", "lsb", "heartbeat"}, op.Class) {
		return
	}
	r.units = append(r.units, unitResource{op, anchors(res, p, nil)})
}

// anchors returns the ids of a resource and of all that it must share its node with, added to some known ones.
func anchors(res *pengine.Result, x pengine.Resource, known []string) []string {
	for ; x.OK() && !slices.Contains(known, x.XMLID()); x = x.Parent() {
		if on, err := cib.ParseBool(x.Meta()["collocated"]); x.Kind() == pengine.Group && err == nil && !on {
			break
		}
		known = append(known, x.XMLID())
		for _, with := range x.With() {
			if confines(res, with) {
				known = anchors(res, with.Other, known)
			}
		}
	}
	return known
}

// Units returns what [lrm.LRM.SetUnits] takes. maintenance is that of the node.
func (r *Rules) Units(maintenance bool) (units []lrmcore.Unit) {
	anchored := map[string][]string{}
	for _, u := range r.units {
		anchored[u.op.Resource] = u.anchors
	}
	for _, u := range r.units {
		rule, out := r.Resources[u.op.Resource], lrmcore.Unit{Op: u.op}
		out.Op.Shared, out.Op.Unmanaged, out.Op.KeepProcesses = rule.Shared, rule.Unmanaged || r.Maintenance || maintenance, rule.KeepProcesses
		r.withRequired(slices.Clone(r.Requires[u.op.Resource]), func(other string) {
			if slices.ContainsFunc(anchored[other], func(anchor string) bool { return slices.Contains(u.anchors, anchor) }) {
				out.Follows = append(out.Follows, other)
			}
		})
		units = append(units, out)
	}
	return units
}

// Needs reports whether a primitive is another or requires it, directly or not.
func (r *Rules) Needs(id, other string) (needs bool) {
	r.withRequired([]string{id}, func(required string) { needs = needs || required == other })
	return needs
}
