package health

import (
	"slices"

	"github.com/quorate/quorate/pengine"
)

// onlyServes reports whether these primitives are all that would have to move when a node is lost.
func (a *assessment) onlyServes(served []string) bool {
	return len(served) > 0 && !slices.ContainsFunc(Primitives(a.res), func(instances []pengine.Resource) bool {
		p := instances[0]
		top := p.Outermost()
		stays := top.Kind() == pengine.Clone && !top.Promotable() && len(instances) >= len(clusterNodes(a.res))
		return !stays && !p.Disabled() && p.Class() != "stonith" && !slices.Contains(served, p.XMLID())
	})
}
