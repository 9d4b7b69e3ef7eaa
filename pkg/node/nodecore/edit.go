package nodecore

import (
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// editPause is the pause before a change is sent to the next DC.
const editPause = 50 * time.Millisecond

// clientEdit is a change that a client waits for.
type clientEdit struct {
	id       string
	op       []byte
	reply    Reply
	deadline time.Time
	// retryAt is when it is, or was last, repeated; zero during the first attempt.
	retryAt time.Time
}

// Edit asks for a client's change; id may be "". reply is called once, from any goroutine. A change
// that a new view interrupts is repeated under the same id, so it takes effect once. Agents rely on
// that: some ignore the exit code and wait for their value to appear.
func (n *Node) Edit(id string, op []byte, reply Reply) {
	if id == "" {
		id = n.host.NewID()
	}
	n.tryEdit(clientEdit{id: id, op: op, reply: reply, deadline: n.host.Now().Add(EditTimeout)})
}

func (n *Node) tryEdit(e clientEdit) {
	now := n.host.Now()
	n.Edits.EditWithin(now, e.deadline.Sub(now), e.id, e.op, func(code int, text string) {
		switch retryAt := n.host.Now().Add(editPause); {
		case code == exitcode.Timeout && retryAt.Before(e.deadline):
			e.retryAt = retryAt
			n.host.Later(func() { n.retries = append(n.retries, e) })
		case !e.retryAt.IsZero() && (code == exitcode.Timeout || code == exitcode.Quorum || code == exitcode.IOErr):
			e.reply(EditOutcome(agree.ErrUnknown)) // an earlier attempt may have succeeded
		default:
			e.reply(code, text)
		}
	})
}

func (n *Node) retryEdits(now time.Time) {
	for len(n.retries) > 0 && !now.Before(n.retries[0].retryAt) {
		e := n.retries[0]
		n.retries = n.retries[1:]
		n.tryEdit(e)
	}
}
