package lrm

import (
	"path/filepath"
	"testing"
	"time"
)

func TestInitScriptStartsUncheckedOnlyWithoutSystemd(t *testing.T) {
	present := t.TempDir()
	for dir, want := range map[string]int{present: ErrGeneric, filepath.Join(present, "missing"): OK} {
		r := newRig(t, func(c *Config) {
			c.SystemBus, c.SystemdDir = "unix:path="+filepath.Join(present, "bus"), dir
			c.UnitOwners = func(string) map[string]UnitOwner { return map[string]UnitOwner{"db": {Resource: "db"}} }
		})
		r.write(filepath.Join(r.root, "init.d/app"), ": /lib/lsb/init-functions")
		res := r.do(Op{Resource: "app", Class: "lsb", Type: "app", Name: "start", TransitionKey: "1:1:0:dc", Timeout: 5 * time.Second})
		if res.RC != want {
			t.Errorf("with %s and no bus: %+v", dir, res)
		}
	}
}

func TestStartRemovesOnlyItsOwnHolds(t *testing.T) {
	_, address := privateBus(t)
	dir := t.TempDir()
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, dir })
	hold := func(unit, on string) string { return filepath.Join(dir, unit+".service.d", holdName("first", on)) }
	for _, file := range []string{hold("web", "former"), hold("part", "u"), hold("other", "other")} {
		r.write(file, "")
	}
	r.do(Op{Resource: "u", Class: "systemd", Type: "web", Name: "start", Timeout: time.Minute})
	if left, _ := filepath.Glob(hold("*", "*")); len(left) != 1 || left[0] != hold("other", "other") {
		t.Errorf("the holds that remain are %v", left)
	}
}
