package lrm

import (
	"strings"
	"testing"
	"time"
)

// Force finds a service that has left the session of its agent, and believes only the monitor.
func TestForceKillsADetachedService(t *testing.T) {
	for monitor, want := range map[string]string{`flock -n "$HA_RSCTMP/lock" true && exit 7`: ReleasedByForce, "true": NotReleased} {
		r := newRig(t, nil)
		r.script("slow", `case $1 in
start) exec 9>"$HA_RSCTMP/lock"; flock 9; setsid sleep 600 >/dev/null 2>&1 & ;;
stop) sleep 600 ;;
monitor) `+monitor+` ;;
esac; exit 0`)
		if res := r.do(op("slow", "start")); !res.Succeeded() {
			t.Fatalf("%+v", res)
		}
		got := r.StopAll(t.Context(), time.Now().Add(100*time.Millisecond))
		if len(got) != 1 || got[0].How != want || want == NotReleased && !strings.Contains(got[0].Reason, "its processes were killed") {
			t.Errorf("want %q: %+v", want, got)
		}
	}
}
