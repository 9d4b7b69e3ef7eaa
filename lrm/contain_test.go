package lrm

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/cgroup/cgrouptest"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/lrm/script"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// server detaches in every way, and has begun when its script returns. onTerm is its answer to TERM.
func server(onTerm string) string {
	return `env -i setsid -f sh -c 'trap "` + onTerm + `" TERM; echo $$ >pid; while :; do sleep 0.01; done'; until [ -s pid ]; do sleep 0.01; done`
}

// serviceRig has an agent "svc" with these actions, in the run directory, and has started it.
func serviceRig(t *testing.T, start lrmcore.Op, actions string) *rig {
	t.Helper()
	cgrouptest.New(t)
	r := newRig(t, nil)
	r.script(start.Type, "cd $HA_RSCTMP; exec >/dev/null 2>&1; case $1 in\n"+actions+"\nesac")
	if res := r.do(start); !res.Succeeded() {
		t.Fatalf("%+v", res)
	}
	return r
}

func (r *rig) has(file string) bool { return unix.Access(filepath.Join(r.run, file), unix.F_OK) == nil }

func TestWhatAResourceStartsEndsWithIt(t *testing.T) {
	saves := server("touch saved; exit")
	for name, c := range map[string]struct {
		actions string
		saved   bool
	}{
		"the stop misses it":           {"start) " + saves + ";;", true},
		"it is suspended":              {"start) " + saves + ";; stop) kill -STOP $(cat pid);;", true},
		"a monitor has launched it":    {"monitor) " + saves + ";;", true},
		"the stop has launched it":     {"stop) " + saves + ";;", true},
		"it ignores TERM":              {"start) " + server(":") + ";;", false},
		"the stop fails while it runs": {"start) " + saves + ";; stop) ! kill -0 $(cat pid) || [ -e saved ];;", true},
		"it saves by another program": {"start) " + server("trap : TERM; timeout 9 sh -c \\\"touch saving; sleep 0.3\\\" && touch saved; exit") +
			";; stop) kill $(cat pid); until [ -e saving ]; do sleep 0.01; done;;", true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := serviceRig(t, op("svc", "start"), c.actions)
			r.do(op("svc", "monitor"))
			stop := op("svc", "stop")
			if !c.saved {
				stop.Timeout = 2 * time.Second
			}
			if res := r.do(stop); !res.Succeeded() || res.Seen != lrmcore.CgroupEmpty || alive(r.pid()) || r.has("saved") != c.saved {
				t.Errorf("alive %t, saved %t: %+v", alive(r.pid()), r.has("saved"), res)
			}
		})
	}
}

func TestKeepProcesses(t *testing.T) {
	for _, c := range []struct {
		agent           string
		atStart, atStop lrmcore.Choice
		kept            bool
	}{{"svc", lrmcore.Yes, lrmcore.ByDefault, true}, {"svc", lrmcore.ByDefault, lrmcore.Yes, true}, {"svc", lrmcore.Yes, lrmcore.No, false}, {"iscsi", lrmcore.ByDefault, lrmcore.ByDefault, true}, {"iscsi", lrmcore.No, lrmcore.No, false}} {
		start, stop := op(c.agent, "start"), op(c.agent, "stop")
		start.KeepProcesses, stop.KeepProcesses = c.atStart, c.atStop
		r := serviceRig(t, start, `start) [ -n "$XDG_SESSION_CLASS" ] || touch session; `+server("exit")+";;")
		if held := r.Held()[0].Op; held.Unreachable != start.KeepsProcesses() || r.has("session") != start.KeepsProcesses() {
			t.Errorf("%+v: su may open a session: %t; %+v", c, r.has("session"), held)
		} else if held.Unreachable {
			Kill(t.Context(), r.cfg, held)
		}
		if res := r.do(stop); !res.Succeeded() || alive(r.pid()) != c.kept {
			t.Errorf("%+v: %+v", c, res)
		}
	}
}

func TestPrimaryThatRefusesItsStopLivesOn(t *testing.T) {
	r := serviceRig(t, op("svc", "start"), "start) "+server("exit")+";; stop) exit 8;;")
	if res := r.do(op("svc", "stop")); res.RC != lrmcore.RunningPromoted || !alive(r.pid()) {
		t.Errorf("%+v", res)
	}
}

