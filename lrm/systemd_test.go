package lrm

import (
	"bufio"
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/godbus/dbus/v5"

	"github.com/quorate/quorate/lrm/lrmcore"
)

const (
	fakeName    = "org.freedesktop.systemd1"
	fakePath    = dbus.ObjectPath("/org/freedesktop/systemd1")
	fakeManager = fakeName + ".Manager"
)

// fakeSystemd answers as org.freedesktop.systemd1 on a private bus: units that
// are files in dir, jobs that take some time. It stands in for systemd, which
// cannot be started here.
type fakeSystemd struct {
	conn *dbus.Conn
	dir  string

	mu   sync.Mutex
	jobs int
	// units are the states of units by name; wont are units whose start fails,
	// hang those whose start never ends.
	units      map[string]string
	wont, hang map[string]bool
	// relation is the property of data.mount that names web.service.
	relation string
	// exits: services are of Type=simple, and end once that has been asked.
	exits bool
	// away is how many more calls get the bus's word that systemd has gone without an answer.
	away int
	// alias is the unit to which alias.service leads, if any.
	alias string
}

func escaped(unit string) string {
	var b strings.Builder
	for _, c := range unit {
		if c >= 'a' && c <= 'z' || c >= '0' && c <= '9' {
			b.WriteRune(c)
		} else {
			b.WriteString("_2e")
		}
	}
	return b.String()
}

func (f *fakeSystemd) path(unit string) dbus.ObjectPath {
	return fakePath + dbus.ObjectPath("/unit/"+escaped(unit))
}

func (f *fakeSystemd) LoadUnit(unit string) (dbus.ObjectPath, *dbus.Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.away > 0 {
		f.away--
		return "", dbus.NewError("org.freedesktop.DBus.Error.NoReply", nil)
	}
	if unit == "alias.service" {
		unit = cmp.Or(f.alias, "none.service")
	}
	return f.path(unit), nil
}

type unitProcess struct {
	Group   string
	PID     uint32
	Command string
}

func (f *fakeSystemd) Subscribe() *dbus.Error { return nil }

func (f *fakeSystemd) GetUnitProcesses(string) ([]unitProcess, *dbus.Error) { return nil, nil }

func (f *fakeSystemd) StartUnit(unit, mode string) (dbus.ObjectPath, *dbus.Error) {
	return f.job(unit, "activating", "active")
}

func (f *fakeSystemd) ReloadOrRestartUnit(unit, mode string) (dbus.ObjectPath, *dbus.Error) {
	return f.job(unit, "reloading", "active")
}

func (f *fakeSystemd) StopUnit(unit, mode string) (dbus.ObjectPath, *dbus.Error) {
	return f.job(unit, "deactivating", "inactive")
}

func (f *fakeSystemd) job(unit, during, after string) (dbus.ObjectPath, *dbus.Error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, ok := f.units[unit]; !ok {
		return "", dbus.NewError(fakeName+".NoSuchUnit", []any{"Unit " + unit + " not found."})
	}
	f.jobs++
	id := uint32(f.jobs)
	job := fakePath + dbus.ObjectPath("/job/"+strconv.Itoa(f.jobs))
	f.units[unit] = during
	if f.hang[unit] && after == "active" {
		return job, nil
	}
	time.AfterFunc(50*time.Millisecond, func() {
		f.mu.Lock()
		result := "done"
		f.units[unit] = after
		if f.wont[unit] && after == "active" {
			result, f.units[unit] = "failed", "failed"
		}
		f.mu.Unlock()
		_ = f.conn.Emit(fakePath, fakeManager+".JobRemoved", id, job, unit, result)
	})
	return job, nil
}

// unitObject answers for the properties of all units.
type unitObject struct {
	f    *fakeSystemd
	unit string
}

func (u unitObject) GetAll(string) (map[string]dbus.Variant, *dbus.Error) {
	u.f.mu.Lock()
	defer u.f.mu.Unlock()
	load, active := "loaded", u.f.units[u.unit]
	if _, ok := u.f.units[u.unit]; !ok {
		load, active = "not-found", "inactive"
	}
	active, sub, _ := strings.Cut(active, "/")
	return map[string]dbus.Variant{"LoadState": dbus.MakeVariant(load), "ActiveState": dbus.MakeVariant(active), "SubState": dbus.MakeVariant(cmp.Or(sub, "sub-"+active)),
		"Id":         dbus.MakeVariant(u.unit),
		u.f.relation: dbus.MakeVariant(map[string][]string{"data.mount": {"web.service"}, "slow.service": {"data.mount"}}[u.unit])}, nil
}

