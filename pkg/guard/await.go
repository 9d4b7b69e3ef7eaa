package guard

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"

	"github.com/quorate/quorate/pkg/pidfile"
)

// AwaitRelease waits until the guard has stopped what a dead daemon has left, and says so on progress. It fails if
// something remains that the node's policy does not keep. Only root can see such resources.
func AwaitRelease(ctx context.Context, runDir string, progress io.Writer) error {
	st := previousState(runDir)
	if st == nil {
		return nil
	}
	defer st.close()
	p := &process{runDir: runDir, state: st, log: slog.New(slog.DiscardHandler)}
	if st.has(flagGoodbye) || len(p.left()) == 0 {
		return nil
	}
	if guard := lockHolder(runDir); guarded(runDir) {
		fmt.Fprintf(progress, "The daemon has died; waiting for its guard to stop %s\n", strings.Join(p.left(), ", "))
		// A new daemon has another guard. If the time ends first, what is left is the error.
		_ = pidfile.Await(ctx, func() bool { return len(p.left()) == 0 || lockHolder(runDir) != guard || !guarded(runDir) })
	}
	if left := p.left(); len(left) > 0 {
		return fmt.Errorf("the daemon has died, and %s may still run here; start the daemon and stop it again", strings.Join(left, ", "))
	}
	return nil
}
