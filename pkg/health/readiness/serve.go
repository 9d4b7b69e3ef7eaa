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
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Send writes the order, and as much of a document as the round needs.
func (o Round) Send(w io.Writer, root *cib.Element) error {
	if err := json.NewEncoder(w).Encode(o); err != nil {
		return err
	}
	_, err := abridge(root, o.Node).WriteTo(w)
	return err
}

// Serve is the process that the daemon starts for a round, in a session of its own. It reads
// what [Round.Send] writes, and answers with a [Result]. Both ends are the same binary, so neither is a protocol.
func Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	ctx, stop := signal.NotifyContext(ctx, unix.SIGTERM)
	defer stop()
	var o Round
	decoder := json.NewDecoder(in)
	if err := decoder.Decode(&o); err != nil {
		return fmt.Errorf("reading the daemon's order: %w", err)
	}
	if !o.Asked {
		// Priority is a courtesy, so a failure is ignored. Where the kernel schedules by session, only the second counts.
		_ = unix.Setpriority(unix.PRIO_PGRP, os.Getpid(), 10)
		_ = os.WriteFile("/proc/self/autogroup", []byte("10"), 0)
	}
	text, err := io.ReadAll(io.LimitReader(io.MultiReader(decoder.Buffered(), in), bounded.State))
	if err != nil {
		return err
	}
	root, err := cib.Parse(text, "the daemon's document")
	if err != nil {
		return err
	}
	result, err := o.Run(ctx, root)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}
