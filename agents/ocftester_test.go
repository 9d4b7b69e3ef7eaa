package agents

import (
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/vishvananda/netlink"
)

// installed makes a tree of agents as "make install" does, of links to this
// program, into which everybody may look.
func installed(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	dir := filepath.Join(root, "resource.d", "quorate")
	must(t, os.MkdirAll(dir, 0o755))
	for _, d := range []string{root, filepath.Dir(root)} {
		must(t, os.Chmod(d, 0o755))
	}
	self, err := os.Open("/proc/self/exe")
	must(t, err)
	defer self.Close()
	prog, err := os.OpenFile(filepath.Join(root, "program"), os.O_CREATE|os.O_WRONLY, 0o755)
	must(t, err)
	_, err = io.Copy(prog, self)
	must(t, err)
	must(t, prog.Close())
	for _, typ := range Types() {
		must(t, os.Symlink("../../program", filepath.Join(dir, typ)))
	}
	return dir
}

// Debian's ocf-tester passes on every built-in agent.
func TestDebiansTesterPassesOnBuiltInAgents(t *testing.T) {
	const tester = "/usr/sbin/ocf-tester"
	if _, err := os.Stat(tester); err != nil {
		t.Skipf("SKIPPED: %s is not installed (apt-get install resource-agents)", tester)
	}
	if os.Getuid() != 0 {
		t.Skip("SKIPPED: the tool becomes nobody, which only root can")
	}
	ownMounts(t)
	pair(t, "qagent-a", "qagent-b", "192.168.10.1/24", "fd00:a::1/64")
	must(t, netlink.RouteAdd(&netlink.Route{Dst: mustNet(t, "0.0.0.0/0"), Gw: []byte{192, 168, 10, 9}}))
	dir := installed(t)
	standIn(t, "no cluster, DRBD or device mapper is here, and no mail is to be sent", map[string]string{
		"attrd_updater": attrd, "mail": "cat >/dev/null", "drbdadm": drbdCommands["drbdadm"], "drbdsetup": drbdCommands["drbdsetup"],
		"vgs": lvmCommands["vgs"], "lvs": lvmCommands["lvs"], "vgchange": lvmCommands["vgchange"],
	})
	disk, mnt, run := lockFile(t), t.TempDir(), t.TempDir()
	must(t, os.WriteFile(run+"/rules", []byte(strings.ReplaceAll(articleRules, "; ", "\n")), 0o644))
	must(t, os.Chmod(run, 0o755))
	lines := []string{
		"Dummy state=" + run + "/d", "Stateful state=" + run + "/s", "Delay startdelay=0", "Filesystem device=tmpfs directory=" + mnt + " fstype=tmpfs",
		"IPaddr ip=192.168.10.51", "IPaddr2 ip=192.168.10.52 cidr_netmask=24", "IPaddr2 ip=fd00:a::52", "SendArp ip=192.168.10.51 nic=qagent-a",
		"Route destination=10.7.0.0/16 gateway=192.168.10.9", "IPsrcaddr ipaddress=192.168.10.1", "anything binfile=/bin/sleep cmdline_options=77",
		"ping host_list=127.0.0.1", "Track name=a script=true", "MailTo email=root", "portblock protocol=tcp portno=7 action=block", "portblock protocol=tcp portno=8 action=unblock",
		"LVM volgrpname=data", "LVS file=" + run + "/rules", "drbd drbd_resource=r0 wfc_timeout=0", "drbddisk resource=r0",
		"sfex device=" + disk + " collision_timeout=0 monitor_interval=1 lock_timeout=3",
	}
	if _, err := exec.LookPath("apache2"); err == nil {
		_, p := webServer(t)
		lines = append(lines, "apache configfile="+p["configfile"]+" envfiles="+strings.Fields(p["envfiles"])[0])
	} else {
		t.Log("SKIPPED: apache2 is not installed")
	}
	if script, _ := ganesha(t); script != "" {
		lines = append(lines, "nfsserver nfs_no_notify=true nfs_init_script="+script)
	} else {
		t.Log("SKIPPED: nfsserver: no server that runs without a kernel module is installed (apt-get install nfs-ganesha nfs-ganesha-vfs)")
	}
	if _, err := exec.LookPath("mysqld_safe"); err == nil {
		db := database(t, "127.0.0.1", 1, nil)
		db["enable_creation"] = "yes"
		line := "mysql"
		for _, k := range slices.Sorted(maps.Keys(db)) {
			line += " " + k + "=" + db[k]
		}
		lines = append(lines, line)
	} else {
		t.Log("SKIPPED: mysql: no server is installed (apt-get install mariadb-server)")
	}
	tested := map[string]bool{"httpd": true, "pingd": true} // other names of apache and ping
	for _, line := range lines {
		w := strings.Fields(line)
		tested[w[0]] = true
		args := []string{"-n", "res"}
		for _, p := range w[1:] {
			args = append(args, "-o", p)
		}
		out, err := exec.Command(tester, append(args, filepath.Join(dir, w[0]))...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), w[0]+" passed all tests\n") {
			t.Errorf("%s: %v\n%s", line, err, out)
		}
	}
	for _, typ := range Types() {
		if !tested[typ] {
			t.Logf("not tested: %s", typ)
		}
	}
}
