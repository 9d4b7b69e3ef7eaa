package agents

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestTrack(t *testing.T) {
	got := ""
	env := Env{Instance: "t", RunDir: t.TempDir(), SetAttribute: func(_, value string) { got = value }}
	for i, step := range []struct{ action, script, nic, want string }{
		{"start", "false", "", "failed"}, {"monitor", "true", "", "failed"}, {"monitor", "true", "", "ok"},
		{"monitor", "false", "", "ok"}, {"monitor", "true", "", "ok"},
		{"monitor", "false", "", "ok"}, {"monitor", "false", "", "ok"}, {"monitor", "false", "", "failed"},
		{"stop", "false", "", ""}, {"start", "", "no-such-nic", "failed"},
	} {
		env.Params = map[string]string{"name": "a", "script": step.script, "interface": step.nic, "rise": "2", "fall": "3"}
		if rc := newTrack().Run(t.Context(), step.action, env); rc != ocfSuccess || got != step.want {
			t.Fatalf("step %d: code %d and %q, want %q", i, rc, got, step.want)
		}
	}
}

func TestTrackPublishesItsErrorOnce(t *testing.T) {
	var errs []string
	env := Env{Instance: "t", RunDir: t.TempDir(), Params: map[string]string{"name": "a", "interface": "no-such-nic"}, SetAttribute: func(name, value string) {
		if name == TrackErrorPrefix+"a" {
			errs = append(errs, value)
		}
	}}
	for _, action := range []string{"start", "monitor"} {
		newTrack().Run(t.Context(), action, env)
	}
	if got := fmt.Sprint(errs); got != "[interface no-such-nic is missing, down or without carrier]" {
		t.Error(got)
	}
}

func TestTrackAfterPause(t *testing.T) {
	dir := t.TempDir()
	once := filepath.Join(dir, "once")
	for script, want := range map[string]string{"true": "ok", "false": "failed", fmt.Sprintf("test -e %s || ! touch %[1]s", once): "ok"} {
		var got []string
		env := Env{Instance: "t", RunDir: dir, SetAttribute: func(name, value string) {
			if name == "a" {
				got = append(got, value)
			}
		},
			Params: map[string]string{"name": "a", "script": script, "fall": "3", "CRM_meta_interval": "2000"}}
		if err := writeState(stateFile(&env, "Track"), "ok 0 1"); err != nil { // a pass from the time of the boot
			t.Fatal(err)
		}
		if rc := newTrack().Run(t.Context(), "monitor", env); rc != ocfSuccess || len(got) != 1 || got[0] != want {
			t.Errorf("%s: code %d and %q, want %q", script, rc, got, want)
		}
	}
}

func TestProbeInMaintenanceKeepsAPass(t *testing.T) {
	for _, c := range []struct{ managed, interval, state, script, want string }{
		{"false", "0", "ok", "false", "ok"}, {"false", "0", "failed", "true", "ok"},
		{"false", "2000", "ok", "false", "failed"}, {"", "0", "ok", "false", "failed"},
	} {
		got := ""
		env := Env{Instance: "t", RunDir: t.TempDir(), SetAttribute: func(_, value string) { got = value },
			Params: map[string]string{"name": "a", "script": c.script, "CRM_meta_interval": c.interval, "CRM_meta_is_managed": c.managed}}
		must(t, writeState(stateFile(&env, "Track"), c.state+" 0 1"))
		if rc := newTrack().Run(t.Context(), "monitor", env); rc != ocfSuccess || got != c.want {
			t.Errorf("%+v: code %d and %q", c, rc, got)
		}
	}
}

func TestTrackStopAsksNoAbsentDaemon(t *testing.T) {
	dir := t.TempDir()
	asked := filepath.Join(dir, "asked")
	if err := os.WriteFile(filepath.Join(dir, "attrd_updater"), []byte("#!/bin/sh\n: >"+asked+"\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir)
	for _, file := range []string{"guard.cib", ""} {
		rc := Main([]string{"Track", "stop"}, []string{"HA_RSCTMP=" + dir, "OCF_RESKEY_name=a", "OCF_RESKEY_script=true", "CIB_file=" + file}, os.Stdout, os.Stderr)
		if _, err := os.Stat(asked); rc != ocfSuccess || (err == nil) != (file == "") {
			t.Errorf("CIB_file=%s: code %d, and of the question: %v", file, rc, err)
		}
	}
}

// A full run directory must not take a passing check from a node, nor hide a failing one.
func TestTrackWithoutRoomForItsState(t *testing.T) {
	got := ""
	env := Env{Instance: "t", RunDir: t.TempDir(), SetAttribute: func(_, value string) { got = value }}
	for i, step := range []struct{ action, script, want string }{{"start", "true", "ok"}, {"monitor", "true", "ok"}, {"monitor", "false", "failed"}} {
		env.Params = map[string]string{"name": "a", "script": step.script, "fall": "3"}
		if rc := newTrack().Run(t.Context(), step.action, env); rc != ocfSuccess || got != step.want {
			t.Fatalf("step %d: code %d and %q, want %q", i, rc, got, step.want)
		}
		if err := os.MkdirAll(stateFile(&env, "Track")+".new", 0o700); err != nil { // no state can be written from here on
			t.Fatal(err)
		}
	}
}
