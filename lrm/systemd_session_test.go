package lrm

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"
)

const (
	fakeSession = "session-c1.scope"
	fakePID     = 1 << 30 // above any real one
)

// refusal is called with the lock held.
func (f *fakeSystemd) refusal(name string) *dbus.Error {
	if f.refuse != name {
		return nil
	}
	f.refuse = ""
	return dbus.NewError("org.freedesktop.DBus.Error.LimitsExceeded", nil)
}

func (f *fakeSystemd) change(do func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	do()
}

func (f *fakeSystemd) GetUnitByPID(uint32) (dbus.ObjectPath, *dbus.Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.path(fakeSession), f.refusal("GetUnitByPID")
}

func (f *fakeSystemd) GetUnitProcesses(unit string) ([]unitProcess, *dbus.Error) {
	if unit == fakeSession && f.is(unit) == "active" {
		return []unitProcess{{PID: fakePID}}, nil
	}
	return nil, nil
}

func (f *fakeSystemd) KillUnit(unit, _ string, _ int32) *dbus.Error {
	f.set(unit, "inactive")
	return nil
}

func TestRefusedCallHidesNoSession(t *testing.T) {
	for _, call := range []string{"MainPID", "GetUnitByPID", "InactiveExitTimestampMonotonic"} {
		for _, name := range []string{"start", "monitor", "stop"} {
			f, address := privateBus(t)
			f.set("web.service", "active")
			f.set(fakeSession, "active")
			f.change(func() { f.inSession, f.refuse = true, call })
			r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
			op := Op{Resource: "u", Class: "systemd", Type: "web", Name: name, Timeout: time.Minute}
			if res := r.do(op); res.RC == OK && res.Op.Session != fakeSession {
				t.Errorf("a %s has succeeded without the session after a refusal of %s", name, call)
			}
			op.Name = "stop"
			if res := r.do(op); res.RC != OK || f.is(fakeSession) != "inactive" {
				t.Errorf("after a refusal of %s in a %s, the next stop leaves the session %s: %s", call, name, f.is(fakeSession), res.ExitReason)
			}
		}
	}
}

func TestRefusedCallHidesNoAlias(t *testing.T) {
	f, address := privateBus(t)
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
	r.write(filepath.Join(r.root, "init.d/alias"), ": /lib/lsb/init-functions")
	do := func(class, name string) Result {
		return r.do(Op{Resource: class, Class: class, Type: "alias", Name: name, Timeout: time.Minute})
	}
	f.change(func() { f.alias, f.refuse = "web.service", "Id" })
	if res := do("systemd", "start"); res.RC == OK {
		t.Errorf("a unit was started without knowing its name: %+v", res)
	}
	f.set("web.service", "active")
	do("lsb", "start")
	f.change(func() { f.alias, f.refuse = "", "Id" })
	if res := do("lsb", "stop"); res.RC != OK || f.is("web.service") != "inactive" {
		t.Errorf("the unit is %s after the stop of its script: %+v", f.is("web.service"), res)
	}
}
