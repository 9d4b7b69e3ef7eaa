package lrm

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyAnotherPidFileMakesAnotherApache(t *testing.T) {
	r := newRig(t, nil)
	r.write(filepath.Join(r.root, "envvars"), "export APACHE_PID_FILE=/run/a.pid")
	for env, want := range map[string]bool{
		"APACHE_PID_FILE=/run/b.pid": true, "APACHE_PID_FILE=/run/a.pid": false, "LANG=C": false,
		"APACHE_PID_FILE=/run/b.pid APACHE_CONFDIR=" + r.root: false,
	} {
		server := exec.Command("sleep", "1000")
		server.Env = strings.Fields(env)
		if err := server.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = server.Process.Kill(), server.Wait() })
		eventually(t, "the server is loaded", func() bool { return len(environOf(server.Process.Pid)) > 0 })
		servers := []procStat{{pid: server.Process.Pid}}
		if got := areOtherApaches(t.Context(), servers, r.root); got != want {
			t.Errorf("%s: another server: %v", env, got)
		}
		if areOtherApaches(t.Context(), servers, r.run) {
			t.Errorf("%s: another server, although the configuration is unknown", env)
		}
	}
}
