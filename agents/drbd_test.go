package agents

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// drbdCommands know the resource r0. STATE holds its role, and further lines of
// drbdsetup's output.
var drbdCommands = map[string]string{
	"drbdsetup": `[ "$*" = "events2 r0" ] && { touch $STATE/stream; exec tail -n +1 -f $STATE/stream; }
[ "$*" = "events2 --now r0" ] || exit 1
[ -e $STATE/role ] || { echo "r0: No such resource" >&2; exit 10; }
echo "exists resource name:r0 role:$(cat $STATE/role) suspended:no may_promote:no promotion_score:10101"
cat $STATE/more; echo "exists -"`,
	"drbdadm": `echo "$@" >>$STATE/log; [ "$1" = -c ] && shift 2
[ "$2" = r0 ] || { echo "'$2' not defined in your config" >&2; exit 1; }
case $1 in adjust|up) echo Secondary >$STATE/role;; down) [ "$(cat $STATE/role)" = Secondary ] || { echo "Device is held open" >&2; exit 11; }; rm $STATE/role;;
primary) if [ -e $STATE/refuse ]; then rm $STATE/refuse; echo "State change failed: (-1) Multiple primaries not allowed" >&2; exit 11; fi; echo Primary >$STATE/role;;
secondary) echo Secondary >$STATE/role;; role) if [ -e $STATE/role ]; then echo "$(cat $STATE/role)/Unknown"; else echo Unconfigured; fi;; sh-dev) echo /dev/drbd0;; esac`,
}

// Lines of drbdsetup for a local disk and a peer.
func drbdLines(disk, connection, peerRole, peerDisk string) string {
	return "exists connection name:r0 peer-node-id:1 conn-name:beta connection:" + connection + " role:" + peerRole + "\n" +
		"exists device name:r0 volume:0 minor:0 backing_dev:/dev/sda1 disk:" + disk + " client:no quorum:yes\n" +
		"exists peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 replication:Established peer-disk:" + peerDisk + " resync-suspended:no\n"
}

func TestDRBD(t *testing.T) {
	dir := standIn(t, "the kernel has no DRBD", drbdCommands)
	var score []string
	p := map[string]string{"drbd_resource": "r0", "wfc_timeout": "0", "CRM_meta_timeout": "10000"}
	set := func(disk, connection, peerRole, peerDisk string) {
		must(t, os.MkdirAll(dir+"/state", 0o755))
		must(t, os.WriteFile(dir+"/state/more", []byte(drbdLines(disk, connection, peerRole, peerDisk)), 0o600))
	}
	a, _ := Lookup("ocf", "linbit", "drbd")
	do := func(action string, want int) string {
		t.Helper()
		var said strings.Builder
		rc := a.Run(t.Context(), action, Env{Instance: "r0:0", Params: p, RunDir: rundir(t), Stdout: &said, Stderr: &said,
			SetAttribute: func(n, v string) { score = append(score, n+"="+v) }})
		if rc != want {
			t.Fatalf("%s returned %d, want %d: %s", action, rc, want, said.String())
		}
		return said.String()
	}
	last := func(want string) {
		t.Helper()
		if len(score) == 0 || score[len(score)-1] != "master-r0:0="+want {
			t.Errorf("promotion scores %v, want %q at last", score, want)
		}
	}
	set("UpToDate", "Connected", "Secondary", "UpToDate")
	do("validate-all", 0)
	do("monitor", 7)
	do("stop", 0)
	do("start", 0)
	last("10000")
	do("start", 0)
	do("monitor", 0)
	do("notify", 0)
	must(t, os.WriteFile(dir+"/state/refuse", nil, 0o600)) // the first try fails
	do("promote", 0)
	do("monitor", 8)
	do("promote", 0)
	do("demote", 0)
	do("monitor", 0)
	set("UpToDate", "Connecting", "Unknown", "DUnknown")
	do("monitor", 0)
	last("1000")
	set("Inconsistent", "Connected", "Primary", "UpToDate")
	do("monitor", 0)
	last("-INFINITY")
	set("Diskless", "Connected", "Primary", "UpToDate")
	do("monitor", 0)
	last("10")
	set("Consistent", "Connecting", "Unknown", "DUnknown")
	do("monitor", 0)
	last("")
	p["remove_master_score_if_peer_primary"], p["fail_promote_early_if_peer_primary"] = "true", "true"
	set("UpToDate", "Connected", "Primary", "UpToDate")
	do("monitor", 0)
	last("")
	if said := do("promote", 1); !strings.Contains(said, "primary on another node") {
		t.Errorf("promote said %s", said)
	}
	p["fail_promote_early_if_peer_primary"] = "false"
	do("promote", 0)
	do("stop", 0) // demotes before
	do("monitor", 7)
	last("")
	if log := read(dir + "/state/log"); !strings.HasSuffix(log, "secondary r0\n-c /etc/drbd.conf down r0\n") {
		t.Errorf("drbdadm got\n%s", log)
	}
	p["adjust_master_score"] = "5 4 3 2"
	do("monitor", 6)
}

