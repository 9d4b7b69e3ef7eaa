package exclusion

// Orphan is the state of a guard whose daemon is dead.
type Orphan struct {
	// Holds tells that the journal lists a resource that has to go.
	Holds bool
	// Due tells that no new daemon may keep the resources: the lease has ended or was given up.
	Due bool
	// Awaited tells that the daemon restarts in place, and that all it holds is served without quorum.
	Awaited bool
	// Stopping tells that the guard has begun to stop them, Stopped that each has an outcome.
	Stopping, Stopped bool
}

// Duty is what a guard without a daemon does next.
type Duty int

// Values of Duty.
const (
	// Wait is to look again soon.
	Wait Duty = iota
	// Stop is to begin the stop sequence.
	Stop
	// Finish is to exit with everything released.
	Finish
	// GiveUp is to exit with an error: the guard could neither stop nor reset.
	GiveUp
)

// Duty decides what follows the verdict of a look once the daemon is dead.
func (w *Watch) Duty(v Verdict, o Orphan) Duty {
	switch {
	case !o.Stopping && !o.Holds, o.Stopped && v.PetUntil == Never:
		return Finish
	case o.Stopped && v.Next == Never:
		return GiveUp
	case !o.Stopping && (o.Due && (!o.Awaited || v.Hung) || w.Pending()):
		return Stop
	}
	return Wait
}