func (u unitObject) Get(iface, name string) (dbus.Variant, *dbus.Error) {
	all, _ := u.GetAll(iface)
	u.f.mu.Lock()
	defer u.f.mu.Unlock()
	if name == "Type" && u.f.exits {
		u.f.units[u.unit] = "failed"
		return dbus.MakeVariant("simple"), nil
	}
	if v, ok := all[name]; ok {
		return v, nil
	}
	return dbus.Variant{}, dbus.NewError("org.freedesktop.DBus.Error.UnknownProperty", nil)
}

func (f *fakeSystemd) is(unit string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.units[unit]
}

func (f *fakeSystemd) set(unit, state string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.units[unit] = state
}

// privateBus starts a dbus-daemon of the test's own and the fake on it.
func privateBus(t *testing.T) (*fakeSystemd, string) {
	t.Helper()
	daemon, err := exec.LookPath("dbus-daemon")
	if err != nil {
		t.Skip("SKIPPED: dbus-daemon is not installed (apt-get install dbus-daemon)")
	}
	dir := t.TempDir()
	conf := filepath.Join(dir, "bus.conf")
	if err := os.WriteFile(conf, []byte(`<busconfig><type>session</type><listen>unix:path=`+filepath.Join(dir, "bus")+`</listen><auth>EXTERNAL</auth>
<policy context="default"><allow send_destination="*" eavesdrop="true"/><allow eavesdrop="true"/><allow own="*"/></policy></busconfig>`), 0o644); err != nil {
		t.Fatal(err)
	}
	c := exec.Command(daemon, "--config-file="+conf, "--nofork", "--print-address")
	c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := c.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Process.Kill(); _ = c.Wait() })
	address, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	address = strings.TrimSpace(address)
	conn, err := dbus.Connect(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	f := &fakeSystemd{conn: conn, dir: dir, units: map[string]string{"web.service": "inactive", "bad.service": "inactive", "slow.service": "inactive", "quorate.service": "active", "data.mount": "inactive"},
		wont: map[string]bool{"bad.service": true}, hang: map[string]bool{"slow.service": true}}
	if err := conn.Export(f, fakePath, fakeManager); err != nil {
		t.Fatal(err)
	}
	for _, u := range []string{"web.service", "bad.service", "slow.service", "data.mount", "none.service", "quorate.service"} {
		if err := conn.Export(unitObject{f, u}, f.path(u), "org.freedesktop.DBus.Properties"); err != nil {
			t.Fatal(err)
		}
	}
	if r, err := conn.RequestName(fakeName, dbus.NameFlagDoNotQueue); err != nil || r != dbus.RequestNameReplyPrimaryOwner {
		t.Fatalf("%v %v", r, err)
	}
	t.Log("systemd is a stand-in: a fake org.freedesktop.systemd1 on a private dbus-daemon")
	return f, address
}

