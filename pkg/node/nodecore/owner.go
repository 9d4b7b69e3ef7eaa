package nodecore

import "time"

// ownership keeps the membership layer informed of whether this node runs anything exclusive.
type ownership struct {
	// current: no result or rule has come since it was told. next limits the cost with thousands of resources.
	current bool
	next    time.Time
}

func (n *Node) tellOwnership(now time.Time) {
	if o := &n.ownership; !o.current && !now.Before(o.next) {
		o.current, o.next = true, now.Add(time.Second)
		n.host.SetOwner(len(n.exclusive()) > 0)
	}
}
