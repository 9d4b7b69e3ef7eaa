package daemon

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// programPath is asked for at the start, because the kernel's answer follows a file that an upgrade renames.
var programPath, errProgramPath = os.Executable()

// installedProgram returns the name under which this daemon's program was started, and a new version is installed.
func installedProgram() (string, error) {
	return strings.TrimSuffix(programPath, deletedSuffix), errProgramPath
}

// checkNewProgram fails if this daemon's program has been replaced by a file that does not run.
func checkNewProgram(ctx context.Context) error {
	self, err := installedProgram()
	if err != nil {
		return err
	}
	running, _ := os.Stat("/proc/self/exe") // nothing is the same file as a missing one
	if installed, _ := os.Stat(self); os.SameFile(running, installed) {
		return nil
	}
	return tryProgram(ctx, self)
}

func tryProgram(ctx context.Context, file string) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, file, "version")
	cmd.Args[0] = "quorate"
	if err := realtime.Run(cmd); err != nil {
		return fmt.Errorf("the new program %s does not run: %w; install it again", file, err)
	}
	return nil
}
