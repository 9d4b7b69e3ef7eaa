package machines

import (
	"crypto/md5"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

const (
	iscsiTarget = "iqn.2001-04.org.example:disk"
	sharedDisk  = "/dev/sda"
)

// serveDisk has the kernel's iSCSI target export a file system to everybody. The file system ends
// before the disk does, which leaves room for trial writes.
const serveDisk = `truncate -s 32M /var/lib/disk.img
mkfs.ext4 -q /var/lib/disk.img 24M
mount -t configfs none /sys/kernel/config
cd /sys/kernel/config/target
disk=$PWD/core/fileio_0/disk group=iscsi/` + iscsiTarget + `/tpgt_1
mkdir -p /var/target/pr $disk $group/lun/lun_0 $group/np/10.1.1.9:3260
echo fd_dev_name=/var/lib/disk.img,fd_dev_size=33554432 >$disk/control
echo 1 >$disk/enable
ln -s $disk $group/lun/lun_0/disk
cd $group/attrib
echo 0 | tee authentication demo_mode_write_protect
echo 1 | tee generate_node_acls cache_dynamic_acls ../enable
`

// trialBlock is where the trial writes go, in blocks of 4 kB.
const trialBlock = 7000

// scsiMachine is a machine with an iSCSI initiator and Debian's fence_scsi. The corosync-cmapctl
// of Corosync is at the path where the agent looks by default.
func scsiMachine(t *testing.T, i int, name string) vm.Spec {
	spec := vm.Spec{Name: name, Memory: 448, Modules: []string{"sd_mod", "iscsi_tcp"},
		Links: []lab.Link{link("eth0", "lan", fmt.Sprintf("192.0.2.%d/24", 1+i)), link("eth1", "san", fmt.Sprintf("10.1.1.%d/24", 1+i))},
		Packages: strings.Fields(`open-iscsi libopeniscsiusr libisns0 sg3-utils libsgutils2-1.46-2
			python3-minimal python3.11-minimal libpython3.11-minimal libpython3.11-stdlib python3-pexpect python3-ptyprocess python3-pycurl`),
		Programs: []string{"/usr/sbin/corosync-cmapctl"},
		Files:    map[string]string{},
		Texts:    map[string]string{"/etc/iscsi/initiatorname.iscsi": "InitiatorName=iqn.2001-04.org.example:" + name + "\n"}}
	agents, err := vm.Unpacked("fence-agents")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{"/usr/sbin/fence_scsi", "/usr/share/fence/fencing.py"} {
		spec.Files[file] = agents + file
	}
	if _, err := os.Stat(spec.Programs[0]); err != nil {
		t.Log("Corosync is not installed here, so the machines do not have its corosync-cmapctl")
		spec.Programs = nil
	}
	return spec
}

// TestSCSI follows the recipe for fence_scsi in docs/fencing.md on an iSCSI disk, and judges by
// which writes reach that disk.
func TestSCSI(t *testing.T) {
	guide, err := os.ReadFile("../../../../docs/fencing.md")
	if err != nil {
		t.Fatal(err)
	}
	_, recipe, _ := strings.Cut(string(guide), "\n## Fence by SCSI reservations\n")
	recipe, _, _ = strings.Cut(recipe, "\n#")
	s := newSite(t, "lan", "san")
	s.slow = 2 * time.Minute // a run of the agent takes half a minute, and some steps need several
	names := []string{"n1", "n2"}
	var boots sync.WaitGroup
	for i, name := range names {
		spec := scsiMachine(t, i, name)
		boots.Go(func() {
			if m := s.machine(spec); m != nil { // at its first run Python compiles its library, for longer than an agent may take
				if r, err := m.Exec(t.Context(), "fence_scsi", "-o", "metadata"); err != nil || r.Code != 0 {
					t.Errorf("fence_scsi on %s: %v\n%s", name, err, r.Stderr)
				}
			}
		})
	}
	s.node("n3", link("eth0", "lan", "192.0.2.3/24"))
	s.boot(vm.Spec{Name: "storage", Modules: []string{"iscsi_target_mod", "target_core_file"}, Programs: []string{"mkfs.ext4"}, Links: []lab.Link{link("eth0", "san", "10.1.1.9/24")}})
	boots.Wait()
	if t.Failed() {
		return
	}
	s.step("the disk is attached", func() {
		s.ok("storage", "sh", "-ec", serveDisk)
		for _, name := range names {
			s.ok(name, "sh", "-ec", "mkdir -p /srv /run/lock; iscsid; iscsiadm -m discovery -t sendtargets -p 10.1.1.9; iscsiadm -m node --login")
			s.says(name, "attached", "sh", "-c", "test -b "+sharedDisk+" && echo attached")
		}
	})

	// reaches writes past every cache, and looks at the storage whether it has arrived.
	trials := 0
	reaches := func(name string) bool {
		t.Helper()
		trials++
		mark := fmt.Sprintf("trial %d by %s", trials, name)
		said, code := s.run(name, "sh", "-c", fmt.Sprintf("echo %s | dd bs=4096 conv=sync of=/tmp/block && dd if=/tmp/block of=%s bs=4096 seek=%d oflag=direct conv=notrunc", mark, sharedDisk, trialBlock))
		arrived := strings.HasPrefix(s.ok("storage", "dd", "if=/var/lib/disk.img", "bs=4096", "count=1", fmt.Sprint("skip=", trialBlock)), mark)
		if arrived != (code == 0) {
			t.Fatalf("%s: on the disk: %v, but the write ended with %d:\n%s", mark, arrived, code, said)
		}
		t.Logf("%s reaches the disk: %v", mark, arrived)
		return arrived
	}
	if !reaches("n1") || !reaches("n2") {
		t.Fatal("the disk cannot be written even without reservations")
	}
	keys := func(name string) []string {
		s.run(name, "sg_turs", sharedDisk) // takes a pending unit attention
		found := regexp.MustCompile(`(?m)^ +0x(\w+)$`).FindAllStringSubmatch(s.ok(name, "sg_persist", "--read-keys", sharedDisk), -1)
		var list []string
		for _, key := range found {
			list = append(list, key[1])
		}
		return slices.Sorted(slices.Values(list))
	}
	mounted := func(name string) bool { return strings.Contains(s.ok(name, "cat", "/proc/mounts"), " /srv ") }
	// configure allows for emulated Python, which can miss the fixed time limits for an agent's
	// metadata and for the test of a device that has been stored.
	configure := func(name, command string) {
		t.Helper()
		s.until(command, func() (bool, string) {
			out, code := s.run(name, "sh", "-c", command)
			if t.Log(out); code != 0 && !strings.Contains(out, "no answer in time") {
				t.Fatalf("%s: exit code %d", command, code)
			}
			return code == 0 || strings.Contains(out, "is stored"), out
		})
	}

	s.step("the recipe", func() {
		join := regexp.MustCompile(`quorate join \S+`).FindString(s.ok("n1", "quorate", "init", "n1=192.0.2.1", "n2=192.0.2.2", "--arbiter", "n3=192.0.2.3"))
		for _, name := range []string{"n2", "n3"} {
			s.ok(name, strings.Fields(join)...)
		}
		for _, name := range []string{"n1", "n2", "n3"} { // an emulated machine is too slow for the usual timers
			s.ok(name, "sh", "-ec", `sed -i '/^keepalive\|^warntime\|^deadtime\|^initdead\|^cluster/d' /etc/ha.d/ha.cf; printf 'cluster shop\nkeepalive 2\ndeadtime 30\n' >>/etc/ha.d/ha.cf`)
		}
		if _, err := s.nodes["n3"].Start("/lab/bin/quorate", "arbiter"); err != nil {
			t.Fatal(err)
		}
		for _, name := range names {
			s.start(name)
		}
		s.says("n1", "n1, n2, n3 (arbiter) online", "quorate", "status")
		s.ok("n1", "sh", "-ec", "crm_attribute -n stonith-timeout -v 4min; crm_attribute -t op_defaults -n timeout -v 2min")
		for _, command := range regexp.MustCompile(`(?m)^    quorate .*`).FindAllString(recipe, -1) {
			configure("n1", regexp.MustCompile(`/dev/disk/\S+`).ReplaceAllString(command, sharedDisk))
		}
	})
	owner, other := "n1", "n2"
	if !mounted(owner) {
		owner, other = other, owner
	}
	s.ok(owner, "sh", "-ec", "grep -q ' /srv ' /proc/mounts; echo before >/srv/log; sync")
	both := keys(owner)
	if len(both) != 2 || both[0] == both[1] || !reaches(owner) || !reaches(other) {
		t.Fatalf("not both nodes have access; the keys are %v", both)
	}

	s.step("the owner is partitioned and fenced", func() {
		if err := s.machines[owner].Cut("eth0"); err != nil {
			t.Fatal(err)
		}
		s.until("the takeover", func() (bool, string) {
			out, _ := s.run(other, "quorate", "status")
			return mounted(other), out
		})
		if left := keys(other); len(left) != 1 {
			t.Errorf("the keys are %v", left)
		}
		for range 3 { // the first write may only meet a unit attention
			if reaches(owner) {
				t.Fatal("the fenced node writes")
			}
		}
		if !reaches(other) {
			t.Fatal("the survivor cannot write")
		}
		s.ok(other, "sh", "-ec", "echo after >>/srv/log; sync")
	})
	s.step("it rejoins and is unfenced", func() {
		s.until("its own stop", func() (bool, string) { return !mounted(owner), "/srv is mounted" })
		if err := s.machines[owner].Mend("eth0"); err != nil {
			t.Fatal(err)
		}
		s.until("the same keys as before", func() (bool, string) {
			now := keys(other)
			return slices.Equal(now, both), fmt.Sprint(now)
		})
		if !reaches(owner) {
			t.Fatal("the unfenced node cannot write")
		}
		s.ok(other, "crm_resource", "--wait")
		t.Log(s.ok(other, "quorate", "resource", "move", "data", owner))
		if log := s.ok(owner, "sh", "-ec", "echo back >>/srv/log; sync; cat /srv/log"); log != "before\nafter\nback\n" {
			t.Errorf("the file holds %q", log)
		}
		s.says(other, "not guaranteed: a fence device only cuts a node off from its storage", "quorate", "status")
	})
	s.step("the keys of an imported cluster", func() {
		configure(owner, "quorate resource set disk pcmk_nodelist=n2,gone,n1 --force")
		cluster := strings.TrimLeft(fmt.Sprintf("%.2x", md5.Sum([]byte("shop"))), "0")
		s.until("keys by position", func() (bool, string) {
			now := keys(owner)
			return slices.Equal(now, []string{cluster + "0000", cluster + "0002"}), fmt.Sprint(now)
		})
	})
	s.step("a disk that has lost its registrations fences nobody", func() {
		s.run(owner, "sg_turs", sharedDisk)
		s.ok(owner, "sh", "-ec", "sg_persist --out --clear --param-rk=$(cat /var/run/cluster.key) "+sharedDisk)
		if out, code := s.run(other, "stonith_admin", "--fence", owner); code == 0 || !strings.Contains(out, "is not found on the disk") {
			t.Errorf("exit code %d; %s can write: %v\n%s", code, owner, reaches(owner), out)
		}
	})
}
