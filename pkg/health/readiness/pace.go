package readiness

import (
	"time"

	"golang.org/x/sys/unix"
)

const (
	// smallCluster is the number of resources up to which each round checks all.
	smallCluster = 25
	// roundBudget is the processor time that a larger cluster gives the deep checks of a round.
	roundBudget = 200 * time.Millisecond
	// restFactor keeps the rounds to 0.5 % of a core.
	restFactor = 200
)

// Rest returns the pause after a round that cost so much processor time, its children included.
func Rest(cost time.Duration, resources int) time.Duration {
	if resources <= smallCluster {
		return time.Minute
	}
	return max(30*time.Second, cost*restFactor)
}

// Recheck returns the pause after a round that found a fault, so that its repair is seen soon.
func Recheck(cost time.Duration, resources int) time.Duration {
	if resources <= smallCluster {
		return min(Rest(cost, resources), max(10*time.Second, cost*restFactor/4))
	}
	return Rest(cost, resources)
}

// Settle returns how long after a round that cost so much a change may bring about the next.
func Settle(cost time.Duration) time.Duration { return min(cost*20, 30*time.Second) }

// cpuTime is the processor time of this process and of the children that have ended.
func cpuTime() (total time.Duration) {
	for _, who := range []int{unix.RUSAGE_SELF, unix.RUSAGE_CHILDREN} {
		var u unix.Rusage
		if unix.Getrusage(who, &u) == nil {
			total += time.Duration(u.Utime.Nano() + u.Stime.Nano())
		}
	}
	return total
}
