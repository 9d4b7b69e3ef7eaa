package fencing

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/sys/paths"
)

func TestOnlyTheTargetUnfences(t *testing.T) {
	input := recorder(t, "fence_scsi")
	for _, self := range []string{"n1", "n3"} {
		err := Perform(t.Context(), &Order{Target: "n3", Port: "n3", Action: "on", Agent: "fence_test", Check: "none", Timeout: time.Minute, Self: self})
		if got := input(); (err == nil) != (self == "n3") || (got != "") != (self == "n3") {
			t.Errorf("on %s: the agent got %q, %v", self, got, err)
		}
	}
}

// Debian's agent must ask the daemon's corosync-cmapctl, and see the list of the order.
func TestWhichCmapctlIsAsked(t *testing.T) {
	needPrograms(t, "fence_scsi")
	run := t.TempDir()
	tools, seen := filepath.Join(run, paths.Tools), filepath.Join(run, "seen")
	if err := os.Mkdir(tools, 0o755); err != nil {
		t.Fatal(err)
	}
	script := "#!/bin/sh\necho $1 $QUORATE_NODELIST >>$HA_RUNDIR/seen\necho 'totem.cluster_name (str) = shop'\n"
	if err := os.WriteFile(filepath.Join(tools, "corosync-cmapctl"), []byte(script), 0o755); err != nil {
		t.Fatal(err)
	}
	err := Perform(t.Context(), &Order{Target: "n2", Port: "n2", Action: "off", Agent: "fence_scsi", Check: "none", Timeout: time.Minute, Self: "n1", RunDir: run,
		Params: map[string]string{"devices": filepath.Join(run, "disk"), "pcmk_nodelist": "n2,n1", cmapPath: "/usr/sbin/corosync-cmapctl"}})
	got, _ := os.ReadFile(seen)
	if string(got) != "totem.cluster_name n2,n1\nnodelist n2,n1\n" || err == nil || !strings.Contains(err.Error(), "the key of n1 itself") {
		t.Errorf("asked was %q: %v", got, err)
	}
}