// The first stop is killed, and the second says "already stopped".
func TestOnlyAnEmptyCgroupExcusesAKilledStop(t *testing.T) {
	for situation, released := range map[string]bool{"contained": true, "restarted by hand": false} {
		r := serviceRig(t, op("svc", "start"), "start) "+server("exit")+";; stop) [ -e there ] || { touch there; sleep 100; };;")
		if !released {
			r.killAll("r1")
		}
		first := op("svc", "stop")
		first.Timeout = 300 * time.Millisecond
		r.hangs(first, r.made)
		if res := r.do(op("svc", "stop")); res.Succeeded() != released {
			t.Errorf("%s: %+v", situation, res)
		}
	}
}

func TestEmptiedCgroupIsLookedAtAtOnce(t *testing.T) {
	for _, byHand := range []bool{false, true} {
		r := serviceRig(t, op("svc", "start"), "start) "+server("exit")+";; monitor) [ -e up ] || exit 7;;")
		r.write(filepath.Join(r.run, "up"), "")
		monitor := op("svc", "monitor")
		monitor.Interval = time.Hour
		if res := r.do(monitor); !res.Succeeded() || res.Op.Unreachable {
			t.Fatalf("%+v", res)
		}
		if !byHand {
			_ = os.Remove(filepath.Join(r.run, "up"))
		}
		r.killAll("r1")
		if res := r.next(); res.Succeeded() != byHand || r.Held()[0].Op.Unreachable != byHand {
			t.Errorf("restarted by hand %t: %+v", byHand, res)
		}
	}
}

// startIn runs a service in a cgroup, as an earlier daemon would have.
func startIn(t *testing.T, parent cgroup.Group, name string) int {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sleep", "1000")
	cmd.SysProcAttr = &syscall.SysProcAttr{}
	if _, err := (proc.Placement{Parent: parent, Name: name}).Start(cmd); err != nil {
		t.Fatal(err)
	}
	go cmd.Wait()
	return cmd.Process.Pid
}

func TestServicesOfAnEarlierDaemonAreAdopted(t *testing.T) {
	cgrouptest.New(t)
	for _, earlier := range []string{"version 0.3.0", "in another cgroup"} {
		run := t.TempDir()
		tag, first := script.ServiceTag(run, "r1"), journal.Line{Boot: procfs.BootID()}
		parent, name := cgroup.Own().Child("quorate-lrm-"+strconv.Itoa(os.Getpid())), "7-"+tag
		if earlier == "in another cgroup" {
			first.Cgroups = cgroup.Own().Resources(tag)
			parent, name = first.Cgroups.Child("r1"), "start-7"
		}
		pid := startIn(t, parent, name)
		text, _ := json.Marshal(first)
		for _, resource := range []string{"r1", "escaped"} {
			text = fmt.Appendf(text, "\n"+`{"active":%[1]q,"op":{"Resource":%[1]q,"Class":"ocf","Provider":"test","Type":"svc","Name":"start","Launched":["1@2"]}}`, resource)
		}
		if err := os.WriteFile(journal.File(run), text, 0o600); err != nil {
			t.Fatal(err)
		}
		r := newRig(t, func(c *Config) { c.RunDir = run })
		held, err := journal.Read(journal.File(run))
		if err != nil || len(held) != 2 || held[0].Op.Unreachable || !held[1].Op.Unreachable || !alive(pid) {
			t.Fatalf("%s: %+v, %v", earlier, held, err)
		}
		Kill(t.Context(), r.cfg, held[0].Op)
		eventually(t, earlier+": the guard's force has ended the service", func() bool { return !alive(pid) })
	}
}

// A monitor of a built-in agent may launch a job that takes hours, such as the copy of a database.
func TestNewDaemonLeavesWhatEndedOperationsHaveLaunched(t *testing.T) {
	r := serviceRig(t, op("svc", "start"), "monitor) "+server("exit")+";;")
	r.do(op("svc", "monitor"))
	r.Close()
	if next := r.successor(false); !alive(r.pid()) || len(next.scripts.ProcessesOf("r1")) == 0 {
		t.Error("it has ended, or is not in the cgroup")
	}
}
