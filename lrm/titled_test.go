package lrm

import (
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func TestProbeFindsAServerThatOverwritesItsEnvironment(t *testing.T) {
	for _, c := range []struct {
		agent, program, child string
		leads                 bool
		want                  int
	}{
		{"nginx", "nginx", "nginx", true, 2}, {"redis", "redis-server", "", true, 1}, {"redis", "redis-server", "redis-server", true, 0},
		{"nginx", "nginx", "nginx", false, 0}, {"nginx", "nginx", "job", true, 0}, {"redis", "sshd", "", true, 0}, {"apache", "apache2", "apache2", true, 2},
	} {
		r, dir := newRig(t, nil), t.TempDir()
		cmd := exec.Command("sh", "-c", `printf $0 >/proc/$$/comm; mkfifo never; serve() { echo $$ >pid; read x <never; }
if [ $1 ]; then (printf $1 >/proc/self/comm; serve) & wait; else serve; fi`, c.program, c.child)
		cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: c.leads, Setpgid: !c.leads}
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL), cmd.Wait() })
		if autogroupOf(cmd.Process.Pid) == "" && c.leads {
			t.Skip("SKIPPED: this kernel has no CONFIG_SCHED_AUTOGROUP")
		}
		file, config := filepath.Join(dir, "pid"), filepath.Join(dir, "nginx.conf")
		eventually(t, "the server is launched", func() bool { return pidIn(file) > 0 })
		r.write(config, "# pid /run/other.pid;\nuser www-data; pid \""+file+"\";\nPidFile "+file)
		r.script(c.agent, "exit 0")
		probe := op(c.agent, "monitor")
		probe.Params = map[string]string{"configfile": config, "rundir": dir, "pidfile_name": "pid"}
		for _, probe.Interval = range []time.Duration{0, time.Hour} { // a monitor finds what was restarted by hand
			r.forgetDetached(probe.Resource)
			r.do(probe)
			if found := r.processesOf(probe.Resource); len(found) != c.want {
				t.Errorf("%+v, interval %v: found %v", c, probe.Interval, found)
			}
		}
		if c.want < 2 {
			continue
		}
		all, stop := r.processesOf(probe.Resource), op(c.agent, "stop")
		stop.Params = probe.Params
		r.forgetDetached(probe.Resource)
		afterStop := r.watchTitled(stop, time.Minute)
		if afterStop(); len(r.processesOf(probe.Resource)) > 0 {
			t.Errorf("%+v: a server that the stop has not ended counts as the resource's", c)
		}
		kill(topmost(all))
		eventually(t, "the worker of the stopped server is found", func() bool {
			afterStop()
			return len(r.processesOf(probe.Resource)) == 1
		})
	}
}

func TestDetachedServerOwnsAllOfItsSession(t *testing.T) {
	cmd := exec.Command("perl", "-MPOSIX", "-e", `exit if fork; setsid; system "echo $$ >pid; exec sleep 1000"`)
	cmd.Dir = t.TempDir()
	if err := cmd.Run(); err != nil {
		t.Skipf("SKIPPED: perl cannot be started: %v", err)
	}
	var server procStat
	eventually(t, "the server has launched a helper", func() bool {
		server, _ = readStat(pidIn(filepath.Join(cmd.Dir, "pid")))
		return server.pid > 0
	})
	t.Cleanup(func() { _ = syscall.Kill(-server.pid, syscall.SIGKILL) })
	if sharesSession(server) {
		t.Error("its helper is taken for a stranger")
	}
}
