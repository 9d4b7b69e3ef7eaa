package lrm

import (
	"errors"

	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/unit"
)

// Sentinel errors of this package.
var (
	// ErrName indicates a resource or agent name that could lead out of the agents' folders.
	ErrName = proc.ErrName
	// ErrNotFound indicates that there is neither a script nor a built-in agent.
	ErrNotFound = proc.ErrNotFound
	// ErrClass indicates a class of agents that cannot be executed.
	ErrClass = proc.ErrClass
	// ErrSystemd indicates that systemd could not be asked.
	ErrSystemd = unit.ErrSystemd
	// ErrClosed indicates that the resource manager was closed.
	ErrClosed = errors.New("local resource manager is closed")
	// errCut ends an operation because everything is being released.
	errCut = errors.New("ended because all resources are being released")
)
