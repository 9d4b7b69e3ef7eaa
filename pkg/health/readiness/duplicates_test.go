package readiness

import (
	"fmt"
	"net/netip"
	"os/exec"
	"testing"
)

// wire gives this node eth0, with another machine at the far end, and returns a shell on each.
func wire(t *testing.T) (near, far func(string)) {
	other := exec.Command("unshare", "--net", "sh", "-c", "echo; exec sleep 600")
	ready, err := other.StdoutPipe()
	if err == nil {
		err = other.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = other.Process.Kill(), other.Wait() })
	if _, err := ready.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	near = func(script string) {
		if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	far = func(script string) { near(fmt.Sprintf("nsenter -n -t %d sh -ec '%s'", other.Process.Pid, script)) }
	near(fmt.Sprintf("ip link add eth0 type veth peer name far address 02:00:00:00:00:99 netns %d; ip address add 192.0.2.2/24 dev eth0; ip link set eth0 up", other.Process.Pid))
	far("ip link set lo up; ip link set far up")
	succeeds(t, "sh", "-c", "ip link show eth0 | grep -q 'state UP'")
	far("until ip link show far | grep -q state.UP; do sleep 0.1; done")
	return near, far
}

func TestDuplicates(t *testing.T) {
	if !isolate(t) {
		return
	}
	_, far := wire(t)
	for _, step := range []struct{ plant, want string }{
		{"ip address add 192.0.2.1/24 dev far", ""},
		{"ip address add 192.0.2.2/24 dev far", "02:00:00:00:00:99"},
		{"ip route add local 192.0.2.0/25 dev lo", ""}, // it answers for all
	} {
		far(step.plant)
		if got := Duplicates(t.Context(), "eth0", nil)[netip.MustParseAddr("192.0.2.2")].String(); got != step.want {
			t.Errorf("after %s: want %q, got %q", step.plant, step.want, got)
		}
	}
}
