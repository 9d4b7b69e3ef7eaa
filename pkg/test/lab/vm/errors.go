package vm

import "errors"

var (
	// ErrMissing says that a program or package is not on this computer.
	ErrMissing = errors.New("missing here")
	// ErrDown is returned by everything that needs a machine which is off, and by
	// processes whose machine ended or was reset under them.
	ErrDown = errors.New("the machine is down")
	// ErrUp is returned by Boot for a machine that runs.
	ErrUp = errors.New("the machine is up already")
)
