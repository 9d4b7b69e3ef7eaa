package lrm

import (
	"context"
	"log/slog"
	"net/netip"
	"path/filepath"
	"runtime"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// Config says what a local resource manager works with. The zero value of each
// field but Registry is usable.
type Config struct {
	// Self is the name of this node.
	Self string
	// OCFRoot holds resource.d/PROVIDER/TYPE; default /usr/lib/ocf.
	OCFRoot string
	// LSBDir holds init scripts, default /etc/init.d; HeartbeatDir holds scripts
	// of class heartbeat, default /etc/ha.d/resource.d.
	LSBDir, HeartbeatDir string
	// RunDir is HA_RSCTMP: agents keep state there, and this package its
	// journal. Default /run/resource-agents. It must not survive a reboot.
	RunDir string
	// SystemBus is the address of the bus on which systemd answers; default the
	// system's. UnitDir and SystemdDir are systemd's lasting and volatile directories
	// of units, default /etc/systemd/system and /run/systemd/system.
	SystemBus, UnitDir, SystemdDir string
	// ToolsDir is where agents find crm_attribute and the like (HA_SBIN_DIR, and
	// first in PATH); "" leaves the system's folders.
	ToolsDir string
	// ExtraEnv is added to the environment of every agent, as NAME=VALUE.
	ExtraEnv []string
	// Registry returns built-in agents; default [agents.Lookup].
	Registry func(class, provider, typ string) (agents.Agent, bool)
	// FeatureSet is given to agents as crm_feature_set; default 3.16.2.
	FeatureSet string
	// LogFacility is given to agents; default daemon.
	LogFacility string
	Logger      *slog.Logger
	// MaxParallel bounds the operations executed at one time
	// (node-action-limit); default twice the number of processors, at least 4.
	MaxParallel int
	// LoadThreshold is the load of a processor beyond which fewer operations run
	// (load-threshold); 0 is 0.8, a negative value looks at no load.
	LoadThreshold float64
	// Gate is asked at the moment of execution of operations that make a
	// resource active here (start, promote, migrate_from). An error refuses.
	// It is called from several goroutines.
	Gate func(op lrmcore.Op) error
	// OwnAddress tells an address that belongs to this machine for good. No agent is called for it,
	// unless an earlier daemon has left it running as a resource. It is called from several goroutines.
	OwnAddress func(ip netip.Addr, nic string) bool
	// Before is called just before an operation that changes the state of a
	// resource (not a monitor) is executed here, After with what came of any
	// operation. Both are called from several goroutines and hold the operation
	// up.
	Before func(op lrmcore.Op)
	After  func(r lrmcore.Result)
	// Excused is asked when the repeat of a monitor has failed. If it says so, that result is dropped and the monitor soon runs again.
	Excused func(op *lrmcore.Op) bool
	// Forcing is called just before an address or a mount is taken away by force.
	Forcing func(op lrmcore.Op)
	// Began tells which process executes an operation that changes the state of a
	// resource, once there is one: built-in agents may have none. It is called like
	// Before.
	Began func(op lrmcore.Op, pid int)
	// Insist is given the result of each stop that has failed and was not killed. It may have
	// more operations executed, each with its own time limit; the last stop among them counts,
	// whatever it returns. The slot of the stop stays taken. nil: what failed has failed.
	Insist func(ctx context.Context, r lrmcore.Result, execute func(op lrmcore.Op) lrmcore.Result) lrmcore.Result
	// Lifetime is what built-in agents are told of how long an address may last
	// without this process; see [agents.Env].
	Lifetime func() (seconds int, may bool)
	// LifetimeWithoutLease takes its place for an operation with [Op.WithoutLease].
	LifetimeWithoutLease int
	// StopsKilled tells that whatever ended the earlier daemon may have killed its stops too.
	StopsKilled bool
	// SetAttribute sets a transient attribute of this node for built-in agents.
	SetAttribute func(name, value string)
}

func (c Config) withDefaults() Config {
	def := func(s *string, v string) {
		if *s == "" {
			*s = v
		}
	}
	def(&c.OCFRoot, "/usr/lib/ocf")
	def(&c.LSBDir, "/etc/init.d")
	def(&c.HeartbeatDir, filepath.Join(paths.Config, "resource.d"))
	def(&c.RunDir, agents.DefaultRunDir)
	def(&c.UnitDir, "/etc/systemd/system")
	def(&c.SystemdDir, "/run/systemd/system")
	def(&c.FeatureSet, "3.16.2")
	def(&c.LogFacility, "daemon")
	if c.Registry == nil {
		c.Registry = agents.Lookup
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.LoadThreshold == 0 {
		c.LoadThreshold = defaultThreshold
	}
	if c.MaxParallel <= 0 {
		c.MaxParallel = max(4, 2*runtime.NumCPU())
	}
	return c
}
