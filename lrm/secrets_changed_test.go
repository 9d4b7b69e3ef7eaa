package lrm

import (
	"os"
	"path/filepath"
	"testing"
)

func TestStopAfterASecretHasChanged(t *testing.T) {
	for name, c := range map[string]struct{ pidFile, wantStops string }{
		"it names the service": {"$OCF_RESKEY_pin", "new\nold\n"},
		"it is a password":     {"pid", "new\n"},
	} {
		t.Run(name, func(t *testing.T) {
			store := filepath.Join(t.TempDir(), "secrets.json")
			t.Setenv("QUORATE_SECRETS", store)
			r := newRig(t, nil)
			r.script("any", `cd `+r.run+`; exec >/dev/null 2>&1; file=`+c.pidFile+`
case $1 in
start) sleep 1000 & echo $! >$file;;
stop) echo $OCF_RESKEY_pin >>stops; pid=$(cat $file) || exit 0
  kill $pid; while grep -q sleep /proc/$pid/cmdline; do sleep 0.01; done;;
*) exit 3;;
esac`)
			t.Cleanup(func() { kill(r.processesOf("r1")) })
			for _, step := range []struct{ name, secret string }{{"start", "old"}, {"stop", "new"}} {
				if err := os.WriteFile(store, []byte(`[{"resource":"r1","name":"pin","version":1,"value":"`+step.secret+`"}]`), 0o600); err != nil {
					t.Fatal(err)
				}
				o := op("any", step.name)
				o.Params = map[string]string{"pin": "lrm://"}
				if res := r.do(o); !res.Succeeded() || res.Op.Params["pin"] != "lrm://" {
					t.Fatalf("%s: %+v", step.name, res)
				}
			}
			stops, err := os.ReadFile(filepath.Join(r.run, "stops"))
			if left := r.processesOf("r1"); len(left) > 0 || string(stops) != c.wantStops {
				t.Errorf("stops with %q (%v) have left %v", stops, err, left)
			}
		})
	}
}
