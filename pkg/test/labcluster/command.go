package labcluster

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/test/lab"
)

// RunCommand runs the body of a command where it may build a lab, which without root means
// running the program again (see [lab.Enter]). A signal ends the body's context, so that it can clean up.
func RunCommand(ctx context.Context, name string, body func(context.Context) error) error {
	inside, code, err := lab.Enter()
	if err == nil && inside {
		ctx, cancel := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
		defer cancel()
		err = body(ctx)
	}
	if err != nil {
		return exitcode.Errorf(exitcode.Error, "%s: %w", name, err)
	}
	if !inside && code != 0 {
		return &exitcode.Exit{Code: code}
	}
	return nil
}
