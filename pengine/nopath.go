package pengine

import (
	"slices"
	"strings"
)

// NoPathAttribute is the transient node attribute that lists the addresses at which other nodes got no
// answer from this one, as words RESOURCE:NODE,NODE. An address leaves for one of those nodes, and does not return.
// A word that is only RESOURCE says that the node would not serve it, so that any other is preferred.
const NoPathAttribute = "no-path"

// The ids of the locations that come from it.
const (
	noPathID     = "clients got no answer there"
	unverifiedID = "it is not known to serve the address"
	worseID      = "it would not serve all ports of the address"
)

func (s *scheduler) noPathBans(n *node) (bans []softBan) {
	for word := range strings.FieldsSeq(n.attrs[NoPathAttribute]) {
		id, targets, left := strings.Cut(word, ":")
		r := s.rscByID[id]
		if r == nil || !r.is(rManaged) || r.top().isClone() {
			continue
		}
		active := slices.Contains(r.running, n)
		if active && targets == "" {
			continue
		}
		if !left {
			bans = append(bans, s.lastResort(r, n, worseID)...)
			continue
		}
		bans = append(bans, softBan{resource: id, node: n.uname, id: noPathID, evicts: active})
		for _, other := range s.nodes {
			if targets != "" && (active || len(r.running) == 0) && other != n && !slices.Contains(strings.Split(targets, ","), other.uname) {
				bans = append(bans, softBan{resource: id, node: other.uname, id: unverifiedID})
			}
		}
	}
	return bans
}
