package exclusion

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// Fitted is a release-timeout that [Fit] has set.
type Fitted struct {
	// Line is that of the primitive in its file.
	Line int
	// Text says what was set and what it costs, Remedy how to change it.
	Text, Remedy string
}

// Fit gives a release-timeout to the primitives that are [OutOfReach] and have none, so
// that a stop within its timeout does not end in a reset. With ids, it looks at those only.
func Fit(root *cib.Element, now time.Time, ids ...string) (*cib.Element, []Fitted, error) {
	rules, err := Read(root, "", nil, now)
	if err != nil {
		return nil, nil, err
	}
	res, err := pengine.Schedule(root, now, pengine.Options{StatusOnly: true, LocalOnly: true})
	if err != nil {
		return nil, nil, err
	}
	var fitted []Fitted
	for _, top := range res.Top() {
		for _, p := range primitives(top) {
			id := p.XMLID()
			rule := rules.Resources[id]
			if !OutOfReach(p.Class(), p.Provider(), p.Type()) || !rule.Exclusive(true) || p.Meta()[ReleaseTimeout] != "" ||
				len(ids) > 0 && !slices.Contains(ids, id) {
				continue
			}
			stop := cmp.Or(rule.Stop, defaultTimeout) + rule.Demote
			if rules.Release >= ReleaseFor(stop) {
				continue
			}
			value := fmt.Sprintf("%.0fs", ReleaseFor(stop).Seconds())
			changed, e := withRelease(root, root, id, value)
			if e == nil { // part of a bundle, or left over in the status
				continue
			}
			root = changed
			fitted = append(fitted, Fitted{Line: e.Line,
				Text: fmt.Sprintf("%s gets %s=%s, because force cannot reach a container or virtual machine and its stop may take %gs. "+
					"After a crash of its node the takeover waits that long, unless a fence device is faster", id, ReleaseTimeout, value, stop.Seconds()),
				Remedy: fmt.Sprintf("to change it: quorate resource set %s --meta %s=TIME; a stop that overruns it without quorum resets the node", id, ReleaseTimeout)})
		}
	}
	return root, fitted, nil
}

// withRelease returns e, a part of root, with the release-timeout of a primitive set, and
// that primitive as it was; nil if e does not contain it.
func withRelease(root, e *cib.Element, id, value string) (changed, primitive *cib.Element) {
	if e.Name != "primitive" || e.ID() != id {
		for _, child := range e.Children {
			if changed, primitive = withRelease(root, child, id, value); primitive != nil {
				return e.WithReplaced(child, changed), primitive
			}
		}
		return e, nil
	}
	unused := func(attribute, id string) bool {
		return root.Walk(func(x *cib.Element) bool { return x.Get(attribute) != id })
	}
	free := func(id string) string {
		fresh := id
		for n := 2; !unused("id", fresh); n++ {
			fresh = fmt.Sprintf("%s-%d", id, n)
		}
		return fresh
	}
	pair := cib.New("nvpair", "id", free(id+"-meta_attributes-"+ReleaseTimeout), "name", ReleaseTimeout, "value", value)
	for _, set := range e.All("meta_attributes") {
		// A set that another resource refers to would delay its takeover as well.
		if set.ID() != "" && set.First("rule") == nil && unused("id-ref", set.ID()) {
			return e.WithReplaced(set, set.WithChild(pair)), e
		}
	}
	return e.WithChild(cib.New("meta_attributes", "id", free(id+"-meta_attributes")).WithChild(pair)), e
}
