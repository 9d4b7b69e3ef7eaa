package controller

import (
	"maps"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/register"
)

// Registers takes, on the DC, the registers that a quorum has stored, and tells the members at once.
func (m *Machine) Registers(now time.Time, stored register.Set) {
	m.now = now
	if m.dc == nil {
		return
	}
	for _, mem := range m.view.Members {
		if mem.Name != m.cfg.Self {
			m.send(mem.Name, &message{Kind: msgRegisters, Registers: stored})
		}
	}
	if !maps.Equal(m.registers, stored) {
		m.showRegisters(stored)
		// A promotion writes its register, so that must not abort the transition.
		m.dc.newRegisters = true
		m.advance()
	}
}

func (m *Machine) showRegisters(stored register.Set) {
	m.registers = stored
	m.do(StatusChanged{})
}

// ShowsRegisters reports whether the status has any register.
func (m *Machine) ShowsRegisters() bool { return len(m.registers) > 0 }

func (m *Machine) withRegisters(root *cib.Element) *cib.Element {
	if !m.ShowsRegisters() {
		return root
	}
	status := root.First("status")
	return root.WithReplaced(status, status.WithChild(m.registers.Element()))
}

// IsDown reports whether a lost node was fenced, was confirmed to be off or has left in order.
func (m *Machine) IsDown(node string) bool { return m.fences.IsDown(node) }
