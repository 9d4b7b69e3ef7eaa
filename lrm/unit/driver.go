// Package unit is the executor's driver for units of systemd, the init scripts that hand over to them,
// and containers. Only the cluster starts its units (permit.go), and one is released when it and all
// that stops with it (related.go) are inactive and empty (force.go).
package unit

import (
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/mount"
	"github.com/quorate/quorate/lrm/script"
)

// Driver starts, watches and releases units. Its fields must not change once it is in use.
type Driver struct {
	// These are as in the executor's Config.
	SystemBus, UnitDir, SystemdDir, LSBDir string
	Logger                                 *slog.Logger

	// Journal tells what is active on this node.
	Journal *journal.Journal
	// Scripts finds init scripts, and Mounts frees the disks that stop with a unit.
	Scripts *script.Driver
	Mounts  *mount.Driver
	// Closed is closed when the executor has ended. It is nil for a command beside the cluster.
	Closed <-chan struct{}
	// DeadlineRuns tells that some resource has yet to be released by a deadline.
	DeadlineRuns *atomic.Bool

	config configuredUnits
	// busSlowAt is when the system bus last took longer than busPatience.
	busSlowAt atomic.Pointer[time.Time]
}
