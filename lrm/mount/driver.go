// Package mount is the executor's driver for file systems. Their agents mount and unmount them; it
// removes what a stop has missed, uses force, and asks the kernel whether a device is free.
package mount

import (
	"log/slog"
	"sync"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// Driver releases file systems. Its fields must not change once it is in use.
type Driver struct {
	Logger *slog.Logger
	// Journal tells what else is active on this node.
	Journal *journal.Journal
	// Env returns what a built-in agent sees of an operation. ForceEnv also logs its messages as those of force.
	Env, ForceEnv func(*lrmcore.Op) agents.Env
	// Releaser returns what takes a resource away without its agent.
	Releaser func(*lrmcore.Op) (agents.Releaser, bool)

	// unmounted are the file systems whose agent has reported a stop since their last start.
	unmounted sync.Map
	// onFirstDevice has the file systems that [Driver.BeforeUnmount] has found on the device of their start.
	onFirstDevice sync.Map
}
