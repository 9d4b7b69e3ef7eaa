package health

import (
	"strings"

	"github.com/quorate/quorate/cib"
)

// unprobed reports whether a member has yet to say if it runs a primitive, as after a crash of its daemon.
func (a *assessment) unprobed(id string) bool {
	if a.probes == nil && a.Explain && !a.partial() && a.schedule() != nil {
		a.probes = map[string]bool{}
		for _, x := range a.explained.Graph.Actions {
			if x.Primitive != nil && strings.HasSuffix(x.Key, "_monitor_0") {
				name := cib.BaseID(x.Primitive.ID)
				a.probes[name] = true
			}
		}
	}
	return a.probes[id]
}

// foundNowhere reports whether the state would be read as "stopped".
func (r Resource) foundNowhere() bool {
	return r.State == Stopped || r.State == Unmanaged && len(r.Nodes)+len(r.Unreleased) == 0
}
