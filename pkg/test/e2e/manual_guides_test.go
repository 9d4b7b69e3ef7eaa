package e2e

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/manual"
)

// TestManualHAProxy follows the guide, and asks both addresses after each step and after a crash.
func TestManualHAProxy(t *testing.T) {
	const guide = "docs/haproxy.md"
	needs(t, "/usr/sbin/haproxy", "/usr/bin/openssl")
	m := newManualLab(t, "n1", "n2", "n3")
	address := netip.MustParseAddr("192.0.2.10")
	m.installNginx("return 200 hello", "outside")
	m.script("outside", "for i in 11 12; do ip address add 10.0.0.$i/24 dev eth1; done; nginx -c /var/lib/nginx/nginx.conf")
	for i, name := range append(m.names, "outside") {
		m.ok(name, "ip", "address", "add", fmt.Sprintf("2001:db8::%d/64", i+1), "dev", "eth0", "nodad")
	}
	// The package's file names an account that a lab's root may be unable to become.
	m.script("every node", `rm -f /etc/haproxy; mkdir /etc/haproxy
printf 'global\nnbthread 1\nmaxconn 100\ndefaults\nmode http\ntimeout connect 5s\ntimeout client 5s\ntimeout server 5s\n' >/etc/haproxy/haproxy.cfg`)
	certify := func(name string) {
		pem := m.ok("outside", "openssl", "req", "-x509", "-noenc", "-subj", "/CN="+name, "-keyout", "/dev/stdout")
		m.script("every node", "cat >/etc/haproxy/site.pem <<END\n"+pem+"\nEND")
	}
	serves := func(certificate string) {
		t.Helper()
		m.eventuallyPrints("outside", "curl -sm2 192.0.2.10", "hello")
		m.eventuallyPrints("outside", "curl -kvsm2 'https://[2001:db8::10]' 2>&1", "CN="+certificate, "hello")
	}
	const start = "haproxy -D -f /etc/haproxy/haproxy.cfg -p /run/haproxy.pid"

	certify("first")
	m.follow(guide, "Configure HAProxy", "systemctl restart haproxy", start)
	m.follow(guide, "Create the cluster")
	serves("first")
	certify("second")
	m.follow(guide, "Renew the certificate", "systemctl reload haproxy", start+" -sf $(cat /run/haproxy.pid)")
	serves("second")
	m.follow(guide, "Upgrade", "apt install --only-upgrade haproxy", "! ip address | grep 192.0.2.10/ || exit 1")
	m.noFinding()

	owner := m.ownedByOther(address, "n1")
	m.script(owner, "kill $(cat /run/haproxy.pid)")
	m.powerCycle(m.ownedByOther(address, owner))
	serves("second")
}

// TestManualSharedDisk follows the guide. The file that n1 has written is served by n2 after n1 is fenced.
func TestManualSharedDisk(t *testing.T) {
	const guide = "docs/shared-disk.md"
	if os.Getuid() != 0 || os.Getenv("QUORATE_LAB_USERNS") != "" {
		t.Skip("SKIPPED: loop devices need root")
	}
	needs(t, "/usr/sbin/mkfs.ext4")
	m := newManualLab(t, "n1", "n2")
	image := filepath.Join(t.TempDir(), "disk")
	must(t, os.WriteFile(image, make([]byte, 16<<20), 0o600))
	out, err := exec.Command("losetup", "--find", "--show", image).Output()
	must(t, err)
	disk := strings.TrimSpace(string(out))
	t.Cleanup(func() { must(t, exec.Command("losetup", "--detach", disk).Run()) })
	m.script("every node", "mkdir -p /var/www/html; mknod "+disk+" b 7 "+strings.TrimPrefix(disk, "/dev/loop"))
	m.startBMCs("10.1.0.%d", "fencer", "SECRET")
	inLab := []string{"/dev/disk/by-id/wwn-0x6001405abcdef", disk, "systemd:nginx", m.installNginx("root /var/www/html", m.names...), "lanplus=1", "lanplus=1 cipher=3"}
	for _, heading := range []string{"Form the pair", "Add fencing", "Prepare the disk", "Hand it to the cluster"} {
		m.follow(guide, heading, inLab...)
	}
	m.eventuallyPrints("outside", "curl -sm2 192.0.2.10", "hello")
	m.noFinding()

	// The simulated BMC only records how it was switched.
	m.powerCycle("n1")
	m.follow(guide, "Test it")
	m.eventuallyPrints("outside", "cat /var/lib/n1/switched", "101")
	m.owned(netip.MustParseAddr("192.0.2.10"), "n2")
	m.eventuallyPrints("outside", "curl -sm2 192.0.2.10", "hello")
}

// TestManualOwnService follows the guide under systemd.
func TestManualOwnService(t *testing.T) {
	c := shutdownCluster(t)
	inLab := strings.NewReplacer("/usr/local/bin/shop", "sleep 1000", "192.0.2.11", "192.168.71.205")
	follow := func(heading string) {
		t.Helper()
		blocks, err := manual.Blocks("../../../docs/services.md", heading)
		must(t, err)
		for _, b := range blocks {
			for _, name := range map[string][]string{"every node": directors, "n1": {bystander}}[b.Place] {
				c.underSystemd(name, inLab.Replace(b.Text))
			}
		}
	}
	const process = "systemctl -q is-active shop && systemctl show --value -p MainPID shop"
	follow("Write a unit")
	follow("Hand it to the cluster")
	c.owned(netip.MustParseAddr("192.168.71.205"), holder)
	first := c.besideSystemd(process)
	follow("Deploy a new version")
	if now := c.besideSystemd(process); first == "" || now == "" || now == first {
		t.Errorf("the process was %q before the restart, and is %q", first, now)
	}
}
