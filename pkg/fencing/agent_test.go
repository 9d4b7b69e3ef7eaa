package fencing

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

// agentIn puts an agent into a folder of its own on PATH.
func agentIn(t *testing.T, name, script string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}

// What is for the cluster stays with it, nothing can be smuggled in by a line break, and
// a device may have its own word for an action (Pacemaker Explained, "Fencing":
// pcmk_monitor_action).
func TestInputIsForTheAgent(t *testing.T) {
	agentIn(t, "fence_test", "")
	params := map[string]string{"ip": "192.0.2.1", "login": "a b", "pcmk_host_list": "n1", "pcmk_monitor_action": "metadata", "CRM_meta_timeout": "20000", "crm_feature_set": "3", "evil": "x\naction=off"}
	for action, want := range map[string]string{"monitor": "action=metadata\nip=192.0.2.1\nlogin=a b\n", "list": "action=list\nip=192.0.2.1\nlogin=a b\n"} {
		if c, err := NewCall("fence_test", action, params); err != nil || c.Input != want || len(c.Args) > 0 {
			t.Errorf("%s: %+v, %v; want the input %q", action, c, err, want)
		}
	}
	if _, err := NewCall("fence_nonesuch", "off", nil); !errors.Is(err, ErrNoAgent) {
		t.Errorf("an agent that is not there: %v", err)
	}
}

// A device is told the node as its agent wants it, does what its agent can, as often as
// needed, and is asked first whether it knows the node.
func TestPerform(t *testing.T) {
	seen := filepath.Join(t.TempDir(), "seen")
	t.Setenv("SEEN", seen)
	agentIn(t, "fence_test", `while read -r l; do case $l in action=*) a=${l#*=};; plug=*|port=*) p=$l;; esac; done
case $a in
metadata) echo '<resource-agent><parameters><parameter name="plug"/></parameters><actions><action name="off"/><action name="list"/></actions></resource-agent>'; exit;;
list) echo "7,first"; exit;;
esac
echo "$a $p" >>"$SEEN"
[ $(wc -l <"$SEEN") -ge 2 ] || { echo "the line is busy" >&2; exit 1; }
`)
	o := Order{Target: "n1", Action: "reboot", Device: "d", Agent: "fence_test", Port: "7", Timeout: time.Minute, Tries: 2}
	if err := Perform(t.Context(), &o); err != nil {
		t.Fatal(err)
	}
	if b, _ := os.ReadFile(seen); string(b) != "off plug=7\noff plug=7\n" {
		t.Errorf("the agent was asked %q", b)
	}
	o.Port = "8"
	if err := Perform(t.Context(), &o); !errors.Is(err, ErrUnknownTarget) || !strings.Contains(err.Error(), "it lists 7") {
		t.Errorf("a node that the device does not know: %v", err)
	}
	_ = os.Remove(seen)
	o.Port = "7"
	if err := PerformWhile(t.Context(), &o, func() bool { return false }); err == nil {
		t.Error("a failed try was repeated although it must not be")
	}
	_ = os.Remove(seen)
	o.Port, o.Tries = "7", 1
	if err := Perform(t.Context(), &o); err == nil || !strings.Contains(err.Error(), "reboot n1 by d: fence_test off: exit status 1: the line is busy") {
		t.Errorf("a device that fails: %v", err)
	}
}

// An agent that hangs is killed, with all that it started.
func TestAgentHangs(t *testing.T) {
	sleep := fmt.Sprintf("sleep 1%07d", os.Getpid()) // of this test alone
	agentIn(t, "fence_test", sleep+" & wait")
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	if _, err := Ask(ctx, "fence_test", "off", nil); err == nil || !strings.Contains(err.Error(), "no answer in time") {
		t.Errorf("it hangs: %v", err)
	}
	for end := time.Now().Add(time.Minute); ; <-time.After(5 * time.Millisecond) { // who is killed is there for a moment
		out, _ := exec.Command("pgrep", "-f", "^"+sleep).Output()
		if len(out) == 0 {
			break
		}
		if time.Now().After(end) {
			t.Fatalf("left running: %s", out)
		}
	}
}

// Of what an agent prints without end, the beginning is kept.
func TestAgentFloods(t *testing.T) {
	agentIn(t, "fence_test", "head -c 50000000 /dev/zero | tr '\\0' x")
	if out, err := Ask(t.Context(), "fence_test", "list", nil); err != nil || len(out) != 1<<20 {
		t.Errorf("%d bytes, %v", len(out), err)
	}
}

// An agent that has succeeded may leave something running, and what it says of passwords
// goes no further.
func TestAgentEnds(t *testing.T) {
	agentIn(t, "fence_test", "sleep 5 & exit 0")
	if _, err := Ask(t.Context(), "fence_test", "off", nil); err != nil {
		t.Errorf("it has left a process: %v", err)
	}
	agentIn(t, "fence_test", `echo "Ignoring unknown option 'pasword=hush'; ipmitool -P s3cret: no route" >&2; exit 1`)
	_, err := Ask(t.Context(), "fence_test", "off", map[string]string{"pasword": "hush", "passwd": "s3cret"})
	if err == nil || strings.Contains(err.Error(), "hush") || strings.Contains(err.Error(), "s3cret") || !strings.Contains(err.Error(), "no route") {
		t.Errorf("it says: %v", err)
	}
}

// The plug-ins of Heartbeat's time work as devices: here null, which fences nothing.
func TestPlugins(t *testing.T) {
	seedrow.Shows(t, "002-035")
	if _, err := find("null"); err != nil {
		t.Skipf("SKIPPED: cluster-glue is needed: %v", err)
	}
	params := map[string]string{"hostlist": "n1 n2"}
	out, err := Ask(t.Context(), "null", "list", params)
	if err != nil || !slices.Equal(Targets(out), []string{"n1", "n2"}) {
		t.Fatalf("null knows %q, %v", out, err)
	}
	if _, err := Ask(t.Context(), "external/nonesuch", "monitor", params); err == nil {
		t.Error("a plug-in that does not exist answers")
	}
	o := Order{Target: "n1", Action: "reboot", Device: "d", Agent: "null", Params: params, Port: "n1", Timeout: time.Minute}
	if err := Perform(t.Context(), &o); err != nil {
		t.Error(err)
	}
	o.Target, o.Port = "n9", "n9"
	if err := Perform(t.Context(), &o); !errors.Is(err, ErrUnknownTarget) {
		t.Errorf("a node that it does not know: %v", err)
	}
}

func TestNothingHarmlessStandsForFencing(t *testing.T) {
	for own, kept := range map[string]bool{"status": false, "Monitor": false, "metadata": false, "on": false, "off": true, "diag": true} {
		for _, action := range []string{"reboot", "off"} {
			if got := Command(action, map[string]string{"pcmk_" + action + "_action": own}); got != map[bool]string{true: own, false: action}[kept] {
				t.Errorf("with pcmk_%s_action=%s the agent is told %s", action, own, got)
			}
		}
	}
}
