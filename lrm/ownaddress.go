package lrm

import (
	"slices"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// answerOwnAddress answers for a resource whose address is this machine's own, and reports whether it
// has. An agent would find that address running and remove it for good. The probe's answer is a fatal
// error, so that no other node starts the address either.
func (l *LRM) answerOwnAddress(r *lrmcore.Result) bool {
	op := &r.Op
	ip, ok := agents.AddressKey(op.Class, op.Provider, op.Type, op.Params)
	if !ok || l.cfg.OwnAddress == nil || !l.cfg.OwnAddress(ip, agents.InterfaceOf(op.Params)) || slices.ContainsFunc(l.leftovers, func(x lrmcore.Leftover) bool {
		left, _ := agents.AddressKey(x.Op.Class, x.Op.Provider, x.Op.Type, x.Op.Params)
		return left == ip && !x.Op.NeverRan
	}) {
		return false
	}
	if r.RC, r.Status = lrmcore.OK, lrmcore.Done; op.Name != "stop" {
		r.RC, r.ExitReason = lrmcore.ErrConfigured, ip.String()+" is the permanent address of "+l.cfg.Self+" and cannot float; choose a free address"
	}
	return true
}
