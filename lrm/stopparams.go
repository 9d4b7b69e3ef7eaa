package lrm

import "maps"

// SetStopParams takes the new [Op.StopParams] of some primitives, so that a stop without a DC has them too.
func (l *LRM) SetStopParams(changed map[string]map[string]string) {
	l.post(func() { l.core.SetStopParams(changed) })
}

// SetStopParams is [LRM.SetStopParams].
func (c *Core) SetStopParams(changed map[string]map[string]string) {
	for _, name := range c.active.names() {
		if params, ok := changed[base(name)]; ok && !maps.Equal(c.active.m[name].op.StopParams, params) {
			c.active.m[name].op.StopParams = params
			c.noteActive(name)
		}
	}
}
