// Package exitcode has the exit codes of the commands, which are also the codes of the
// daemon's answers, and the error that carries one.
package exitcode

import (
	"errors"
	"fmt"
)

// Exit codes as Pacemaker's tools use them (crm_error --exit).
const (
	OK            = 0
	Error         = 1
	Invalid       = 2
	Unimplemented = 3
	Privileges    = 4
	NotConfigured = 6
	Usage         = 64
	DataErr       = 65
	NoInput       = 66
	NoHost        = 68
	Unavailable   = 69
	Software      = 70
	CantCreate    = 73
	IOErr         = 74
	TempFail      = 75
	Protocol      = 76
	NoPerm        = 77
	Config        = 78
	Fatal         = 100
	Disconnect    = 102
	Old           = 103
	NoSuchObject  = 105
	Quorum        = 106
	Unsafe        = 107
	Exists        = 108
	Multiple      = 109
	Timeout       = 124
)

// Exit is an error with an exit code. An empty message prints nothing.
type Exit struct {
	Code int
	Err  error
}

func (e *Exit) Error() string {
	if e.Err == nil {
		return ""
	}
	return e.Err.Error()
}

// Unwrap returns the error behind the exit.
func (e *Exit) Unwrap() error { return e.Err }

// Errorf returns an Exit with a formatted message.
func Errorf(code int, format string, a ...any) error {
	return &Exit{code, fmt.Errorf(format, a...)}
}

// Of returns the exit code of an error: that of an Exit in its chain,
// otherwise Error.
func Of(err error) int {
	if err == nil {
		return OK
	}
	var x *Exit
	if errors.As(err, &x) {
		return x.Code
	}
	return Error
}