// drbdEvents are, in the form of the manual of drbdsetup, what a node is told while its
// peer, the primary, is cut off, comes back, and its data is copied here; after each part
// the promotion score is what it says.
var drbdEvents = []struct{ events, score string }{
	{`exists resource name:r0 role:Secondary suspended:no
exists connection name:r0 peer-node-id:1 conn-name:beta connection:Connected role:Primary
exists device name:r0 volume:0 minor:0 disk:UpToDate client:no quorum:yes
exists peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 replication:Established peer-disk:UpToDate resync-suspended:no
exists path name:r0 peer-node-id:1 conn-name:beta local:ipv4:10.0.0.1:7788 peer:ipv4:10.0.0.2:7788 established:yes
exists -
`, "10000"},
	{`change connection name:r0 peer-node-id:1 conn-name:beta connection:BrokenPipe role:Unknown
change peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 replication:Off peer-disk:DUnknown
change connection name:r0 peer-node-id:1 conn-name:beta connection:Unconnected
change connection name:r0 peer-node-id:1 conn-name:beta connection:Connecting
`, "1000"},
	{`call helper name:r0 helper:before-resync-target
response helper name:r0 helper:before-resync-target status:0
change connection name:r0 peer-node-id:1 conn-name:beta connection:Connected role:Primary
change device name:r0 volume:0 minor:0 disk:Inconsistent
change peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 replication:SyncTarget peer-disk:UpToDate
`, "-INFINITY"},
	{`change device name:r0 volume:0 minor:0 disk:UpToDate
change peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 replication:Established
`, "10000"},
	{`change resource name:r0 role:Primary suspended:quorum
change device name:r0 volume:0 minor:0 quorum:no
`, "-INFINITY"},
	{`change device name:r0 volume:0 minor:0 quorum:yes
change resource name:r0 role:Secondary suspended:no
`, "10000"},
}

// TestDRBDEventsAreFollowed: the promotion score follows the events between monitors, by a
// process that lives as long as the resource is up. Real DRBD needs a kernel that has it.
func TestDRBDEventsAreFollowed(t *testing.T) {
	scripts := maps.Clone(drbdCommands)
	scripts["attrd_updater"] = `while [ $# -gt 0 ]; do case $1 in -U) echo "$2" >$STATE/score.new;; -D) echo >$STATE/score.new;; esac; shift; done; mv $STATE/score.new $STATE/score`
	dir := standIn(t, "the kernel has no DRBD; its events are written after the manual", scripts)
	run := rundir(t)
	call := func(action string) int {
		c := exec.Command("/proc/self/exe", "ocf", "linbit", "drbd", action)
		c.Env = append(os.Environ(), "OCF_RESKEY_drbd_resource=r0", "OCF_RESKEY_wfc_timeout=0", "OCF_RESOURCE_INSTANCE=r0:0", "HA_RSCTMP="+run)
		out, err := c.CombinedOutput()
		if c.ProcessState == nil {
			t.Fatal(err)
		}
		if len(out) > 0 {
			t.Logf("%s: %s", action, out)
		}
		return c.ProcessState.ExitCode()
	}
	if rc := call("start"); rc != 0 {
		t.Fatalf("start returned %d", rc)
	}
	wait(t, "the events are followed", func() bool { _, err := os.Stat(dir + "/state/stream"); return err == nil })
	follower, err := pidOf(run + "/drbd-follower-r0:0.state")
	if err != nil || follower == 0 {
		t.Fatalf("no process follows the events: %v", err)
	}
	for i, part := range drbdEvents {
		f, err := os.OpenFile(dir+"/state/stream", os.O_APPEND|os.O_WRONLY, 0)
		must(t, err)
		_, err = f.WriteString(part.events)
		must(t, errors.Join(err, f.Close()))
		wait(t, fmt.Sprintf("score %s after part %d", part.score, i), func() bool { return read(dir+"/state/score") == part.score+"\n" })
	}
	if rc := call("stop"); rc != 0 {
		t.Errorf("stop returned %d", rc)
	}
	if unix.Kill(follower, 0) == nil && !procfs.Ended(follower) {
		t.Error("the process that follows the events outlives the resource")
	}
	if got := read(dir + "/state/score"); got != "\n" {
		t.Errorf("score %q after the stop", got)
	}
}

// A line of haresources with drbddisk.
func TestDRBDDisk(t *testing.T) {
	dir := standIn(t, "the kernel has no DRBD", drbdCommands)
	must(t, os.MkdirAll(dir+"/state", 0o755))
	must(t, os.WriteFile(dir+"/state/role", []byte("Secondary\n"), 0o600))
	p := map[string]string{"1": "r0"}
	must(t, os.WriteFile(dir+"/state/refuse", nil, 0o600)) // the peer lets go a second later
	life(t, "drbddisk", p, wholeLife[:10]...)
	if got := read(dir + "/state/role"); got != "Secondary\n" {
		t.Errorf("role is %q", got)
	}
	must(t, os.Remove(dir+"/state/role"))
	life(t, "drbddisk", p, step{"monitor", 7}, step{"stop", 0})
	life(t, "drbddisk", map[string]string{"1": "r9"}, step{"monitor", 1})
	standIn(t, "the kernel has no DRBD", map[string]string{"drbdadm": `echo "1: Failure: (127) Device minor not allocated" >&2; exit 10`})
	life(t, "drbddisk", p, step{"monitor", 7}, step{"stop", 0})
	standIn(t, "the kernel has no DRBD", map[string]string{"drbdadm": `echo "Failed to modprobe drbd" >&2; exit 20`})
	life(t, "drbddisk", p, step{"monitor", 7}, step{"stop", 0})
}

