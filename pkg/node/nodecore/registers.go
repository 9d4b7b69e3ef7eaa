package nodecore

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/cib/register"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// A change is applied before it is committed, and may still be taken back. Whoever reads a register
// acts on it, so the status shows only those that the DC has found to be stored.

// voterPatience is how long a write waits for the voters to say that they store registers.
const voterPatience = 2 * time.Second

// registrar is what a node needs to take writes of registers as the DC.
type registrar struct {
	// capable are the voters that store registers. One of version 0.3.0 would acknowledge a write and drop it.
	capable map[string]uint64
	// held are the writes that wait for voters to say so.
	held []heldWrite
	// shown were last handed to the controller, in the view shownIn; checking tells that newer ones are on their way.
	shown    *registerState
	shownIn  ccm.Instance
	checking bool
	retryAt  time.Time
}

type heldWrite struct {
	id    string
	write registerWrite
	until time.Time
	done  func(error)
}

// Store replaces the register of a primitive if it has the revision expect. reply is called once, from any
// goroutine. The code [exitcode.Old] is a conflict, [exitcode.Timeout] an unknown outcome, and any other a refusal.
func (n *Node) Store(primitive string, expect uint64, value string, reply func(revision uint64, code int, text string)) {
	if len(value) > register.MaxValue || !utf8.ValidString(value) || strings.ContainsFunc(value, func(r rune) bool { return !unicode.IsGraphic(r) }) {
		reply(0, exitcode.DataErr, fmt.Sprintf("a register holds one line of text of at most %d bytes", register.MaxValue))
		return
	}
	// The time keeps revisions apart where history is lost, as by a recovery or a restored backup.
	now, dc := n.host.Now(), n.view.DC
	revision := max(expect+1, n.state.registers.Load().Dropped+1, uint64(max(0, now.UnixMilli())))
	write := registerWrite{Primitive: primitive, Expect: expect, Register: register.Register{Revision: revision, Value: value}}
	n.Edits.Edit(now, n.host.NewID(), write.encode(), func(code int, text string) {
		switch code {
		case 0:
			reply(revision, 0, "")
			return
		case exitcode.DataErr: // it could not read the change
			code, text = exitcode.Unavailable, tooOld(dc).Error()
		case exitcode.Quorum:
			text = "the record of " + primitive + " cannot be changed without quorum"
		case exitcode.Timeout:
			text = "no quorum has confirmed the record of " + primitive
		}
		reply(0, code, text)
	})
}

func tooOld(voter string) error {
	return fmt.Errorf("%s does not answer, or runs a version that cannot store the record: upgrade Quorate there, and restart it", voter)
}

// takeWrite takes a change for the DC, and reports whether it is the write of a register.
func (n *Node) takeWrite(id string, change []byte, done func(error)) bool {
	text, ok := bytes.CutPrefix(change, writeHead)
	if !ok {
		return false
	}
	w, err := unpack[registerWrite](text)
	if err != nil {
		done(err)
		return true
	}
	n.askVoters()
	n.registrar.held = append(n.registrar.held, heldWrite{id, w, n.host.Now().Add(voterPatience), done})
	n.proposeWrites()
	return true
}

// silentVoters returns those in the view that have not said that they store registers.
func (n *Node) silentVoters() (names []string) {
	for _, m := range slices.Concat(n.view.Members, n.view.PresentArbiters) {
		if m.Name != n.self && n.registrar.capable[m.Name] != m.Incarnation {
			names = append(names, m.Name)
		}
	}
	return names
}

func (n *Node) askVoters() {
	for _, name := range n.silentVoters() {
		n.host.Send(name, []byte{tagAskRegisters})
	}
}

// ArbiterAnswer returns what an arbiter answers to a message, or nil.
func ArbiterAnswer(payload []byte) []byte {
	if bytes.Equal(payload, []byte{tagAskRegisters}) {
		return []byte{tagRegisters}
	}
	return nil
}

func (n *Node) noteCapable(voter string) {
	for _, m := range slices.Concat(n.view.Members, n.view.PresentArbiters) {
		if m.Name == voter {
			n.registrar.capable[voter] = m.Incarnation
		}
	}
}

// unfencedPeer returns the other half of a pair if it may have a newer register, or go on with an older one.
func (n *Node) unfencedPeer() string {
	for _, node := range n.view.Lost {
		if n.view.Apart && !n.Controller.IsDown(node) {
			return node
		}
	}
	return ""
}

// writeRefusal returns why this view takes no write, or nil.
func (n *Node) writeRefusal() error {
	if peer := n.unfencedPeer(); peer != "" {
		return fmt.Errorf("%[1]s may have a newer record or go on with this one: wait until it is back or fenced, or power it off and run quorate fence confirm %[1]s", peer)
	}
	absent := slices.Concat(n.view.Lost, slices.DeleteFunc(slices.Clone(n.view.Arbiters), func(name string) bool {
		return slices.ContainsFunc(n.view.PresentArbiters, func(m ccm.Member) bool { return m.Name == name })
	}))
	if len(absent) > 0 && !n.state.registers.Load().used() {
		return fmt.Errorf("the first record needs all nodes and arbiters, to check that their versions can store it: start or remove %s", strings.Join(absent, ", "))
	}
	return nil
}

// proposeWrites replicates or refuses the held writes that need wait no longer.
func (n *Node) proposeWrites() {
	if len(n.registrar.held) == 0 {
		return
	}
	held, silent, refusal, view := n.registrar.held, n.silentVoters(), n.writeRefusal(), n.view.Instance
	n.registrar.held = nil
	for _, h := range held {
		switch {
		case refusal != nil:
			h.done(refusal)
		case len(silent) == 0:
			h.write.Alone = n.view.Apart && len(n.view.Lost) > 0
			n.host.Propose(h.id, h.write.encode(), func(err error) {
				if err != nil {
					h.done(err)
					return
				}
				n.host.Later(func() { n.host.AfterStored(view, h.done) })
			})
		case n.host.Now().After(h.until):
			h.done(tooOld(silent[0]))
		default:
			n.registrar.held = append(n.registrar.held, h)
		}
	}
}

// showRegisters has the DC hand the registers to its controller, once they are stored.
func (n *Node) showRegisters() {
	r, latest, view := &n.registrar, n.state.registers.Load(), n.view.Instance
	if !n.view.Quorum || n.view.DC != n.self {
		r.shown = nil
		return
	}
	if r.checking || r.shown == latest && r.shownIn == view || !latest.used() && !n.Controller.ShowsRegisters() {
		return
	}
	if n.unfencedPeer() != "" || r.shownIn == view && n.host.Now().Before(r.retryAt) {
		return
	}
	if r.shownIn != view { // while they are all alive, so that a later write need not wait for one that has died
		n.askVoters()
	}
	r.checking, r.shown, r.shownIn = true, latest, view
	n.host.AfterStored(view, func(err error) {
		if r.checking = false; err != nil {
			r.shown, r.retryAt = nil, n.host.Now().Add(editPause)
		} else if n.view.Instance == view {
			n.Controller.Registers(n.host.Now(), latest.Values)
		}
	})
}