func TestSystemdUnits(t *testing.T) {
	f, address := privateBus(t)
	units := t.TempDir()
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, units })
	r.write(filepath.Join(r.root, "init.d/old"), "[ $1 = status ] && exit 3; exit 0")
	unit := func(class, typ, name string) lrmcore.Op {
		return lrmcore.Op{Resource: "u", Class: class, Type: typ, Name: name, Timeout: 10 * time.Second}
	}
	for _, s := range []struct {
		class, typ, name string
		rc               int
		state, reason    string
	}{
		{"systemd", "web", "monitor", lrmcore.NotRunning, "inactive", ""},
		{"systemd", "web", "validate-all", lrmcore.OK, "inactive", ""},
		{"systemd", "web", "start", lrmcore.OK, "active", ""},
		{"systemd", "web", "start", lrmcore.OK, "active", ""},
		{"systemd", "web.service", "monitor", lrmcore.OK, "active", ""},
		{"systemd", "web", "reload", lrmcore.OK, "active", ""},
		{"service", "web", "monitor", lrmcore.OK, "active", ""},
		{"systemd", "web", "monitor", lrmcore.OK, "active", ""}, // the agent that found it last stops it
		{"systemd", "web", "stop", lrmcore.OK, "inactive", ""},
		{"systemd", "web", "stop", lrmcore.OK, "inactive", ""},
		{"systemd", "data.mount", "start", lrmcore.OK, "", ""},
		{"systemd", "bad", "start", lrmcore.ErrGeneric, "", "bad.service did not start; see journalctl -u bad.service"},
		{"systemd", "bad", "monitor", lrmcore.NotRunning, "", "bad.service has failed; see journalctl -u bad.service"},
		{"systemd", "bad", "stop", lrmcore.OK, "", ""},
		{"systemd", "none", "start", lrmcore.ErrInstalled, "", "systemd unit none.service: agent is not installed"},
		{"systemd", "none", "stop", lrmcore.OK, "", ""},
		{"systemd", "none", "monitor", lrmcore.ErrInstalled, "", "systemd unit none.service: agent is not installed"},
		{"systemd", "web", "promote", lrmcore.ErrUnimplemented, "", "units of systemd have no operation promote"},
		{"service", "old", "monitor", lrmcore.NotRunning, "", ""},
		{"service", "none", "start", lrmcore.ErrInstalled, "", "systemd unit none.service: agent is not installed"},
	} {
		res := r.do(unit(s.class, s.typ, s.name))
		if res.RC != s.rc || res.ExitReason != s.reason || res.Op.Class != s.class {
			t.Errorf("%s:%s %s: rc %d status %d %q, want %d %q", s.class, s.typ, s.name, res.RC, res.Status, res.ExitReason, s.rc, s.reason)
		}
		if s.state != "" && f.is("web.service") != s.state {
			t.Errorf("after %s the unit is %s, want %s", s.name, f.is("web.service"), s.state)
		}
		_, missing := os.Stat(filepath.Join(filepath.Dir(r.cfg.SystemdDir), "only-quorate-starts/web.service/started"))
		if (f.is("web.service") == "active") != (missing == nil) {
			t.Errorf("after %s of %s the permit does not fit the unit", s.name, s.typ)
		}
	}
	r.do(unit("systemd", "web", "start"))
	for _, state := range []string{"reloading", "refreshing"} {
		f.set("web.service", state)
		if res := r.do(unit("systemd", "web", "monitor")); res.RC != lrmcore.OK {
			t.Errorf("%s: %+v", state, res)
		}
	}
	// A unit that dies by itself.
	f.set("web.service", "failed")
	if res := r.do(unit("systemd", "web", "monitor")); res.RC != lrmcore.NotRunning {
		t.Errorf("%+v", res)
	}
	slow := unit("systemd", "slow", "start")
	slow.Timeout = 300 * time.Millisecond
	if res := r.hangs(slow, func() bool { return f.is("slow.service") == "activating" }); res.Status != lrmcore.TimedOut || !strings.Contains(res.ExitReason, "unit slow.service is activating") {
		t.Errorf("%+v", res)
	}
	if text, err := r.MetaData(t.Context(), "systemd", "", "web"); err != nil || !strings.Contains(text, `<resource-agent name="web"`) {
		t.Errorf("%v %s", err, text)
	}
	if _, err := r.MetaData(t.Context(), "systemd", "", "none"); err == nil {
		t.Error("a unit that does not exist has meta-data")
	}
}

func TestUnitOutlivesItsAlias(t *testing.T) {
	for _, later := range []string{"", "bad.service"} {
		f, address := privateBus(t)
		r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
		for _, step := range []struct{ alias, op, state string }{{"web.service", "start", "active"}, {later, "monitor", "active"}, {later, "stop", "inactive"}} {
			f.mu.Lock()
			f.alias = step.alias
			f.mu.Unlock()
			res := r.do(lrmcore.Op{Resource: "u", Class: "systemd", Type: "alias", Name: step.op, Timeout: time.Minute})
			if res.RC != lrmcore.OK || f.is("web.service") != step.state {
				t.Errorf("after a %s with the alias %q, the unit is %s: %+v", step.op, step.alias, f.is("web.service"), res)
			}
		}
	}
}

func TestUnitOutlivesTheAliasOfItsInitScript(t *testing.T) {
	f, address := privateBus(t)
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
	r.write(filepath.Join(r.root, "init.d/alias"), ": /lib/lsb/init-functions; [ $1 = start ] || exit 3")
	f.set("web.service", "active")
	for _, step := range []struct{ alias, op, state string }{{"web.service", "start", "active"}, {"", "monitor", "active"}, {"", "stop", "inactive"}} {
		f.mu.Lock()
		f.alias = step.alias
		f.mu.Unlock()
		res := r.do(lrmcore.Op{Resource: "u", Class: "lsb", Type: "alias", Name: step.op, Timeout: time.Minute})
		if res.RC != lrmcore.OK || f.is("web.service") != step.state {
			t.Errorf("after a %s, the unit is %s: %+v", step.op, f.is("web.service"), res)
		}
	}
}

