package runner

import (
	"os"
	"os/signal"
	"syscall"
)

// OutlastStop prepares a command that stops resources and has more to do afterwards. Otherwise the stop could
// end it, and leave them stopped: an unmount kills what works in its directory, and a login ends with its address.
// Relative paths must have been read.
func OutlastStop() {
	signal.Ignore(syscall.SIGHUP, syscall.SIGPIPE)
	_ = os.Chdir("/") // the command can go on without that
}
