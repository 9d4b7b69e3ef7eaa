package lrm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

func TestOperationsAfterASecretHasChanged(t *testing.T) {
	const (
		launch  = `sleep 1000 & echo $! >pid`
		end     = `kill $(cat pid); while grep -q sleep /proc/$(cat pid)/cmdline; do sleep 0.01; done`
		onlyOld = `[ $v = old ] || exit 0; `
	)
	for _, c := range []struct {
		name, param, start, op, body string
		monitored                    string
		wantCalls                    string
		wantRC                       int
	}{
		{"names the processes", "pin", launch, "stop", onlyOld + end, "", "new old", 0},
		{"names them and looks like a password", "password", launch, "stop", onlyOld + end, "", "new old", 0},
		{"the processes end", "pin", launch, "stop", end, "", "new", 0},
		{"names a service out of reach", "pin", ":", "stop", ":", "", "new old", 0},
		{"the real stop fails", "pin", ":", "stop", onlyOld + "false", "", "new old", 1},
		{"a monitor has used it", "pin", ":", "stop", "[ $v = new ]", "new", "new", 0},
		{"the server has the password", "password", ":", "stop", "[ $v = new ]", "", "new", 0},
		{"the server lacks the password", "password", ":", "stop", "[ $v = old ] && touch down; [ -e down ]", "", "new old new", 0},
		{"the old password only seems to work", "password", ":", "stop", "[ $v = old ]", "", "new old new", 1},
		{"the start has failed", "pin", "false", "stop", "[ $v = new ]", "", "new", 0},
		{"the server has an earlier rotation", "password", ":", "stop", "[ $v = b ] && touch down; [ -e down ]", "a b new", "new b new", 0},
		{"no password works", "password", ":", "stop", "false", "a b c d", "new d c b old", 1},
		{"demotion", "pin", launch, "demote", ":", "", "new old", 0},
		{"probe", "pin", ":", "monitor", "[ $v = old ] || exit 7", "", "new old", 0},
		{"probe that rejects the old value", "pin", ":", "monitor", "[ $v = new ] && exit 7; exit 5", "", "new old", 7},
		{"probe with a revoked password", "password", ":", "monitor", "[ $v = new ] && exit 7", "", "new old", 7},
	} {
		t.Run(c.name, func(t *testing.T) {
			store := filepath.Join(t.TempDir(), "secrets.json")
			t.Setenv("QUORATE_SECRETS", store)
			r := newRig(t, nil)
			r.script("any", `cd `+r.run+`; exec >/dev/null 2>&1; v=$OCF_RESKEY_`+c.param+`
case $1 in
start) `+c.start+`;;
`+c.op+`) echo $v >>calls; `+c.body+`;;
meta-data) exit 3;;
esac`)
			t.Cleanup(func() { proc.Kill(r.scripts.ProcessesOf("r1")) })
			with := func(name, secret string) lrmcore.Op {
				if err := os.WriteFile(store, []byte(`[{"resource":"r1","name":"`+c.param+`","version":1,"value":"`+secret+`"}]`), 0o600); err != nil {
					t.Fatal(err)
				}
				o := op("any", name)
				o.Params = map[string]string{c.param: "lrm://"}
				return o
			}
			started := r.do(with("start", "old"))
			if info, err := os.Stat(r.secretsRecord("r1")); started.Succeeded() && (err != nil || info.Mode() != 0o600) {
				t.Fatalf("start: %+v; its record: %v, %v", started, info, err)
			}
			for secret := range strings.FieldsSeq(c.monitored) {
				r.do(with("monitor", secret))
			}
			var res lrmcore.Result
			if o := with(c.op, "new"); c.op == "monitor" {
				res = r.do(o)
			} else {
				res, _, _ = Once(t.Context(), r.cfg, o) // shares no memory with the start, like the guard
			}
			calls, _ := os.ReadFile(filepath.Join(r.run, "calls"))
			if got := strings.Join(strings.Fields(string(calls)), " "); got != c.wantCalls || int(res.RC) != c.wantRC || res.Op.Params[c.param] != "lrm://" {
				t.Errorf("called with %q: %+v", got, res)
			}
			if _, err := os.Stat(r.secretsRecord("r1")); os.IsNotExist(err) != (c.op == "stop" && c.wantRC == 0 || c.wantRC == 7) { // such a probe is followed by a stop
				t.Errorf("the record must last until a stop succeeds: %v", err)
			}
		})
	}
}

func TestFormerSecretReachesOtherKindsOfAgents(t *testing.T) {
	for _, o := range []lrmcore.Op{
		{Resource: "r1", Class: "heartbeat", Type: "marker", Timeout: time.Minute, Params: map[string]string{"1": "lrm://"}},
		{Resource: "r1", Class: "ocf", Provider: "quorate", Type: "Dummy", Timeout: time.Minute, Params: map[string]string{"state": "lrm://"}},
	} {
		t.Run(o.Type, func(t *testing.T) {
			dir := t.TempDir()
			store := filepath.Join(dir, "secrets.json")
			t.Setenv("QUORATE_SECRETS", store)
			r := newRig(t, nil)
			r.write(filepath.Join(r.cfg.HeartbeatDir, "marker"), `case $2 in
start) touch "$1";;
stop) rm -f "$1";;
status) [ -e "$1" ] && echo running || { echo stopped; exit 3; };;
esac`)
			for _, action := range []string{"start", "stop"} {
				for param := range o.Params {
					if err := os.WriteFile(store, []byte(`[{"resource":"r1","name":"`+param+`","version":1,"value":"`+dir+"/at-"+action+`"}]`), 0o600); err != nil {
						t.Fatal(err)
					}
				}
				o.Name = action
				res := r.do(o)
				if _, err := os.Stat(dir + "/at-start"); !res.Succeeded() || (err == nil) != (action == "start") {
					t.Fatalf("%s: %+v; the service's file: %v", action, res, err)
				}
			}
		})
	}
}
