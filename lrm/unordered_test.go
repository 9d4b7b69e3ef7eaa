package lrm

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

// unorderedService starts a service that works on a file system. Its stop and demotion wait for the file "saved".
func unorderedService(t *testing.T) (r *rig, unmount Op, saved string) {
	r = newRig(t, nil)
	unmount, dir := mountedImage(t, r)
	saved = filepath.Join(r.root, "saved")
	r.script("db", `case $1 in
start) cd `+dir+`; sleep 100 &>/dev/null & echo $! >`+saved+`.pid;;
stop|demote) until test -e `+saved+` || ! test -e "$0"; do sleep 0.05; done; kill $(cat `+saved+`.pid);;
esac`)
	r.do(op("db", "start"))
	unmount.Name = "stop"
	return r, unmount, saved
}

func TestUnmountWaitsForAnUnorderedService(t *testing.T) {
	for _, name := range []string{"stop", "demote"} {
		r, unmount, saved := unorderedService(t)
		stop := op("db", name)
		stop.Timeout = time.Minute
		r.Execute(unmount)
		r.Execute(stop)
		eventually(t, "the unmount has waited for longer than its timeout", func() (waited bool) {
			r.ask(func() {
				task := r.core.current("fs")
				waited = task != nil && task.began.Sub(task.queued) > unmount.Timeout
			})
			return waited
		})
		if err := os.WriteFile(saved, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{"r1", "fs"} {
			if res := r.next(); res.Op.Resource != want || !res.Succeeded() {
				t.Errorf("%s: %+v", name, res)
			}
		}
	}
}

func TestUnmountDoesNotWaitForAServiceThatStays(t *testing.T) {
	r, unmount, _ := unorderedService(t)
	if res := r.do(unmount); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}

func TestUnorderedServiceDoesNotDelayForce(t *testing.T) {
	r, _, saved := unorderedService(t)
	defer r.write(saved, "")
	now := time.Now()
	r.StopBy(StopPlan{Requires: func(string) []string { return nil }, Rule: func(op *Op, _ bool) StopRule {
		force := map[string]time.Duration{"fs": time.Second / 2, "r1": time.Hour}
		return StopRule{Begin: now, Force: now.Add(force[op.Resource]), StopTimeout: time.Minute}
	}})
	eventually(t, "the file system is released", func() bool { return slices.Equal(r.Active(), []string{"r1"}) })
}

func TestDeadlinesLimitTheWaitOfAnUnmount(t *testing.T) {
	begin := time.Now()
	within := func(d time.Duration) StopRule { return StopRule{Begin: begin, Force: begin.Add(d)} }
	for name, c := range map[string]struct {
		user, below StopRule
		elapsed     time.Duration
		want        bool
	}{
		"same deadline":       {user: within(10), elapsed: 9, want: true},
		"later deadline":      {user: within(20), elapsed: 4, want: true},
		"half of the time":    {user: within(20), elapsed: 5},
		"shared clone":        {},
		"volume stops later":  {user: within(10), below: within(10)},
		"address stops later": {user: within(10), below: StopRule{Address: true, Force: begin}, want: true},
	} {
		fs, user := &stopItem{op: Op{Device: "/dev/sdb"}, StopRule: within(10)}, &stopItem{StopRule: c.user}
		s := &sequence{urgent: true, byName: map[string]*stopItem{"fs": fs, "user": user},
			items: []*stopItem{{StopRule: c.below, users: []*stopItem{fs}}, fs, user}}
		if got := s.mayAwait("fs", "user", true, begin.Add(c.elapsed)); got != c.want {
			t.Errorf("%s: waits: %t", name, got)
		}
	}
}

func TestUnfinishedSearchForUsersIsLogged(t *testing.T) {
	var log strings.Builder
	r := newRig(t, func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
	mountedImage(t, r)
	r.files.mu.Lock() // as by a search that hangs on stalled storage
	defer r.files.mu.Unlock()
	if user, _ := r.userOf(t.Context(), r.journal.activeOps()[0], []*Op{new(op("db", "start"))}); user != nil || !strings.Contains(log.String(), "the search for the users of fs") {
		t.Errorf("user %v; log: %s", user, &log)
	}
}

func TestUnmountWaitsForTheStopOfAnEarlierDaemon(t *testing.T) {
	r, unmount, _ := unorderedService(t)
	earlier := exec.Command("sleep", "100")
	earlier.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // as an agent has
	if err := earlier.Start(); err != nil {
		t.Fatal(err)
	}
	end := func() { _, _ = earlier.Process.Kill(), earlier.Wait() } // it may have ended
	defer end()
	agent, err := readStat(earlier.Process.Pid)
	if err == nil {
		err = os.Symlink(agent.identity(), r.stopRecord("r1"))
	}
	if err != nil {
		t.Fatal(err)
	}
	r.Execute(unmount)
	eventually(t, "the unmount has waited for longer than between two stops", func() (waited bool) {
		r.ask(func() {
			task := r.core.current("fs")
			waited = task != nil && task.began.Sub(task.queued) > 2*stopGap
		})
		return waited
	})
	end()
	if res := r.next(); !res.Succeeded() {
		t.Errorf("%+v", res)
	}
}
