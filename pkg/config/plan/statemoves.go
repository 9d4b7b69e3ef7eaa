package plan

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
)

// FencesDRBD reports whether DRBD's fence handler has set a constraint, to keep outdated data from being promoted.
func FencesDRBD(constraint *cib.Element) bool {
	return strings.HasPrefix(constraint.ID(), "drbd-fence-by-handler")
}

func runTimeConstraints(root *cib.Element) []*cib.Element {
	moves := Temporary(root, "", "", true)
	return slices.DeleteFunc(root.Path("configuration", "constraints").All("rsc_location"), func(c *cib.Element) bool { return !FencesDRBD(c) && !slices.Contains(moves, c) })
}

// moveNote says that a constraint stays, or is not made.
func moveNote(c *cib.Element, stays bool) string {
	switch {
	case FencesDRBD(c) && stays:
		return fmt.Sprintf("DRBD's constraint %s stays; its handler removes it when the data is up to date", c.ID())
	case FencesDRBD(c):
		return fmt.Sprintf("DRBD's constraint %s is not made again", c.ID())
	case stays:
		return fmt.Sprintf("the move or ban %s stays; quorate resource clear %s ends it", c.ID(), c.Get("rsc"))
	}
	return fmt.Sprintf("the move or ban %s is not made; quorate resource move makes one", c.ID())
}

// moves keeps the temporary moves and bans of the resources that remain.
func (k *keeper) moves(from, want, e *cib.Element, ids map[string]bool) *cib.Element {
	present := slices.DeleteFunc(runTimeConstraints(from), func(c *cib.Element) bool { return !ids[c.Get("rsc")] })
	for _, c := range runTimeConstraints(want) {
		i := slices.IndexFunc(present, func(p *cib.Element) bool { return p.ID() == c.ID() })
		switch {
		case i >= 0 && (k.declared || cib.Equal(c, present[i])):
			present = slices.Delete(present, i, i+1)
		case !k.declared:
			k.release(c)
			if e = e.WithReplaced(c, nil); i < 0 {
				k.notes = append(k.notes, moveNote(c, false))
			}
		}
	}
	for _, c := range present {
		e = withChildAt(e, k.withFreeIDs(c), slices.Index(from.Path("configuration", "constraints").Children, c))
		k.notes = append(k.notes, moveNote(c, true))
	}
	return e
}
