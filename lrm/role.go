package lrm

// loseRole notes an operation that was killed with its daemon, if it was changing a role.
func (c *Core) loseRole(op *Op) {
	if a := c.active.m[op.Resource]; a != nil && (op.Name == "promote" || op.Name == "demote") {
		a.promoted, a.op.RoleLost = true, true
		c.noteActive(op.Resource)
	}
}

// judgeRole has a probe report such a resource as a failed primary, which the cluster demotes and
// stops before it promotes another. Of an unmanaged one the administrator has the probe believed.
func (c *Core) judgeRole(r *Result) {
	a := c.active.m[r.Op.Resource]
	switch {
	case a == nil || !a.op.RoleLost || r.Status != Done:
	case r.Op.Name == "demote" && r.RC == OK, probe(&r.Op) && r.Op.Unmanaged:
		a.op.RoleLost = false
		c.noteActive(r.Op.Resource)
	case probe(&r.Op) && running(r.RC):
		r.RC, r.ExitReason = FailedPromoted, "a change of its role was killed when the cluster daemon died"
	}
}
