package readiness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/signal"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/cib"
)

// Serve is the process that the daemon starts for a round, in a session of its own. It reads
// a [Round] and writes its [Result]. Both ends are the same binary, so neither is a protocol.
func Serve(ctx context.Context, in io.Reader, out io.Writer, document func(context.Context) (*cib.Element, error)) error {
	ctx, stop := signal.NotifyContext(ctx, unix.SIGTERM)
	defer stop()
	var o Round
	if err := json.NewDecoder(in).Decode(&o); err != nil {
		return fmt.Errorf("reading the daemon's order: %w", err)
	}
	if !o.Asked {
		// Priority is a courtesy, so a failure is ignored. Where the kernel schedules by session, only the second counts.
		_ = unix.Setpriority(unix.PRIO_PGRP, os.Getpid(), 10)
		_ = os.WriteFile("/proc/self/autogroup", []byte("10"), 0)
	}
	root, err := document(ctx)
	if err != nil {
		return err
	}
	result, err := o.Run(ctx, root)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}
