package director

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/probe"
)

func TestProbation(t *testing.T) {
	type step struct {
		second                    int
		holder, sent, alone, open bool
		have                      uint32
		waits                     bool
	}
	for name, steps := range map[string][]step{
		"a cold start":           {{}},
		"the connections arrive": {{holder: true, have: 100, waits: true}, {holder: true, sent: true, have: 98, waits: true}, {holder: true, sent: true, have: 99}, {holder: true}},
		"an older holder":        {{holder: true, waits: true}, {second: 30, holder: true, waits: true}, {second: 31, holder: true}},
		"the holder fails":       {{holder: true, waits: true}, {second: 1, waits: true}, {second: 2, holder: true, sent: true, have: 100}},
		"a port without verdict": {{holder: true, open: true, waits: true}, {holder: true, waits: true}, {holder: true, sent: true, have: 100}},
		"after a partition":      {{}, {second: 100, alone: true, waits: true}, {second: 101, holder: true, waits: true}, {second: 102, holder: true, sent: true, have: 100}},
	} {
		var p probation
		begin, request := time.Now(), ""
		for i, x := range steps {
			own := lvs.Report{Sync: "eth2", Services: []lvs.ServiceReport{{Servers: []lvs.ServerReport{{Active: x.have}}}}}
			peer := lvs.Report{Sync: "eth2", Services: []lvs.ServiceReport{{Holder: x.holder}}}
			if x.sent {
				peer.Sent = map[string]int{request: 100}
			}
			why, _ := p.judge(&own, []lvs.Report{peer}, !x.alone, map[bool]string{true: "open"}[x.open], begin.Add(time.Duration(x.second)*time.Second))
			if request = own.Request; (why != "") != x.waits {
				t.Errorf("%s, step %d: %q", name, i, why)
			}
		}
	}
}

func TestPulse(t *testing.T) {
	p, self := pulse(filepath.Join(t.TempDir(), "pulse")), os.Getpid()
	if p.hangs(t.Context(), self) {
		t.Error("a version that promises nothing hangs")
	}
	if p.promise(-time.Second); !p.overdue(self) || p.overdue(self+1) {
		t.Error("a broken promise must count against its process, and no other")
	}
	if p.promise(time.Hour); p.hangs(t.Context(), self) {
		t.Error("a daemon hangs before its time")
	}
}

func TestDestinationHashPassesOverADrainedServer(t *testing.T) {
	for drained, want := range map[string]string{"no": "dh", "yes": "lblc"} {
		setup := definitions("10.0.0.1 check=none drained="+drained, "10.0.0.2 check=none")
		setup.Services[0].Settings["scheduler"] = "dh"
		cfg, _ := compileSetup(setup, nil)
		m := New(cfg, nil, time.Now())
		if s := m.Table()[0]; s.Scheduler != want || len(s.Destinations) != 2 || (m.report(nil)[0].Substitute == "") != (want == "dh") {
			t.Errorf("drained=%s: %+v, reported as %+v", drained, s, m.report(nil))
		}
	}
}

func TestFitnessWithoutQuorum(t *testing.T) {
	for fallback, unfit := range map[string]int{"": 1, "10.0.0.9": 0} {
		setup := definitions("10.0.0.1")
		setup.Services[0].Settings["fallback"] = fallback
		cfg, _ := compileSetup(setup, nil)
		begin := time.Now()
		d := &Daemon{m: New(cfg, nil, begin)}
		judge := func(result error, after time.Duration) int {
			d.m.Result(cfg.Virtuals[0].Reals[0].Check, probe.Outcome{Err: result}, begin)
			return len(d.judge(&lvs.Report{Services: d.m.report(nil)}, begin.Add(after)))
		}
		if judge(os.ErrClosed, 0) != 0 || judge(os.ErrClosed, time.Minute) != unfit || judge(nil, time.Minute) != 0 {
			t.Errorf("with the fallback %q, a dead server must make the director unfit for %d addresses, and only for a time", fallback, unfit)
		}
	}
}

func TestAChangeOfMembershipIsNoLossOfQuorum(t *testing.T) {
	c, begin := membership{link: newUplink("", "")}, time.Now()
	for _, step := range []struct {
		second int
		says   string
		want   bool
	}{{0, "0", false}, {1, "1", true}, {2, "0", true}, {3, "1", true}, {4, "0", true}, {5, "0", true}, {6, "0", false}} {
		c.state.root = cib.New("cib", "have-quorum", step.says)
		if c.readPeers(begin.Add(time.Duration(step.second) * time.Second)); c.quorum != step.want {
			t.Errorf("%+v", step)
		}
	}
}

func TestNoMomentOfFitnessBetweenUnfitAndNotReady(t *testing.T) {
	unfit, notReady := map[string]string{"lvs-unfit-192.0.2.10": "x"}, map[string]string{pengine.NotReadyAttribute: "x"}
	for _, list := range [][]client.AttrUpdate{updatesFor(unfit, notReady), updatesFor(notReady, unfit)} {
		if len(list) != 2 || list[0].Value == nil {
			t.Errorf("one is deleted before the other is set: %+v", list)
		}
	}
}
