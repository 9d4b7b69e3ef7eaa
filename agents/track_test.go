package agents

import "testing"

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
