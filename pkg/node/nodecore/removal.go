package nodecore

import (
	"fmt"

	"github.com/quorate/quorate/ccm/agree"
)

// votingHost refuses to remove a node that may still run resources: nothing would wait
// for it afterwards. Writes of registers have their own checks.
type votingHost struct {
	editHost
	node *Node
}

func (h votingHost) Propose(id string, op []byte, done func(error)) {
	if h.node.takeWrite(id, op, done) {
		return
	}
	if c, ok := DecodeVoter(op); ok && c.Remove {
		if h.node.takeTerms(); h.node.Controller.Unproven(c.Name).Longest() > 0 {
			done(fmt.Errorf("%[1]s may still be running resources; power it off, then run quorate fence confirm %[1]s: %[2]w", c.Name, agree.ErrVoters))
			return
		}
	}
	h.editHost.Propose(id, op, done)
}
