package nodecore

import (
	"fmt"
	"log/slog"

	"github.com/quorate/quorate/pkg/node/controller"
)

// Tags of the messages between nodes: their first byte. The daemon has more.
const (
	tagController = 'c'
	tagEdit       = 'e'
	tagFlush      = 'f'
	// The DC asks a voter whether it stores registers, and the voter says that it does.
	tagAskRegisters = 'r'
	tagRegisters    = 'R'
)

// ControlPayload is a message of the controller as it travels.
func ControlPayload(e controller.Send) []byte { return append([]byte{tagController}, e.Payload()...) }

// editHost is a host as [Edits] sees it.
type editHost struct{ Host }

func (h editHost) SendEdit(to string, payload []byte) {
	h.Send(to, append([]byte{tagEdit}, payload...))
}

// Message takes a message of a member, which is not empty.
func (n *Node) Message(from string, payload []byte) error {
	switch body := payload[1:]; payload[0] {
	case tagController:
		n.inTurn(func() {
			if err := n.Controller.Message(n.host.Now(), from, body); err != nil {
				n.host.Log(slog.LevelWarn, "crmd", err.Error())
			}
		})
	case tagEdit:
		return n.Edits.Message(from, body)
	case tagAskRegisters:
		n.host.Send(from, []byte{tagRegisters})
	case tagRegisters:
		n.noteCapable(from)
	case tagFlush:
		n.attributeEffects(n.attrs.Flush(string(body)))
	default:
		return fmt.Errorf("message of an unknown kind %q from %s dropped: another version of the program?", payload[0], from)
	}
	return nil
}

// Control is Message for a message of a controller in the same process.
func (n *Node) Control(from string, e controller.Send) {
	n.inTurn(func() { n.Controller.Take(n.host.Now(), from, e) })
}

// inTurn delivers a message to the controller, unless the join is being held back.
func (n *Node) inTurn(deliver func()) {
	if n.release.running {
		n.CheckLease()
	}
	if n.release.holdsJoin || n.serving.holdsJoin {
		n.release.messages = append(n.release.messages, deliver)
		return
	}
	deliver()
}

// deliverHeld delivers the messages that were held back, unless they still are.
func (n *Node) deliverHeld() {
	if r := &n.release; !r.holdsJoin && !n.serving.holdsJoin {
		messages := r.messages
		r.messages = nil
		for _, deliver := range messages {
			deliver()
		}
	}
}
