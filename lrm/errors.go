package lrm

import (
	"errors"
)

// Sentinel errors of this package.
var (
	// ErrClosed indicates that the resource manager was closed.
	ErrClosed = errors.New("local resource manager is closed")
	// errCut ends an operation because everything is being released.
	errCut = errors.New("ended because all resources are being released")
)
