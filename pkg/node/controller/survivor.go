package controller

import (
	"maps"
	"slices"
	"time"
)

// CheckFenced notes which members are still heard although a device has reported their fencing.
// It is due before each [Machine.Tick].
func (m *Machine) CheckFenced(now time.Time, hears func(node string) bool) {
	// Heartbeats that queued up during a pause of this daemon may be older than the fencing, so a pause counts as one tick.
	step := min(now.Sub(m.fencedChecked), time.Second)
	m.fencedChecked = now
	if len(m.shot) == 0 {
		return
	}
	for _, node := range slices.Sorted(maps.Keys(m.shot)) {
		s := m.shot[node]
		if s.lost || s.storage || m.survived(s) || s.life != m.lives[node] || !hears(node) {
			continue
		}
		s.heardFor += min(step, now.Sub(s.at))
		if m.shot[node] = s; m.survived(s) {
			m.warn("tengine", "%s is still heard a deadtime after its fencing: check what the devices switch; if it is lost, it is fenced again", node)
		}
	}
}

// survived reports whether a member was heard for so long after a device's success that a later
// silence can have another cause, such as a partition.
func (m *Machine) survived(s shot) bool { return s.heardFor > m.cfg.Deadtime }
