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
