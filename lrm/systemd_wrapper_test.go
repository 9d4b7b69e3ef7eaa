package lrm

import (
	"slices"
	"testing"
	"time"
)

func TestRefusedCallHidesNoWrapper(t *testing.T) {
	for _, call := range []string{"ExecStop", "RemainAfterExit", "LoadState", "ConsistsOf"} {
		for _, masked := range []bool{false, true} {
			f, address := privateBus(t)
			r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
			op := Op{Resource: "u", Class: "systemd", Type: "web", Name: "start", Timeout: time.Minute}
			f.change(func() { f.wraps = masked })
			r.do(op)
			f.change(func() { f.wraps, f.masked, f.refuse = true, masked, call })
			op.Name = "stop"
			res := r.do(op)
			if !slices.Contains(res.Op.Wrappers, "web.service") || res.Succeeded() == masked || (f.is("web.service") == "active") != masked {
				t.Errorf("refusal of %s, masked %v: the stop has code %d, knows the wrappers %q and leaves the unit %s", call, masked, res.RC, res.Op.Wrappers, f.is("web.service"))
			}
		}
	}
}

func TestStopCommandThatIsNotUTF8(t *testing.T) {
	f, address := privateBus(t)
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
	f.change(func() { f.notUTF8 = true })
	for _, name := range []string{"start", "stop"} {
		if res := r.do(Op{Resource: "u", Class: "systemd", Type: "web", Name: name, Timeout: time.Minute}); !res.Succeeded() {
			t.Errorf("%s: %+v", name, res)
		}
	}
}
