package agents

import (
	"os"
	"testing"

	"github.com/quorate/quorate/pkg/haresources"
)

func TestDRBDDiskAll(t *testing.T) {
	dir := standIn(t, "the kernel has no DRBD", map[string]string{"drbdadm": `case "$*" in
"role all") cat $STATE/roles;;
"primary all") printf 'Primary/Secondary\nPrimary/Secondary\n' >$STATE/roles;;
"secondary all") printf 'Secondary\nSecondary\n' >$STATE/roles;;
*) exit 1;; esac`})
	must(t, os.MkdirAll(dir+"/state", 0o755))
	// The role of the first resource must not stand for the others.
	must(t, os.WriteFile(dir+"/state/roles", []byte("Secondary/Primary\nPrimary/Secondary\n"), 0o600))
	life(t, "drbddisk", nil, step{"monitor", 1}, step{"stop", 0}, step{"monitor", 7}, step{"start", 0}, step{"monitor", 0})
}

func TestDRBDUpper(t *testing.T) {
	dir := standIn(t, "the kernel has no DRBD", map[string]string{"drbdadm": `cd $STATE; case "$*" in
"-S sh-lr-of top") echo low;;
"role low") [ -e low ] && echo Primary || echo Secondary;;
"primary low") touch low;;
"secondary low") [ ! -e top ] && rm low;;
"-S role top") cat top || exit 10;;
"-S adjust top") [ -e low ] && echo Secondary >top;;
"-S primary top") [ -e top ] && echo Primary >top;;
"-S down top") rm top || exit 10;;
*) exit 1;; esac`})
	must(t, os.MkdirAll(dir+"/state", 0o755))
	life(t, "drbdupper", map[string]string{"1": "top"}, step{"monitor", 7}, step{"stop", 0}, step{"start", 0}, step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
	if exists(dir + "/state/low") {
		t.Error("the lower resource stays primary")
	}
}

// A built-in agent takes its arguments in the order of Heartbeat's script.
func TestArgumentsAsShipped(t *testing.T) {
	for _, s := range All() {
		a, ok := s.Agent.(*standard)
		if m, isMount := s.Agent.(*mountAgent); isMount {
			a, ok = &m.standard, true
		}
		r := haresources.Resource{Script: s.Type}
		if !ok || s.Class != "heartbeat" || !r.Shipped() {
			continue
		}
		r.Args = a.args
		params, extra := r.OCFParams()
		for _, p := range params {
			if p.Name != p.Value || len(extra) > 0 {
				t.Errorf("%s takes %v, the script %v", s.Type, a.args, params)
			}
		}
	}
}
