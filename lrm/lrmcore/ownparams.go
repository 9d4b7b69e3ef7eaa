package lrmcore

import (
	"maps"

	"github.com/quorate/quorate/cib"
)

// OwnParams are the instance attributes of a resource's operations, by the name of the operation.
type OwnParams map[string]map[string]string

// SetOwnParams takes the new [Op.OwnParams] of some primitives.
func (c *Core) SetOwnParams(changed map[string]OwnParams) {
	for _, name := range c.active.names() {
		if params, ok := changed[cib.BaseID(name)]; ok && !maps.EqualFunc(c.active.m[name].op.OwnParams, params, maps.Equal) {
			c.active.m[name].op.OwnParams = params
			c.noteActive(name)
		}
	}
}

// inheritWithOwn gives an operation the parameters that its resource was started with, and then its own.
func (op *Op) inheritWithOwn(started *Op) {
	op.Inherit(started)
	maps.Copy(op.Params, started.OwnParams[op.Name])
	maps.Copy(op.Params, op.OwnParams[op.Name])
}
