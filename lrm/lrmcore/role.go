package lrmcore

// LoseRole notes an operation whose effect is not known, if it was changing a role. A demotion
// cannot promote: what was unpromoted before it, as after a refused promotion, gets no deadline.
func (c *Core) LoseRole(op *Op) {
	if a := c.active.m[op.Resource]; a != nil && (op.Name == "promote" || op.Name == "demote" && a.promoted) {
		a.promoted, a.op.RoleLost = true, true
		c.noteActive(op.Resource)
	}
}

// judgeRole has a probe report such a resource as a failed primary, which the cluster demotes and
// stops before it promotes another. After a cleanup of an unmanaged one the probe is believed.
func (c *Core) judgeRole(r *Result) {
	a := c.active.m[r.Op.Resource]
	switch demotion := r.Op.Name == "demote"; {
	case a == nil || r.Refused:
	case demotion && a.promoted && !r.Succeeded(), r.Op.Name == "promote" && !Answered(r):
		c.LoseRole(&r.Op)
	case !a.op.RoleLost || r.Status != Done:
	case demotion, IsProbe(&r.Op) && r.Op.Unmanaged && a.cleaned:
		a.op.RoleLost = false
		c.noteActive(r.Op.Resource)
	case IsProbe(&r.Op) && Running(r.RC):
		r.RC, r.ExitReason = FailedPromoted, "a change of its role has failed, or was killed when the cluster daemon died"
	}
}
