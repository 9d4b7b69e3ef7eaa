package lrm

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/lrm/lrmcore"
)

// A broken resource that was deleted and cleaned up is not stopped again at a shutdown.
func TestCleanupDismissesWhatNeverRan(t *testing.T) {
	for _, first := range []string{"monitor", "start"} {
		r := newRig(t, nil)
		r.script("x", "exit 1")
		r.do(op("x", first))
		if stop := r.do(op("x", "stop")); stop.Succeeded() || len(r.Active()) != 1 {
			t.Fatalf("after %s: %+v, active %v", first, stop, r.Active())
		}
		r.Forget(r.Active()[0])
		if active := r.Active(); len(active) > 0 {
			t.Errorf("after %s and a cleanup: active %v", first, active)
		}
	}
}

func TestUnusableAgentsOfEveryClassStop(t *testing.T) {
	_, bus := privateBus(t)
	r := newRig(t, func(c *Config) { c.SystemBus, c.SystemdDir = bus, t.TempDir() })
	r.script("syntax", "if then\n")
	for name, mode := range map[string]os.FileMode{"garbage": 0o755, "unexecutable": 0o644} {
		if err := os.WriteFile(filepath.Join(r.root, "resource.d/test", name), []byte("text"), mode); err != nil {
			t.Fatal(err)
		}
	}
	for agent := range strings.FieldsSeq("ocf:syntax ocf:garbage ocf:unexecutable ocf:none ocf:../x lsb:none heartbeat:none service:none systemd:none stonith:fence_none nagios:x upstart:x") {
		for _, first := range []string{"monitor", "start"} {
			o := op("", first)
			o.Class, o.Type, _ = strings.Cut(agent, ":")
			r.do(o)
			if o.Name = "stop"; !new(r.do(o)).Succeeded() || len(r.Active()) > 0 {
				t.Fatalf("%s after %s: %+v", agent, first, r.History())
			}
		}
	}
}

// The knowledge that a resource never ran, or did, survives the daemon.
func TestNeverRanSurvivesARestart(t *testing.T) {
	for rc, stopped := range map[string]bool{"6": true, "0": false} {
		r := newRig(t, nil)
		r.script("x", `[ $1 = start ] && exit `+rc+"; exit 6")
		r.do(op("x", "start"))
		r.Close()
		again := newRig(t, func(c *Config) { c.OCFRoot, c.RunDir = r.root, r.run })
		if res := again.do(op("x", "stop")); res.Succeeded() != stopped {
			t.Errorf("start returned %s: %+v", rc, res)
		}
	}
}

func TestStopUsesTheAgentAndParametersOfTheStart(t *testing.T) {
	r := newRig(t, nil)
	state := filepath.Join(r.run, "state")
	if res := r.do(lrmcore.Op{Resource: "a", Class: "ocf", Provider: "quorate", Type: "Dummy", Name: "start", Params: map[string]string{"state": state}}); !res.Succeeded() {
		t.Fatalf("%+v", res)
	}
	res := r.do(lrmcore.Op{Resource: "a", Class: "lsb", Type: "Dumy", Name: "stop", Params: map[string]string{"op_sleep": "x", lrmcore.CheckLevel: "deep"}})
	if _, err := os.Stat(state); !res.Succeeded() || err == nil {
		t.Errorf("it still runs: %+v", res)
	}
}

func TestDemoteUsesTheAgentAndParametersOfTheStart(t *testing.T) {
	r := newRig(t, nil)
	r.script("x", `[ "$OCF_RESKEY_data" = good ] && [ "$OCF_RESKEY_CRM_meta_step" = $1 ] || exit 6`)
	for _, name := range []string{"start", "promote", "notify", "demote", "stop"} {
		o := op("x", name)
		o.Params = map[string]string{"data": "good", "CRM_meta_step": name}
		if !lrmcore.Activates(name) {
			o.Type, o.Params["data"] = "typo", "nonsense"
		}
		if res := r.do(o); !res.Succeeded() {
			t.Errorf("%s: %+v", name, res)
		}
	}
}

func TestProbeOfAnAgentThatCannotBeExecuted(t *testing.T) {
	for _, started := range []bool{false, true} {
		r := newRig(t, nil)
		if r.script("svc", "exit 0"); started {
			r.do(op("svc", "start"))
		}
		if err := os.Chmod(filepath.Join(r.root, "resource.d/test/svc"), 0o644); err != nil {
			t.Fatal(err)
		}
		res := r.do(op("svc", "monitor"))
		if absent := res.RC == lrmcore.ErrInstalled && res.Status == lrmcore.Done; absent == started || len(r.Active()) > 0 != started {
			t.Errorf("started %t: rc %d, status %d, active %v", started, res.RC, res.Status, r.Active())
		}
	}
}
