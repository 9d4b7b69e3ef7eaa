package agree

import (
	"cmp"
	"slices"
	"time"
)

// Awaiter is an [App] that knows the nodes for which it matters how long they have been expired.
type Awaiter interface {
	Awaits(node string) bool
}

// noteAbsence writes to disk what is left of a peer's takeover time since the last echo of this
// node, which is negative once it is over (rule 34). A restart then does not begin the count
// anew. [Machine.confirm] replaces the entry before the next echo leaves.
func (m *Machine) noteAbsence() {
	app, ok := m.rep.app.(Awaiter)
	if !ok || len(m.promisedM) > len(m.order) {
		return
	}
	for _, p := range m.order {
		left, stored := p.until-m.now, cmp.Or(m.takeovers[p.name], m.t.t)
		if left != 0 && stored-left >= max(int64(time.Second), -stored/16) && !hasMember(m.promisedM, p.name) && app.Awaits(p.name) {
			m.takeovers[p.name] = left
			m.out.Write.Takeovers = encodeTakeovers(m.takeovers)
		}
	}
}

// noteFormerMembers remembers who shared the state with this stamp, before a new ballot replaces them.
func (m *Machine) noteFormerMembers(stamp Ballot) {
	if m.lastView == nil {
		m.lastView = map[string]uint64{}
	}
	for name := range m.rep.meta.Born {
		m.lastView[name] = max(m.lastView[name], stamp.Number)
	}
}

// expiredFor returns for how long the nodes outside have looked expired, by the promises of the
// round that this node leads. It counts only together with a certificate.
func (m *Machine) expiredFor(lost []string) map[string]time.Duration {
	if len(lost) == 0 || !m.leads() {
		return nil
	}
	out := map[string]time.Duration{}
	for _, x := range lost {
		var spans []int64
		for _, y := range m.round.members {
			if age := m.age(y.Name, x); age < Never {
				spans = append(spans, age+m.now-m.round.gotAt[y.Name]-m.t.t)
			}
		}
		slices.Sort(spans)
		for _, span := range slices.Backward(spans) {
			if span > 0 && !m.holds(func(n string) bool { return m.now-span < m.oldAt(nil, n, x) }) {
				out[x] = time.Duration(span)
				break
			}
		}
	}
	return out
}
