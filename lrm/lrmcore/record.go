package lrmcore

// Leftover is what an earlier daemon of this boot left on this node.
type Leftover struct {
	// Op made the resource active, or was being executed.
	Op Op
	// InFlight tells that the operation's end is not known. Its script, if it
	// still ran and was no stop, was killed, as nobody would learn its result.
	InFlight bool
	// Active tells that the resource was believed active, Promoted that it was, or
	// may have been, in the promoted role.
	Active, Promoted bool
}

// Change is what the core has recorded for the guard and the next daemon.
type Change struct {
	// Begin and End are the call id of a state-changing operation.
	Begin int `json:"begin,omitempty"`
	End   int `json:"end,omitempty"`
	// Active and Inactive name a resource; Promoted tells its role.
	Active   string `json:"active,omitempty"`
	Promoted bool   `json:"promoted,omitempty"`
	Inactive string `json:"inactive,omitempty"`
	Op       *Op    `json:"op,omitempty"`
}

// ReserveError indicates a journal that is complete, but has no room for more resources.
type ReserveError struct{ Err error }

func (e ReserveError) Error() string { return e.Err.Error() }

func (e ReserveError) Unwrap() error { return e.Err }

// LoseStop notes a stop whose result died with its daemon. The next stop empties the cgroup, but
// nothing shows whether a service out of reach is still stopping. Its stop counts as killed if it probably was.
func (c *Core) LoseStop(resource string, probablyKilled bool) {
	if a := c.active.m[resource]; a != nil {
		a.doubtful = true
		a.op.StopLost, a.op.StopKilled = true, a.op.StopKilled || probablyKilled && a.op.Unreachable
		c.noteActive(resource)
	}
}

// MarkUnreachable records the active resources that have turned out to be out of reach.
func (c *Core) MarkUnreachable(outOfReach func(*Op) bool) {
	for _, name := range c.active.names() {
		if a := c.active.m[name]; !a.op.Unreachable && outOfReach(&a.op) {
			a.op.Unreachable = true
			c.noteActive(name)
		}
	}
}
