package agents

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// What is configured to be called at a start and a stop is called, and told the address, after
// it came and after it went; a script that fails fails the start, and no stop.
func TestLocalScripts(t *testing.T) {
	near, _ := pair(t, "qagent-a", "qagent-b", "192.168.10.1/24")
	dir := t.TempDir()
	calls, script := filepath.Join(dir, "calls"), filepath.Join(dir, "told")
	must(t, os.WriteFile(script, []byte("#!/bin/sh\necho \"$OCF_RESKEY_ip\" >> "+calls+"\nip -o -4 addr show dev qagent-a | grep -c 192.168.10.51 >> "+calls+"\n[ ! -e "+dir+"/fails ]\n"), 0o755))
	p := map[string]string{"ip": "192.168.10.51", "nic": "qagent-a", "cidr_netmask": "24", "ARP_REPEAT": "0", "local_start_script": script, "local_stop_script": script}
	life(t, "IPaddr", p, step{"start", 0}, step{"monitor", 0}, step{"stop", 0})
	b, err := os.ReadFile(calls)
	must(t, err)
	lines := strings.Split(string(b), "\n")
	if len(lines) != 5 || lines[0] != "192.168.10.51" || lines[1] != "1" || lines[2] != "192.168.10.51" || lines[3] != "0" {
		t.Errorf("called and seen:\n%s", b)
	}
	must(t, os.WriteFile(dir+"/fails", nil, 0o644))
	if rc, said := call(t, "IPaddr", "start", p); rc != 1 || !strings.Contains(said, "local_start_script") {
		t.Errorf("a start whose script fails returned %d: %s", rc, said)
	}
	life(t, "IPaddr", p, step{"stop", 0}, step{"monitor", 7})
	must(t, os.WriteFile(script, []byte("#!/bin/sh\nkill -9 $$\n"), 0o755))
	life(t, "IPaddr", p, step{"stop", 1}) // it runs without the address too, and has not come to its end
	want(t, near, "192.168.10.1/24 qagent-a")
}

// A start that is to announce in the foreground ends with the last announcement.
func TestAnnouncementInTheForeground(t *testing.T) {
	pair(t, "qagent-a", "qagent-b", "192.168.10.1/24")
	vip := netip.MustParseAddr("192.168.10.51")
	for name, p := range map[string]map[string]string{
		"IPaddr2": {"arp_count": "4", "arp_interval": "100", "arp_bg": "no"},
		"IPaddr":  {"ARP_REPEAT": "4", "ARP_INTERVAL_MS": "100", "ARP_BACKGROUND": "no"},
	} {
		p["ip"], p["nic"] = vip.String(), "qagent-a"
		began := time.Now()
		life(t, name, p, step{"start", 0})
		if took := time.Since(began); took < 300*time.Millisecond || underWay(vip) != nil {
			t.Errorf("%s: the start took %v, and announces still: %v", name, took, underWay(vip) != nil)
		}
		life(t, name, p, step{"stop", 0})
	}
}
