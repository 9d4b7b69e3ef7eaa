package fencing

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// PluginParameters returns the names of the parameters of a stonith plug-in, in the order
// in which ha.cf gives their values. The error is ErrNoAgent, also for a plug-in that the
// program stonith does not know.
func PluginParameters(ctx context.Context, typ string) ([]string, error) {
	path, err := find(typ)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	var out bounded.Buffer
	cmd := exec.CommandContext(ctx, path, "-t", typ, "-n")
	cmd.Stdout = &out
	if err := realtime.Run(cmd); err != nil {
		return nil, fmt.Errorf("%q: %w: the program stonith knows no such plug-in (%v); stonith -L lists them", typ, ErrNoAgent, err)
	}
	return strings.Fields(out.String()), nil
}
