package daemon

import (
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/daemon/guard"
)

// takeCuts remembers what the guard has cut short. Owner goroutine only.
func (d *Daemon) takeCuts() { d.cut(guard.TakeCuts(d.opts.RunDir)) }

func (d *Daemon) cut(cuts []guard.Cut) {
	for _, c := range cuts {
		d.cutShort[c.Resource] = c.String()
	}
}

// wellAgain forgets that a resource was cut short: an operation of it has
// succeeded since.
func (d *Daemon) wellAgain(r *lrmcore.Result) {
	if r.Status == lrmcore.Done && r.RC == lrmcore.OK && r.Op.TransitionKey != "" {
		delete(d.cutShort, r.Op.Resource)
	}
}
