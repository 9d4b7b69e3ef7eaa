package director

import (
	"net/netip"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// isolatedHost returns a shell in a new network namespace, with one interface to the clients
// and one to the real servers, and a function that inspects the host for a service.
func isolatedHost(t *testing.T, h *host) (sh func(string) string, inspect func(virtual, server string) string) {
	runtime.LockOSThread() // the thread and its namespace end with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skipf("SKIPPED: no network namespace: %v", err)
	}
	sh = func(script string) string {
		t.Helper()
		out, err := exec.Command("sh", "-ec", script).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v\n%s", script, err, out)
		}
		return string(out)
	}
	sh(`ip link set lo up; ip link add front up type veth peer name back.7; ip link set back.7 up
		ip address add 192.0.2.1/24 dev front; ip address add 10.0.0.1/24 dev back.7
		ip address add 2001:db8:1::1/64 dev front nodad; ip address add 2001:db8:2::1/64 dev back.7 nodad
		until ip link show front | grep -q 'state UP' && ip link show back.7 | grep -q 'state UP'; do sleep 0.02; done`)
	h.kernel, h.log = &ipvs.NFT{}, func(string) {}
	return sh, func(virtual, server string) string {
		cfg, _ := compileSetup(lvs.Setup{Services: []lvs.Service{{Name: "web", Reals: []string{server}, Settings: map[string]string{"address": virtual}}}}, nil)
		state := h.inspect(cfg)
		return state.faults[cfg.Virtuals[0].Service.Key()] + strings.Join(state.problems, "; ")
	}
}

func TestForwardingOfSingleInterfaces(t *testing.T) {
	h := &host{}
	sh, inspect := isolatedHost(t, h)
	sh("ip address add 192.0.2.10/24 dev front; echo 1 >/proc/sys/net/ipv4/ip_forward")
	for _, name := range []string{"front", "back.7"} {
		setting := "net/ipv4/conf/" + name + "/forwarding"
		sh("echo 0 >/proc/sys/" + setting)
		h.manage = false
		h.settings = nil
		if fault := inspect("192.0.2.10:80", "10.0.0.11"); !strings.Contains(fault, setting) {
			t.Errorf("with a file, %s=0 gives the fault %q", setting, fault)
		}
		h.manage = true
		if fault := inspect("192.0.2.10:80", "10.0.0.11"); fault != "" || sh("cat /proc/sys/"+setting) != "1\n" {
			t.Errorf("%s is not restored; fault %q", setting, fault)
		}
	}
}

func TestIPv6RedirectsAreDroppedOnlyWhereTheyWouldBypassNAT(t *testing.T) {
	if _, err := exec.LookPath("nft"); err != nil {
		t.Skip("SKIPPED: nft is not installed")
	}
	sh, inspect := isolatedHost(t, &host{manage: true})
	for _, c := range []struct {
		before, server string
		dropped        bool
	}{
		{"", "2001:db8:1::11", true},
		{"nft flush ruleset; ip address add 2001:db8:1::10/64 dev front nodad", "2001:db8:1::11", true},
		{"", "2001:db8:2::11", false},
	} {
		sh(c.before)
		fault := inspect("[2001:db8:1::10]:80", c.server)
		if rules := sh("nft list ruleset"); fault != "" || strings.Contains(rules, "icmpv6 type nd-redirect drop") != c.dropped {
			t.Errorf("%+v: fault %q, rules:\n%s", c, fault, rules)
		}
	}
}

func TestHolderFollowsTheKernel(t *testing.T) {
	sh, _ := isolatedHost(t, &host{})
	cfg, _ := compileSetup(definitions("10.0.0.1"), nil)
	d, news := &Daemon{m: New(cfg, nil, time.Now()), local: map[netip.Addr]bool{}}, addressNews(t.Context())
	for _, step := range []struct {
		command string
		changes bool
	}{{"add 192.0.2.10/24", true}, {"change 192.0.2.10/24 valid_lft 99 preferred_lft 99", false}, {"add 192.0.2.11/24", false}, {"del 192.0.2.10/24", true}} {
		sh("ip address " + step.command + " dev front")
		u := <-news
		for u.LinkAddress.IP.To4() == nil { // link-local addresses appear at any time
			u = <-news
		}
		if _, changed := d.changesHolder(u); changed != step.changes {
			t.Errorf("%+v", step)
		}
	}
}

func TestSyncInterface(t *testing.T) {
	sh, _ := isolatedHost(t, &host{})
	const altname = "enp175s0f1npf1vf12"
	sh("ip link property add dev front altname " + altname)
	for sync, want := range map[string]string{"": "front", altname: "front", "back.7": "back.7", lvs.SyncOff: "", "eth9": ""} {
		got, err := syncDaemon(lvs.Setup{Sync: sync}, []string{"/dev/ttyS0", altname})
		if got.Interface != want || (err != nil) != (sync == "eth9") {
			t.Errorf("--sync %q: %+v, %v", sync, got, err)
		}
	}
}

// /proc/self shows the namespaces of the first thread, which cannot end, so no test may run on it.
func init() { runtime.LockOSThread() }
