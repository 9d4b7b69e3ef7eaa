package daemon

import (
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// startPoll is how often the address of a slow start is looked for.
const startPoll = 250 * time.Millisecond

// watchStart includes an address in the renewals while its start lasts. A script adds it without a
// lifetime, and the one that a built-in agent gives it may end before the announcements do.
func (a *addresses) watchStart(op *lrmcore.Op) {
	if op.Name != "start" || !agents.IsAddress(op.Class, op.Provider, op.Type) {
		return
	}
	ip, ok := agents.AddressKey(op.Class, op.Provider, op.Type, op.Params)
	if !ok {
		return
	}
	var look func()
	look = func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		if a.starting[op.Resource] != op {
			return
		}
		a.held[op.Resource] = ip
		if a.any.Store(true); a.ends[ip] == 0 {
			a.poke()
			time.AfterFunc(startPoll, look)
		}
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.starting[op.Resource] = op
	time.AfterFunc(startPoll, look)
}
