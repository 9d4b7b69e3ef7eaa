package lrm

import "github.com/quorate/quorate/lrm/lrmcore"

// The class stonith: a fencing device is active on a node when its agent has
// answered there. Nothing is left behind in the system, so what is active is known to
// this program alone, and a stop has nothing to do.

// device answers an operation on a fencing device for which no agent is needed.
func (l *LRM) device(op *lrmcore.Op) (rc int, answered bool) {
	switch {
	case op.Name == "stop":
		l.devices.Delete(op.Resource)
		return lrmcore.OK, true
	case op.Name == "monitor" && op.Interval == 0:
		if _, active := l.devices.Load(op.Resource); !active {
			return lrmcore.NotRunning, true
		}
		return lrmcore.OK, true
	}
	return 0, false
}

// inheritDevices keeps active what an earlier daemon has started, so that nothing which depends on it restarts.
func (l *LRM) inheritDevices(left []lrmcore.Leftover) {
	for _, d := range left {
		if d.Op.Class == "stonith" && d.Active && !d.InFlight && !d.Op.NeverRan {
			l.devices.Store(d.Op.Resource, true)
		}
	}
}
