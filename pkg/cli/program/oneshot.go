package program

import (
	"os"
	"runtime/debug"
)

// Memory settings of commands that end as soon as they have their result.
const (
	oneShotPercent = 400
	oneShotLimit   = 600 << 20 // bytes
)

// collectSeldom makes a command collect garbage seldom until it is big: most runs end
// before it would pay. GOGC and GOMEMLIMIT of the environment have precedence.
func collectSeldom() {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(oneShotPercent)
		debug.SetMemoryLimit(oneShotLimit)
	}
}
