package lrm

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"
)

func TestStopEndsWorkersAndLeavesASharedDaemon(t *testing.T) {
	for name, wait := range map[string]string{"a stop that waits": "while grep -qs '^State:.[^Z]' /proc/$(cat master)/status; do sleep 0.01; done", "one that does not": ""} {
		r := newRig(t, nil)
		r.write(filepath.Join(r.run, "worker"), `trap "touch flushed; exit" TERM; touch there; while :; do sleep 0.01; done`)
		r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; case $1 in
start) sh -c 'echo $$ >pid; touch helps; while :; do sleep 0.01; done' &
	until [ -e helps ]; do sleep 0.01; done
	setsid sh -c 'trap "sleep 0.2; exit" TERM; echo $$ >master; sh worker & wait' & ;;
stop) kill $(cat master); `+wait+` ;;
esac`)
		t.Cleanup(func() { kill(r.processesOf("r1")) })
		r.do(op("svc", "start"))
		eventually(t, "the worker runs", r.made)
		res := r.do(op("svc", "stop"))
		if _, err := os.Stat(filepath.Join(r.run, "flushed")); err != nil || !res.Succeeded() {
			t.Errorf("%s: %+v; the orderly end of the worker: %v", name, res, err)
		}
		if !alive(r.pid()) {
			t.Errorf("%s has ended the daemon that the start had launched beside the service", name)
		}
	}
}

func TestWorkersAmong(t *testing.T) {
	p := func(pid, parent, group int) procStat { return procStat{pid: pid, ppid: parent, pgrp: group} }
	master, helper := p(10, 1, 9), p(20, 1, 20)
	before := []procStat{master, p(11, 10, 11), p(12, 11, 11), helper, p(21, 20, 20)}
	workers := []procStat{p(11, 1, 11), p(13, 1, 13), p(12, 11, 11)}
	others := []procStat{helper, p(22, 20, 20)} // with a new child
	if got := workersAmong(slices.Concat(others, workers), before, nil); !slices.Equal(got, workers) {
		t.Errorf("%v, want %v", got, workers)
	}
}

func TestStopEndsWhatTheServiceLaunchesDuringIt(t *testing.T) {
	r := newRig(t, nil)
	r.write(filepath.Join(r.run, "master"), `trap 'setsid sleep 1000 & exit' TERM; echo $$ >main; touch there; while :; do sleep 0.01; done`)
	r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; case $1 in
start) setsid sh master & ;;
stop) kill $(cat main); while grep -qs '^State:.[^Z]' /proc/$(cat main)/status; do sleep 0.01; done; setsid sleep 1000 & echo $! >pid ;;
esac`)
	t.Cleanup(func() { kill(r.processesOf("r1")) })
	r.do(op("svc", "start"))
	eventually(t, "the service runs", r.made)
	res := r.do(op("svc", "stop"))
	defer unix.Kill(r.pid(), unix.SIGKILL)
	if left := r.processesOf("r1"); !res.Succeeded() || len(left) > 0 || !alive(r.pid()) {
		t.Errorf("%s; left of the service: %v; what the stop has launched runs: %v", res.ExitReason, left, alive(r.pid()))
	}
}

func TestStopEndsTheWorkersOfACrashedService(t *testing.T) {
	r := newRig(t, nil)
	r.write(filepath.Join(r.run, "master"), `echo $$ >main; until [ -e client ]; do sleep 0.01; done; setsid sleep 1000 & kill -9 $$`)
	r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; case $1 in
start) sleep 1000 & echo $! >pid; setsid sh -c 'sh master; touch there' & ;;
esac`)
	t.Cleanup(func() { kill(r.processesOf("r1")) })
	r.do(op("svc", "start"))
	r.do(op("svc", "promote"))
	r.write(filepath.Join(r.run, "client"), "")
	eventually(t, "only the worker and the shared daemon run", func() bool { return r.made() && len(r.processesOf("r1")) == 2 })
	r.do(op("svc", "monitor")) // a probe must not adopt the worker
	res := r.do(op("svc", "stop"))
	if left := r.processesOf("r1"); !res.Succeeded() || len(left) != 1 || left[0].pid != r.pid() {
		t.Errorf("%s; left: %v, want only the shared daemon %d", res.ExitReason, left, r.pid())
	}
}

// Debian's script reports a stop while mysqld_safe is about to restart a crashed server.
func TestStopOfAKnownServersInitScriptLeavesNothing(t *testing.T) {
	r := newRig(t, nil)
	r.write(filepath.Join(r.root, "init.d", "mariadb"), `cd `+r.run+`; exec >/dev/null 2>&1
[ $1 != start ] || { sleep 0.1; env -i setsid sleep 1000 & echo $! >pid; }`)
	t.Cleanup(func() { kill(r.processesOf("r1")) })
	for _, name := range []string{"start", "stop"} {
		o := op("mariadb", name)
		o.Class, o.Provider = "lsb", ""
		if res := r.do(o); !res.Succeeded() || alive(r.pid()) != (name == "start") {
			t.Errorf("%s: %q; the server runs: %v", name, res.ExitReason, alive(r.pid()))
		}
	}
}

func TestLeftoverOfAWebServerDoesNotGetALongTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		defer time.AfterFunc(time.Minute, cancel).Stop()
		left, stop := []procStat{{pid: 1 << 30}}, Result{Op: Op{Class: "lsb", Type: "apache2-b", Name: "stop"}} // no process has that number
		endProcesses(ctx, &stop, func() []procStat { return left }, func() { left = nil })
		if len(left) > 0 {
			t.Error("it was not killed")
		}
	})
}

// A script that has lost its pid file reports a stop and does nothing.
func TestStopEndsTheProgramWithTheScriptsName(t *testing.T) {
	r := newRig(t, nil)
	r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; [ $1 = start ] || exit 0
cp /bin/sleep svc; ./svc 1000 & echo $! >pid
(sleep 1000; true) &`)
	t.Cleanup(func() { kill(r.processesOf("r1")) })
	r.do(op("svc", "start"))
	res := r.do(op("svc", "stop"))
	if left := r.processesOf("r1"); !res.Succeeded() || alive(r.pid()) || len(left) != 2 {
		t.Errorf("%s; left: %v, want only the subshell and its daemon", res.ExitReason, left)
	}
}

func TestStopEndsTheProcessInThePidFileWithTheScriptsName(t *testing.T) {
	for _, stop := range []string{"true", "rm svc.pid"} {
		r := newRig(t, nil)
		usual := pidDir
		pidDir = r.run
		r.script("svc", `cd "$HA_RSCTMP"; exec >/dev/null 2>&1; case $1 in
start) setsid sleep 1000 & echo $! >pid; setsid sleep 1000 & echo $! >svc.pid ;;
stop) `+stop+` ;;
esac`)
		t.Cleanup(func() { kill(r.processesOf("r1")) })
		r.do(op("svc", "start"))
		service := pidIn(filepath.Join(r.run, "svc.pid"))
		res := r.do(op("svc", "stop"))
		pidDir = usual
		if !res.Succeeded() || service == 0 || alive(service) || !alive(r.pid()) {
			t.Errorf("stop by %q: %s; the service [%d] runs: %v; the shared daemon runs: %v", stop, res.ExitReason, service, alive(service), alive(r.pid()))
		}
	}
}