func TestOperationsOutlastAReexecOfSystemd(t *testing.T) {
	f, address := privateBus(t)
	cfg := Config{SystemBus: address, SystemdDir: t.TempDir()}
	for _, name := range []string{"start", "monitor", "stop"} {
		f.mu.Lock()
		f.away = 5
		f.mu.Unlock()
		if r, _, _ := Once(t.Context(), cfg, lrmcore.Op{Resource: "u", Class: "systemd", Type: "web", Name: name, Timeout: time.Minute}); !r.Succeeded() {
			t.Errorf("%s: %s", name, r.ExitReason)
		}
	}
}

func TestNoSystemBus(t *testing.T) {
	r := newRig(t, func(c *Config) { c.SystemBus = "unix:path=/nonexistent/bus" })
	for name, rc := range map[string]int{"monitor": lrmcore.ErrInstalled, "start": lrmcore.ErrInstalled, "stop": lrmcore.ErrGeneric} {
		res := r.do(lrmcore.Op{Resource: "u", Class: "systemd", Type: "web", Name: name, Timeout: time.Second})
		if res.RC != rc || !strings.Contains(res.ExitReason, "the system bus at unix:path=/nonexistent/bus does not answer") {
			t.Errorf("%s: %+v", name, res)
		}
	}
}

func TestValidationNamesAMissingRequirement(t *testing.T) {
	f, address := privateBus(t)
	for relation, want := range map[string]string{"Requires": "unit data.mount requires web.service, which is not-found", "Wants": ""} {
		f.mu.Lock()
		f.relation = relation
		delete(f.units, "web.service")
		f.mu.Unlock()
		op := lrmcore.Op{Resource: "u", Class: "systemd", Type: "data.mount", Name: "validate-all", Timeout: time.Minute}
		if r, _, _ := Once(t.Context(), Config{SystemBus: address}, op); r.ExitReason != want {
			t.Errorf("%s: %+v", relation, r)
		}
	}
}

func TestValidationLooksAtRequiredMounts(t *testing.T) {
	f, address := privateBus(t)
	for _, c := range []struct {
		units map[string]string
		rc    int
		says  string
	}{
		{map[string]string{"data.mount": "inactive", "web.service": "failed"}, lrmcore.OK, ""},
		{map[string]string{"data.mount": "failed"}, lrmcore.ErrInstalled, "data.mount, which is failed"},
		{map[string]string{}, lrmcore.ErrInstalled, "data.mount, which is not-found"},
		{map[string]string{"data.mount": "inactive"}, lrmcore.ErrConfigured, "web.service, which is not-found"},
	} {
		c.units["slow.service"] = "inactive"
		f.mu.Lock()
		f.relation, f.units = "Requires", c.units
		f.mu.Unlock()
		op := lrmcore.Op{Resource: "u", Class: "systemd", Type: "slow", Name: "validate-all", Timeout: time.Minute}
		if r, _, _ := Once(t.Context(), Config{SystemBus: address}, op); r.RC != c.rc || !strings.HasSuffix(r.ExitReason, c.says) {
			t.Errorf("%v: %+v", c.units, r)
		}
	}
}

func TestUnitThatExitsAtOnceFailsItsStart(t *testing.T) {
	f, address := privateBus(t)
	f.mu.Lock()
	f.exits = true
	f.mu.Unlock()
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, t.TempDir() })
	if res := r.do(lrmcore.Op{Resource: "u", Class: "systemd", Type: "web", Name: "start", Timeout: time.Minute}); res.RC != lrmcore.ErrGeneric || !strings.Contains(res.ExitReason, "right after its start") {
		t.Errorf("%+v", res)
	}
}

func TestMaskedInitScriptIsLeftToSystemd(t *testing.T) {
	f, address := privateBus(t)
	units := t.TempDir()
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = address, units })
	r.write(filepath.Join(r.root, "init.d/web"), ": /lib/lsb/init-functions")
	f.set("web.service", "active")
	do := func(name string) lrmcore.Result {
		return r.do(lrmcore.Op{Resource: "u", Class: "lsb", Type: "web", Name: name, Timeout: 10 * time.Second})
	}
	do("start")
	if err := os.Symlink(os.DevNull, filepath.Join(units, "web.service")); err != nil {
		t.Fatal(err)
	}
	if res := do("stop"); !res.Succeeded() || f.is("web.service") != "inactive" {
		t.Errorf("the stop: %+v", res)
	}
	if res := do("monitor"); res.RC != lrmcore.NotRunning {
		t.Errorf("the probe: %+v", res)
	}
}
