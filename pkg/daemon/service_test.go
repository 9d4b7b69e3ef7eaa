package daemon

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
)

func TestDaemonDoesNotRunInsideAService(t *testing.T) {
	own := cgroup.Own()
	resources := cgrouptest.New(t).Resources("test")
	service, err := resources.Child("sshd").Create(cgroup.OperationName("start", 1))
	if err != nil {
		t.Fatal(err)
	}
	defer resources.MoveTo(own)
	if err := os.WriteFile(string(service)+"/cgroup.procs", []byte("0"), 0); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	err = Run(t.Context(), t.Context(), Options{ConfigDir: dir, StateDir: dir, RunDir: dir}, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "systemctl start quorate") {
		t.Error(err)
	}
}
