package readiness

import (
	"slices"
	"strings"
)

// companions returns the resources that constraints or a group tie to this one, directly or through others.
func (c *check) companions() []*resource {
	tied := map[*resource][]*resource{}
	for _, r := range c.resources {
		for _, o := range slices.Concat(r.with, r.needs) {
			tied[r], tied[o] = append(tied[r], o), append(tied[o], r)
		}
	}
	out, seen := []*resource{c.resource}, map[*resource]bool{c.resource: true}
	for i := 0; i < len(out); i++ {
		for _, o := range tied[out[i]] {
			if !seen[o] {
				seen[o], out = true, append(out, o)
			}
		}
	}
	return out[1:]
}

// mayListen reports whether a resource may be a server.
func (r *resource) mayListen() bool {
	_, known := services[strings.TrimSuffix(r.op.Type, ".service")]
	return known || r.opaque()
}
