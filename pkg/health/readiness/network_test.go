package readiness

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

func TestNetworkIsDescribed(t *testing.T) {
	if !isolate(t) {
		return
	}
	near, _ := wire(t)
	near(`ip link set eth0 mtu 1400; echo 1 >/proc/sys/net/ipv4/conf/eth0/arp_ignore; ip route add default via 192.0.2.1; ip route add 10.9.0.0/16 via 192.0.2.3
ip route add 10.8.0.0/16 via 192.0.2.4 table 7; ip rule add from 192.0.2.60 table 7; ip route add 10.7.0.0/16 via 192.0.2.5 table 8`)
	o, root, _ := scene{resources: primitive("v", "ocf:heartbeat:IPaddr2", "ip=192.0.2.60") + primitive("r", "ocf:heartbeat:Route", "destination=10.9.0.0/16", "gateway=192.0.2.3")}.build(t)
	result, err := o.Run(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	n := result.Readiness.Network
	routes := fmt.Sprint(n.Routes)
	if len(n.Links) != 1 || n.Links[0].MTU != 1400 || n.Links[0].Sysctls["arp_ignore"] != 1 || !n.AllRoutes || len(n.Routes) != 3 ||
		!strings.Contains(routes, "0.0.0.0/0 192.0.2.1 eth0") || !strings.Contains(routes, "10.8.0.0/16 192.0.2.4 eth0 192.0.2.60/32") {
		t.Errorf("%+v", n)
	}

	foreign := scene{resources: primitive("v", "ocf:heartbeat:IPaddr2", "ip=198.51.100.9", "nic=eth0", "cidr_netmask=24"), active: "v"}
	near("ip address add 198.51.100.9/24 dev eth0")
	foreign.expect(t, "v:foreign-subnet", "outside the network of eth0 (192.0.2.0/24)")
	near("ip route add 10.6.0.0/16 via 198.51.100.1")
	foreign.expect(t, "", "")
}

func TestFirewallKeepsAReplicaFromItsPrimary(t *testing.T) {
	if _, err := findProgram("nft"); err != nil {
		t.Skip("nft is not installed")
	}
	if !isolate(t) {
		return
	}
	near, _ := wire(t)
	near(`nft 'add table ip t; add chain ip t c { type filter hook output priority 0; }; add rule ip t c tcp dport 5432 drop'`)
	for port, want := range map[string]bool{"": true, "5433": false} {
		c := onNodeB()
		c.ctx, c.host = t.Context(), &host{}
		c.judgeStandby(postgresState{Host: "192.0.2.1", Port: port, Listen: "*", BadLine: 1})
		if strings.Contains(fmt.Sprint(c.Obstacles), "tcp dport 5432 drop") != want {
			t.Errorf("port %q: %v", port, c.Obstacles)
		}
	}
}

func TestVolume(t *testing.T) {
	if !isolate(t) {
		return
	}
	const uuid = "01234567-0123-0123-0123-0123456789ab"
	disk := t.TempDir() + "/disk"
	if out, err := exec.Command("sh", "-c", `truncate -s 4M "$1" && mkfs.ext4 -qF -U $2 "$1" && mkdir "$1.d" && mount -o loop "$1" "$1.d"`, "sh", disk, uuid).CombinedOutput(); err != nil {
		t.Skipf("SKIPPED: no loop device can be mounted: %s", out)
	}
	defer exec.Command("umount", disk+".d").Run()
	h, err := readHost()
	if err != nil {
		t.Fatal(err)
	}
	run := func(options string, here bool) *check {
		c := onNodeB()
		c.host, c.compared, c.here, c.provides, c.directory = h, true, here, here, disk+".d"
		c.revealed = map[string]string{"device": h.mounts[c.directory].source, "fstype": "ext4", "options": options}
		c.checkMount(t.Context())
		return c
	}
	for _, here := range []bool{true, false} {
		if c := run("defaults,noatime,nofail,nodev,x-systemd.automount,data=ordered,errors=remount-ro,acl,discard", here); !c.ok() || c.Setup == nil || c.Setup.UUID != uuid || c.Setup.Active != here {
			t.Errorf("mounted here = %v: %v, %+v", here, c.Obstacles, c.Setup)
		}
	}
	if c := run("nodev,noatim", false); !strings.Contains(fmt.Sprint(c.Obstacles), "option noatim ") {
		t.Error(c.Obstacles)
	}
}

func TestStandbysLeftAfterALoss(t *testing.T) {
	for setting, hangs := range map[string]bool{"ANY 1 (*)": false, "ANY 2 (*)": true, "a": true, `a, "db-c"`: false} {
		c := onNodeB()
		c.role.primaries = []string{"a"}
		if c.judgePromotion(postgresState{Name: "b", SyncNames: setting, Senders: 2}); c.ok() == hangs {
			t.Errorf("%s without the primary: %v", setting, c.Obstacles)
		}
	}
	for eligible, hangs := range map[int]bool{2: true, 3: false} {
		c := onNodeB()
		c.role.promoted, c.Memory["x"].Symptoms["spare"] = true, 1
		if c.judgePrimary(postgresState{SyncNames: "2 (*)", Synchronous: 2, Eligible: eligible}); (len(c.Found) == 1 && c.Found[0].Cause == finding.TooFewStandbys) != hangs {
			t.Errorf("%d standbys: %v", eligible, c.Found)
		}
	}
}

func TestConnectionsAreUsedUp(t *testing.T) {
	for answer, full := range map[string]bool{
		"ERROR 1040 (08004): Too many connections": true, "Threads_connected\t11\nmax_connections\t10\n": true,
		"Threads_connected\t10\nmax_connections\t10\n": false, "ERROR 1045 (28000): Access denied": false, "": false,
	} {
		c := onNodeB()
		if c.judgeConnections(answer); (len(c.Found) == 1) != full || c.Denied != strings.Contains(answer, "1045") {
			t.Errorf("%q: %v", answer, c.Found)
		}
	}
}
