package lrm

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// unorderedService starts a service that works on a file system. Its stop and demotion wait for the file "saved".
func unorderedService(t *testing.T) (r *rig, unmount lrmcore.Op, saved string) {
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
				for _, f := range r.flight {
					waited = waited || f.exec.Op().Resource == "fs" && time.Since(f.exec.Queued()) > unmount.Timeout+proc.KillWait
				}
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
	r.StopBy(lrmcore.StopPlan{Requires: func(string) []string { return nil }, Rule: func(op *lrmcore.Op, _ bool) lrmcore.StopRule {
		force := map[string]time.Duration{"fs": time.Second / 2, "r1": time.Hour}
		return lrmcore.StopRule{Begin: now, Force: now.Add(force[op.Resource]), StopTimeout: time.Minute}
	}})
	eventually(t, "the file system is released", func() bool { return slices.Equal(r.Active(), []string{"r1"}) })
}
