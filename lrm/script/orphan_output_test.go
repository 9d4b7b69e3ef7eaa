package script

import (
	"context"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

func TestAdoptedStopDoesNotBlockOnItsOutput(t *testing.T) {
	reader, writer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	writer = proc.WithReader(writer)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	stop := exec.CommandContext(ctx, "sh", "-c", `[ "$(head -c 5000000 /dev/zero | tee /dev/stderr | wc -c)" = 5000000 ]`)
	stop.Stderr, stop.SysProcAttr = writer, &syscall.SysProcAttr{Setpgid: true}
	if err := stop.Start(); err != nil {
		t.Fatal(err)
	}
	_, _ = reader.Close(), writer.Close()
	leader, err := procfs.ReadStat(stop.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	(&Driver{RunDir: t.TempDir(), Journal: new(journal.Journal)}).adoptStop(journal.Line{Op: &lrmcore.Op{Resource: "r", Name: "stop"}}, leader, t.Context().Done())
	if err := stop.Wait(); err != nil {
		t.Errorf("the stop has hung, or has lost data of its own pipeline: %v", err)
	}
}
