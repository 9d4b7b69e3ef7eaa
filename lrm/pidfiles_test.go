package lrm

import (
	"os"
	"path/filepath"
	"testing"
)

func TestStopEndsAServiceWhosePidFileIsGone(t *testing.T) {
	for name, file := range map[string]string{
		"with the script's name":     "run/svc.pid",
		"with another name":          "run/server.pid",
		"in the script's directory":  "run/svc/server.pid",
		"in the program's directory": "run/sleep/server.pid",
		"named by a parameter":       "data/lock",
	} {
		t.Run(name, func(t *testing.T) {
			r, root, usual := newRig(t, nil), t.TempDir(), pidDir
			pidDir, file = filepath.Join(root, "run"), filepath.Join(root, file)
			t.Cleanup(func() { pidDir = usual; kill(r.processesOf("r1")) })
			r.script("svc", `exec >/dev/null 2>&1; [ $1 = start ] || exit 0
mkdir -p `+pidDir+` `+filepath.Dir(file)+`
launch() { setsid sleep 1000 & echo $! >$1; until grep -qx sleep /proc/$!/comm; do :; done; }
launch `+pidDir+`/shared.pid; launch `+file)
			start := op("svc", "start")
			start.Params = map[string]string{"pidfile": filepath.Join(root, "data/lock")}
			r.do(start)
			service, shared := pidIn(file), pidIn(filepath.Join(pidDir, "shared.pid"))
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
			res := r.do(op("svc", "stop"))
			if !res.Succeeded() || service == 0 || alive(service) || !alive(shared) {
				t.Errorf("the stop: %+v; the service [%d] runs: %t; the shared daemon runs: %t", res, service, alive(service), alive(shared))
			}
		})
	}
}

func TestStopAfterADaemonHasReplacedItself(t *testing.T) {
	for stop, stays := range map[string]bool{"true": true, "rm helper.pid": false} {
		r := newRig(t, nil)
		r.usePidDir(t)
		r.write(filepath.Join(r.run, "helper"), `echo $$ >helper.pid; until [ -e upgrade ]; do sleep 0.01; done; setsid sleep 1000 & echo $! >helper.pid; touch there`)
		r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; case $1 in
start) setsid sh helper & until [ -s helper.pid ]; do sleep 0.01; done ;;
stop) `+stop+` ;;
esac`)
		t.Cleanup(func() { kill(r.processesOf("r1")) })
		r.do(op("svc", "start"))
		r.write(filepath.Join(r.run, "upgrade"), "")
		eventually(t, "only the successor runs", func() bool { return r.made() && len(r.processesOf("r1")) == 1 })
		successor := pidIn(filepath.Join(r.run, "helper.pid"))
		if res := r.do(op("svc", "stop")); !res.Succeeded() || alive(successor) != stays {
			t.Errorf("stop by %q: %+v; the successor runs: %t", stop, res, alive(successor))
		}
		kill(r.processesOf("r1"))
	}
}