func FuzzParseDRBD(f *testing.F) {
	f.Add("exists resource name:r0 role:Primary\n" + drbdLines("UpToDate", "Connected", "Secondary", "UpToDate") + "exists -\n")
	f.Fuzz(func(t *testing.T, s string) {
		st, ok, err := parseDRBD(s, "r0")
		if n := st.score(); n < 0 || n > 4 || ok && err == nil && st.role == "" {
			t.Errorf("%+v", st)
		}
	})
}

// TestDRBD84: what DRBD 8.4.11 said on a node while its peer came, was disconnected, came
// again, was primary for a moment and went, and the resource was taken down.
func TestDRBD84(t *testing.T) {
	v := drbdView{resource: "r0"}
	for _, part := range []struct {
		events string
		score  int
	}{
		{`exists resource name:r0 role:Secondary suspended:no
exists connection name:r0 peer-node-id:0 conn-name:peer connection:Connecting role:Unknown
exists device name:r0 volume:0 minor:1 disk:UpToDate
exists peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Off peer-disk:DUnknown resync-suspended:no
exists -`, 3},
		{`change connection name:r0 peer-node-id:0 conn-name:peer connection:Connected
change connection name:r0 peer-node-id:0 conn-name:peer role:Secondary
change peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:WFBitMapS peer-disk:Inconsistent
call helper name:r0 peer-node-id:0 conn-name:peer volume:0 minor:1 helper:before-resync-source
response helper name:r0 peer-node-id:0 conn-name:peer volume:0 minor:1 helper:before-resync-source status:0`, 4},
		{`change connection name:r0 peer-node-id:0 conn-name:peer connection:Disconnecting role:Unknown
change peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Off
change connection name:r0 peer-node-id:0 conn-name:peer connection:StandAlone
destroy peer-device name:r0 peer-node-id:0 conn-name:peer volume:0
destroy connection name:r0 peer-node-id:0 conn-name:peer`, 3},
		{`create connection name:r0 peer-node-id:0 conn-name:peer connection:StandAlone role:Unknown
create peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Off peer-disk:Inconsistent resync-suspended:no
change connection name:r0 peer-node-id:0 conn-name:peer connection:Connecting`, 3},
		{`change connection name:r0 peer-node-id:0 conn-name:peer connection:Connected
change connection name:r0 peer-node-id:0 conn-name:peer role:Primary
change peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Established peer-disk:UpToDate`, 4},
		{`change connection name:r0 peer-node-id:0 conn-name:peer connection:TearDown role:Unknown
change peer-device name:r0 peer-node-id:0 conn-name:peer volume:0 replication:Off peer-disk:DUnknown`, 3},
		{`destroy peer-device name:r0 peer-node-id:0 conn-name:peer volume:0
destroy connection name:r0 peer-node-id:0 conn-name:peer
change device name:r0 volume:0 minor:1 disk:Failed`, 0},
	} {
		for line := range strings.Lines(part.events) {
			v.apply(line)
		}
		if s, ok, err := v.state(); !ok || err != nil || s.score() != part.score {
			t.Errorf("score %d, want %d (%v, %v) after\n%s", s.score(), part.score, ok, err, part.events)
		}
	}
	v.apply("destroy device name:r0 volume:0 minor:1")
	v.apply("destroy resource name:r0")
	if s, ok, err := v.state(); ok || err != nil {
		t.Errorf("in the end %+v, %v", s, err)
	}
	// Without a network the connection has no name.
	v.apply("exists resource name:r0 role:Secondary suspended:no")
	v.apply("exists connection name:r0 peer-node-id:0 connection:StandAlone role:Unknown")
	v.apply("change connection name:r0 peer-node-id:0 conn-name:peer connection:Connected")
	if s, _, _ := v.state(); len(s.peers) != 1 {
		t.Errorf("one peer is taken for %d", len(s.peers))
	}
}

func TestDRBDStopWithoutItsTools(t *testing.T) {
	dir, usual := t.TempDir(), drbdDevices
	t.Setenv("PATH", dir)
	drbdDevices = dir + "/drbd*"
	t.Cleanup(func() { drbdDevices = usual })
	a, _ := Lookup("ocf", "linbit", "drbd")
	for devices, want := range []int{0, 1} {
		var said strings.Builder
		if rc := a.Run(t.Context(), "stop", Env{Instance: "r0", Params: map[string]string{"drbd_resource": "r0"}, RunDir: rundir(t), Stdout: &said, Stderr: &said}); rc != want {
			t.Errorf("with %d devices stop returned %d, want %d: %s", devices, rc, want, said.String())
		}
		must(t, os.MkdirAll(dir+"/drbd0", 0o755))
	}
}
