package sim

import (
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/node/controller"
)

// record is what has happened to a machine since it booted, as far as it can justify fencing.
type record struct {
	// met are the nodes with which it has been in a view, and those against which it has had a majority.
	met map[string]bool
	// failed: one of its operations has not succeeded.
	failed bool
	// rebooted: it has not had a quorum since, or only as half of a pair, so the others may still act on its former life.
	rebooted bool
}

func (r *record) noteView(v agree.View) {
	if r.met == nil {
		r.met = map[string]bool{}
	}
	for _, m := range v.Members {
		r.met[m.Name] = true
	}
	r.rebooted = r.rebooted && (!v.Quorum || v.Apart)
	if v.Quorum && !v.Apart {
		for _, name := range v.Lost {
			r.met[name] = true
		}
	}
}

// ordered checks that an order to a fence device has a cause in its target. Unlike [checker.fencing],
// it accepts no other recent fault as an excuse, so it also works in campaigns.
func (c *checker) ordered(d *daemon, o *fencing.Order) {
	target := c.s.byName[o.Target]
	if target == nil || !target.up || !(controller.Strike{Order: *o}).Automatic() {
		return
	}
	switch member := d.view.Has(target.name); {
	case member && !target.record.failed && !target.record.rebooted:
		c.s.fail("needless", "%s fences %s, a member on which no operation has failed", d.n.name, target.name)
	case len(d.view.Members) == 1 && !member && d.view.Apart && !d.n.record.met[target.name]:
		c.s.fail("needless", "%s fences %s, which it has not met since it booted and which may have a quorum too", d.n.name, target.name)
	}
}

// fencing checks that a device has a reason. Nodes that were stopped may not have had
// the quorum to say so.
func (c *checker) fencing(target *node) {
	if c.stoppedUntil < c.s.now || target.d != nil && target.d.view.Quorum {
		c.needs("%s is fenced", target.name)
	}
}
