package cli

import (
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Exit codes as Pacemaker's tools use them (crm_error --exit).
const (
	ExitOK            = exitcode.OK
	ExitError         = exitcode.Error
	ExitInvalid       = exitcode.Invalid
	ExitUnimplemented = exitcode.Unimplemented
	ExitPrivileges    = exitcode.Privileges
	ExitNotConfigured = exitcode.NotConfigured
	ExitUsage         = exitcode.Usage
	ExitDataErr       = exitcode.DataErr
	ExitNoInput       = exitcode.NoInput
	ExitNoHost        = exitcode.NoHost
	ExitUnavailable   = exitcode.Unavailable
	ExitSoftware      = exitcode.Software
	ExitCantCreate    = exitcode.CantCreate
	ExitIOErr         = exitcode.IOErr
	ExitTempFail      = exitcode.TempFail
	ExitProtocol      = exitcode.Protocol
	ExitNoPerm        = exitcode.NoPerm
	ExitConfig        = exitcode.Config
	ExitFatal         = exitcode.Fatal
	ExitDisconnect    = exitcode.Disconnect
	ExitOld           = exitcode.Old
	ExitNoSuchObject  = exitcode.NoSuchObject
	ExitQuorum        = exitcode.Quorum
	ExitUnsafe        = exitcode.Unsafe
	ExitExists        = exitcode.Exists
	ExitMultiple      = exitcode.Multiple
	ExitTimeout       = exitcode.Timeout
)

// Exit is an error with an exit code: Code and Err. An empty message prints nothing.
type Exit = exitcode.Exit

// Exitf returns an Exit with a formatted message.
func Exitf(code int, format string, a ...any) error { return exitcode.Errorf(code, format, a...) }

// ExitCode returns the exit code of an error: that of an Exit in its chain,
// otherwise ExitError.
func ExitCode(err error) int { return exitcode.Of(err) }
