// Package script is the executor's driver for agents that are programs. Each resource has a cgroup
// (contain.go). What its agent leaves running lives on until the resource stops (terminate.go),
// also across daemons (takeover.go).
package script

import (
	"log/slog"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// Driver runs scripts. Its fields must not change once it is in use.
type Driver struct {
	// These are as in the executor's Config.
	Self                          string
	OCFRoot, LSBDir, HeartbeatDir string
	RunDir, ToolsDir              string
	ExtraEnv                      []string
	FeatureSet, LogFacility       string
	Logger                        *slog.Logger
	StopsKilled                   bool
	Began                         func(op lrmcore.Op, pid int)

	// Journal records the process of each operation that changes a state.
	Journal *journal.Journal
	// Stdout and Stderr, if set, also get what agents print.
	Stdout, Stderr *proc.Tail

	// orphans are the stops that an earlier daemon left running, by resource. Only [Driver.TakeOver] changes it.
	orphans map[string]orphanStop
}
