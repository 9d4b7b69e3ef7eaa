package guard

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/pidfile"
)

// AwaitRelease waits until the guard has stopped what a dead daemon has left, and says so on progress. It fails if
// something remains that the node's policy does not keep, or if this account cannot see that.
func AwaitRelease(ctx context.Context, runDir string, progress io.Writer) error {
	st := previousState(runDir)
	if st == nil {
		_, removed := os.Stat(pidfile.OfDaemon(runDir))
		if removed == nil && errors.Is(unix.Access(filepath.Join(runDir, lockName), unix.R_OK), os.ErrPermission) {
			return errors.New("the daemon has died, and only root can see whether its resources still run; repeat this as root")
		}
		return nil
	}
	defer st.close()
	p := &process{runDir: runDir, state: st, log: slog.New(slog.DiscardHandler)}
	if st.has(flagGoodbye) || len(p.left()) == 0 {
		return nil
	}
	if guard := lockHolder(runDir); guarded(runDir) {
		fmt.Fprintf(progress, "The daemon has ended; waiting for its guard to stop %s\n", strings.Join(p.left(), ", "))
		// A new daemon has another guard. If the time ends first, what is left is the error.
		_ = pidfile.Await(ctx, func() bool { return len(p.left()) == 0 || lockHolder(runDir) != guard || !guarded(runDir) })
	}
	if left := p.left(); len(left) > 0 {
		return fmt.Errorf("the daemon has died, and %s may still run here; start the daemon and stop it again", strings.Join(left, ", "))
	}
	return nil
}
