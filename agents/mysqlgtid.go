package agents

import (
	"slices"
	"strconv"
	"strings"
)

// gtid names a transaction of MariaDB, as DOMAIN-SERVER-NUMBER. A position has the last one of each domain.
type gtid struct {
	domain, server string
	number         uint64
}

func gtids(list string) (out []gtid) {
	for g := range strings.SplitSeq(list, ",") {
		if w := strings.Split(strings.TrimSpace(g), "-"); len(w) == 3 {
			if n, err := strconv.ParseUint(w[2], 10, 64); err == nil {
				out = append(out, gtid{w[0], w[1], n})
			}
		}
	}
	return out
}

// lacks tells whether a position lacks transactions that another one has.
func lacks(here, there string) bool {
	have := map[string]uint64{}
	for _, g := range gtids(here) {
		have[g.domain] = g.number
	}
	return slices.ContainsFunc(gtids(there), func(g gtid) bool { return g.number > have[g.domain] })
}

// lastOf returns the number of the last transaction in a history that has the domain and server of g, or 0.
func lastOf(history string, g gtid) uint64 {
	for _, h := range gtids(history) {
		if h.domain == g.domain && h.server == g.server {
			return h.number
		}
	}
	return 0
}

// latest returns a position with the later transaction of two in each domain. MariaDB's own position
// leaves out what another server has logged, so on a copy of the primary it is older than the data.
func latest(position, logged string) string {
	list := strings.FieldsFunc(position, func(r rune) bool { return r == ',' })
	for g := range strings.SplitSeq(logged, ",") {
		if lacks(position, g) {
			domain, _, _ := strings.Cut(g, "-")
			list = append(slices.DeleteFunc(list, func(old string) bool { return strings.HasPrefix(old, domain+"-") }), g)
		}
	}
	return strings.Join(list, ",")
}
