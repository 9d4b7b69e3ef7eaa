package lrm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// usePidDir lets the rig's run directory stand for /var/run.
func (r *rig) usePidDir(t *testing.T) {
	usual := pidDir
	pidDir = r.run
	t.Cleanup(func() { pidDir = usual })
}

func TestStopThatEndsNothing(t *testing.T) {
	const launch = `launch() { cp /bin/sleep $1; setsid ./$1 1000 & until grep -qx $(printf %.15s $1) /proc/$!/comm; do :; done; }; `
	for name, c := range map[string]struct {
		start          string
		sibling, stays bool
	}{
		"a server without a pid file":         {start: `launch server`},
		"a wrapper that restarts its server":  {start: `setsid sh -c 'while :; do sleep 1000; done' &`},
		"a daemon of the node":                {start: `launch rpcbind`, stays: true},
		"one with a pid file of the node":     {start: `launch helper; echo $! >other.pid`, stays: true},
		"one with a long name":                {start: `launch a-long-named-helper; mkdir a-long-named-helper.d; echo $! >a-long-named-helper.d/main.pid`, stays: true},
		"one with the resource's pid file":    {start: `launch server; echo $! >r1.pid`},
		"one that another resource may share": {start: `[ -e helper ] || launch helper`, sibling: true, stays: true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, nil)
			r.usePidDir(t)
			r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; [ $1 = start ] || exit 0; `+launch+c.start)
			t.Cleanup(func() { kill(r.processesOf("r1")) })
			r.do(op("svc", "start"))
			if c.sibling {
				other := op("svc", "start")
				other.Resource = "r2"
				r.do(other)
			}
			launched := len(r.processesOf("r1"))
			res := r.do(op("svc", "stop"))
			if left := r.processesOf("r1"); !res.Succeeded() || launched == 0 || len(left) > 0 != c.stays {
				t.Errorf("the stop: %+v; of %d processes these are left: %v", res, launched, left)
			}
		})
	}
}

func TestStopEndsAServiceThatWasFoundAndHasLostItsPidFile(t *testing.T) {
	scripts := t.TempDir()
	r := newRig(t, func(c *Config) { c.LSBDir = scripts })
	r.usePidDir(t)
	r.write(filepath.Join(scripts, "svc"), "true")
	service, file := exec.Command("sleep", "1000"), filepath.Join(pidDir, "svc.pid")
	if err := service.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = service.Process.Kill(), service.Wait() })
	if err := os.WriteFile(file, fmt.Append(nil, service.Process.Pid), 0o644); err != nil {
		t.Fatal(err)
	}
	call := func(name string) Result {
		o := op("svc", name)
		o.Class, o.Provider = "lsb", ""
		return r.do(o)
	}
	call("monitor")
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	res := call("stop")
	if p, _ := readStat(service.Process.Pid); !res.Succeeded() || p.runs() {
		t.Errorf("the stop: %+v; the process runs: %t", res, p.runs())
	}
}
