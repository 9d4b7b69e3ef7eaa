package exclusion

import (
	"strings"

	"github.com/quorate/quorate/pengine"
)

// Sole is a primitive or clone that may be active on only one node, or else promoted on only one.
type Sole struct {
	ID       string
	Promoted bool
}

// Compare orders by ID.
func (s Sole) Compare(other Sole) int { return strings.Compare(s.ID, other.ID) }

// SoleOf returns the limit that applies to a primitive, if there is one.
func SoleOf(p pengine.Resource) (_ Sole, limited bool) {
	switch top := p.Outermost(); {
	case p.Class() == "stonith" || top.Bundle():
		return Sole{}, false
	case top.Kind() != pengine.Clone:
		return Sole{ID: p.XMLID()}, true
	case top.Meta()["clone-max"] == "1":
		return Sole{ID: top.XMLID()}, true
	default:
		return Sole{ID: top.XMLID(), Promoted: true}, top.Promotable() && top.PromotedMax() == 1
	}
}
