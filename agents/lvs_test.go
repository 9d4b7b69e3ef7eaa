package agents

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

const articleRules = "-A -t 192.168.71.205:80 -s rr; -a -t 192.168.71.205:80 -r 192.168.71.220:80 -m -w 1; -a -t 192.168.71.205:80 -r 192.168.71.150:80 -m"

// A table goes into the kernel with the settings it needs, and out again; services and
// real servers that others change are theirs.
func TestLVS(t *testing.T) {
	needNetwork(t)
	b, way, err := ipvs.Open(t.Context())
	must(t, err)
	t.Log(way)
	p := map[string]string{"rules": articleRules}
	const forward = "/proc/sys/net/ipv4/ip_forward"
	must(t, os.WriteFile(forward, []byte("0"), 0))
	if rc, said := call(t, "LVS", "start", map[string]string{"rules": articleRules, "settings": "check"}); rc != 1 || !strings.Contains(said, "net/ipv4/ip_forward has to be 1") {
		t.Errorf("%d: %s", rc, said)
	}
	stranger, err := ipvs.ParseRules("-A -u 10.0.0.1:53 -s rr")
	must(t, err)
	must(t, b.Change(t.Context(), ipvs.Change{Service: stranger[0]}))
	life(t, "LVS", p, wholeLife...)
	for _, f := range []string{forward, "/proc/sys/net/ipv4/conf/all/send_redirects"} {
		if got, want := read(f), map[bool]string{true: "1\n", false: "0\n"}[f == forward]; got != want {
			t.Errorf("%s is %q", f, got)
		}
	}
	life(t, "LVS", p, step{"start", 0})
	table, err := b.Read(t.Context())
	must(t, err)
	table.Sort()
	if want := "-A -t 192.168.71.205:80 -s rr\n-a -t 192.168.71.205:80 -r 192.168.71.150:80 -m -w 1\n-a -t 192.168.71.205:80 -r 192.168.71.220:80 -m -w 1\n-A -u 10.0.0.1:53 -s rr\n"; table.Rules() != want {
		t.Errorf("the kernel has\n%s", table.Rules())
	}
	// A real server that an alert took away is missed only by a deep look.
	must(t, b.Change(t.Context(), ipvs.Change{Do: ipvs.DeleteDestination, Service: table[0], Destination: table[0].Destinations[0]}))
	a, _ := Lookup("ocf", "quorate", "LVS")
	for level, want := range map[int]int{0: 0, deepLevel: 1} {
		var said strings.Builder
		if rc := a.Run(t.Context(), "monitor", Env{Params: p, CheckLevel: level, Stderr: &said}); rc != want {
			t.Errorf("level %d: %d: %s", level, rc, said.String())
		}
	}
	must(t, b.Change(t.Context(), ipvs.Change{Do: ipvs.DeleteService, Service: table[0]}))
	life(t, "LVS", p, step{"monitor", 7}, step{"stop", 0})

	file := filepath.Join(t.TempDir(), "rules")
	must(t, os.WriteFile(file, []byte(strings.ReplaceAll(articleRules, "; ", "\n")), 0o600))
	life(t, "LVS", map[string]string{"1": file}, wholeLife...)
	for _, bad := range []map[string]string{{}, {"rules": articleRules, "file": file}, {"rules": "-C"}, {"rules": "-A -t 10.0.0.1:80 -s best"}, {"rules": " "}, {"file": "/dev/null"}, {"rules": articleRules, "settings": "maybe"}} {
		if rc, said := call(t, "LVS", "start", bad); rc != 6 || !strings.Contains(said, ExitReasonPrefix) {
			t.Errorf("%v returned %d: %s", bad, rc, said)
		}
	}
	if rc, said := call(t, "LVS", "start", map[string]string{"file": "/nowhere"}); rc != 5 {
		t.Errorf("a missing file: %d: %s", rc, said)
	}
	must(t, b.Flush(t.Context()))
}

func TestLVSSyncDaemonSwap(t *testing.T) {
	needNetwork(t)
	for _, bad := range []map[string]string{{"1": "slave"}, {"role": "master", "syncid": "300"}} {
		if rc, said := call(t, "LVSSyncDaemonSwap", "start", bad); rc != 6 {
			t.Errorf("%v returned %d: %s", bad, rc, said)
		}
	}
	p := map[string]string{"1": "master", "2": "qsync-a", "3": "7"}
	if ipvs.Available() != nil {
		life(t, "LVSSyncDaemonSwap", p, step{"monitor", 7}, step{"start", 5}, step{"stop", 0})
		t.Skip("SKIPPED from here on: this kernel has no IPVS")
	}
	pair(t, "qsync-a", "qsync-b", "10.66.0.1/24")
	life(t, "LVSSyncDaemonSwap", p, wholeLife...)
	k := &ipvs.Kernel{}
	for i, action := range []string{"start", "stop"} {
		want := []ipvs.Role{ipvs.Master, ipvs.Backup}[i]
		life(t, "LVSSyncDaemonSwap", p, step{action, 0})
		if got, err := k.Daemons(t.Context()); err != nil || len(got) != 1 || got[0].Role != want || got[0].SyncID != 7 {
			t.Errorf("after %s: %+v %v", action, got, err)
		}
	}
	must(t, k.StopDaemon(t.Context(), ipvs.Backup))
	p["1"] = "both"
	life(t, "LVSSyncDaemonSwap", p, wholeLife...)
	life(t, "LVSSyncDaemonSwap", p, step{"start", 0})
	must(t, k.StopDaemon(t.Context(), ipvs.Backup))
	life(t, "LVSSyncDaemonSwap", p, step{"monitor", 1}, step{"start", 0}, step{"monitor", 0}, step{"stop", 0})
}
