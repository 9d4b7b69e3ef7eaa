package sim

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/fencing"
)

// deviceFaults are what a fence device may do wrong: say that it failed, say nothing until
// its agent is killed, and say that it is done although it did nothing.
var deviceFaults = []string{"fails", "hangs", "lies"}

// deviceFault is one of them.
type deviceFault struct{ device, kind string }

// broken reports whether a device does that wrong now.
func (s *sim) broken(device, kind string) bool { return s.devices[deviceFault{device, kind}] > s.now }

// strike has the power switch of a node do what a fence device is asked for. Every node
// reaches it, whatever is cut.
func (d *daemon) strike(o fencing.Order) {
	n, s := d.n, d.n.s
	s.checks.ordered(d, &o)
	took := n.r.between(int64(time.Second), int64(4*time.Second))
	hangs := s.broken(o.Device, "hangs")
	if hangs {
		took = int64(o.Timeout)
		s.tell(n, "%s of %s by %s hangs", o.Action, o.Target, o.Device)
	}
	delete(d.spared, o.Name())
	n.daemonAfter(d, took, func() {
		err := d.struck(&o, hangs)
		if err != nil {
			s.tell(n, "%s of %s by %s fails: %v", o.Action, o.Target, o.Device, err)
		}
		d.owner(func() { d.ctl.Struck(d.now(), &o, err) })
	})
}

// struck is what comes of an order when its time is over.
func (d *daemon) struck(o *fencing.Order, hung bool) error {
	n, s := d.n, d.n.s
	target := s.byName[o.Target]
	switch {
	case target == nil:
		return fmt.Errorf("%s: %w", o.Target, fencing.ErrUnknownTarget)
	case d.spared[o.Name()]:
		return errors.New("given up")
	case hung:
		return fmt.Errorf("no answer within %s", o.Timeout)
	case s.broken(o.Device, "fails") || n.r.between(0, 7) == 0:
		return errors.New("the power switch does not answer")
	case s.broken(o.Device, "lies"):
		s.tell(n, "%s of %s by %s: it says that it is done, and did nothing", o.Action, o.Target, o.Device)
		target.spectre = target.up && o.Action != "on"
		s.checks.broken = true
	case o.Action == "on":
		target.boot()
	default:
		s.tell(n, "%s of %s by %s", o.Action, o.Target, o.Device)
		s.checks.fencing(target)
		target.crash()
		if target.absent = true; o.Action == "reboot" || len(o.Then) > 0 {
			target.bootAfter(20 * time.Second)
		}
	}
	return nil
}

// survivesALie reports whether a device has falsely reported this node as fenced, and nothing
// else keeps the resource from running twice.
func (n *node) survivesALie(r *resource) bool {
	return n.spectre && (!r.address || n.guard.plan != nil && n.guard.plan.Keeps(r.name))
}

// putsBack reports whether an address is off its interface but not stopped. Half of a pair that
// believes it never lost its quorum puts that back.
func (n *node) putsBack(i *instance) bool {
	return n.s.checks.unsafe && n.d != nil && n.d.x != nil && slices.Contains(n.d.x.core.Active(), i.name)
}

// reappear ends the belief that this node is off. A second owner of what it still runs is
// due to the false report.
func (n *node) reappear() {
	if n.spectre {
		n.believedOff = n.s.now + int64(max(time.Minute, 2*n.timing.Deadtime)+n.timing.Takeover)
		for _, i := range n.instances() {
			i.rogue = i.rogue || i.active && n.survivesALie(i.rsc) || i.rsc.address && i.elsewhere() && n.putsBack(i)
		}
	}
	n.spectre = false
}
