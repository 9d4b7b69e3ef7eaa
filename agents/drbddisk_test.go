package agents

import (
	"os"
	"testing"

	"github.com/quorate/quorate/pkg/config/haresources"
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

// A mistake in DRBD's files neither hides a primary nor keeps it from being given up.
func TestDRBDWithMistakeInFiles(t *testing.T) {
	dir := standIn(t, "the kernel has no DRBD", map[string]string{"drbdadm": `exit 10`, "drbdsetup": `cd $STATE; case "$*" in
"events2 --now "*) [ -e role ] || exit 10; echo "exists resource name:r0 role:$(cat role)"; echo "exists device name:r0 volume:0 minor:3 disk:UpToDate";;
"secondary $(cat object)") echo Secondary >role;;
"down r0") rm role;;
*) exit 1;; esac`})
	defer func(old string) { moduleDir = old }(moduleDir)
	moduleDir = dir + "/state"
	must(t, os.MkdirAll(moduleDir, 0o755))
	set := func(file, text string) { must(t, os.WriteFile(moduleDir+"/"+file, []byte(text+"\n"), 0o600)) }
	for version, object := range map[string]string{"8.4.11": "3", "9.2.5": "r0"} {
		set("version", version)
		set("object", object)
		set("role", "Primary")
		life(t, "drbddisk", nil, step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
		set("role", "Primary")
		life(t, "drbd", map[string]string{"drbd_resource": "r0"}, step{"monitor", 8}, step{"demote", 0}, step{"monitor", 0}, step{"stop", 0}, step{"monitor", 7})
	}
	set("role", "") // an answer without a role is not "stopped"
	life(t, "drbddisk", nil, step{"monitor", 1})
}
