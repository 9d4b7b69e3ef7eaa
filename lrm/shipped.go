package lrm

import (
	"errors"
	"maps"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/pkg/config/haresources"
)

// resolveShipped turns an operation of one of Heartbeat's resource scripts that is
// neither installed nor built in into one of the OCF agent which that script calls.
func (l *LRM) resolveShipped(op *lrmcore.Op) {
	if op.Class != "heartbeat" {
		return
	}
	r := haresources.Resource{Script: op.Type, Args: script.Positional(op.Params)}
	if _, builtin := l.cfg.Registry(op.Class, op.Provider, op.Type); builtin || !r.Shipped() {
		return
	}
	if _, _, err := l.scripts.Find(op); !errors.Is(err, proc.ErrNotFound) {
		return
	}
	params := map[string]string{}
	maps.Copy(params, op.Params)
	named, _ := r.OCFParams()
	for _, p := range named {
		params[p.Name] = p.Value
	}
	op.Class, op.Provider, op.Params = "ocf", "heartbeat", params
}
