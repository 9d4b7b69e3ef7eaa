package machines

import (
	"fmt"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab/vm"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// mirror makes a disk and its metadata at the first boot; the first machine's becomes the
// one with a file system. Debian's own drbddisk gives way to the built-in one.
const mirror = `rm -f /etc/ha.d/resource.d/drbddisk
mkdir -p /data
new=
[ -e /var/lib/r0.img ] || { new=$1; truncate -s 16M /var/lib/r0.img; }
losetup /dev/loop0 /var/lib/r0.img
[ ! "$new" ] || drbdadm create-md --force r0
[ "$new" != 101 ] || { drbdadm up r0; drbdadm primary --force r0; mkfs.ext4 -q /dev/drbd1; drbdadm down r0; }
`

// mirrored gives a pair the resource r0, /dev/drbd1.
func mirrored(c couple) couple {
	conf := "resource r0 {\n\tdevice /dev/drbd1;\n\tdisk /dev/loop0;\n\tmeta-disk internal;\n"
	for i, name := range c.names {
		conf += fmt.Sprintf("\ton %s { address 10.1.1.%d:7788; }\n", name, 101+i)
	}
	c.prepare = mirror + c.prepare
	c.adapt = func(_ int, spec *vm.Spec) {
		spec.Disk, spec.Memory = 64, 256
		spec.Modules = []string{"drbd", "loop"}
		spec.Packages, spec.Programs = []string{"drbd-utils"}, []string{"mkfs.ext4"}
		spec.Texts["/etc/drbd.d/r0.res"] = conf + "}\n"
	}
	return c
}

// survives writes on the primary, pulls its power cord, and wants to read it on the other;
// then the same in the other direction, once what was missed is there again.
func (p *pair) survives() {
	p.t.Helper()
	one, two := p.names[0], p.names[1]
	p.served(one)
	p.synced(one)
	for _, x := range [][2]string{{one, two}, {two, one}} {
		p.step(x[0]+" writes and loses its power", func() {
			p.ok(x[0], "sh", "-ec", "echo written by "+x[0]+" >>/data/log; sync /data/log")
			p.must(p.machines[x[0]].Kill())
			p.served(x[1])
			if out := p.ok(x[1], "cat", "/data/log"); !strings.Contains(out, "written by "+x[0]+"\n") {
				p.t.Errorf("%s reads\n%s", x[1], out)
			}
		})
		p.step(x[0]+" returns and copies what it has missed", func() {
			p.must(p.machines[x[0]].Boot(p.patience()))
			p.begin(x[0])
			p.synced(x[1])
		})
	}
	if out := p.ok(one, "cat", "/data/log"); out != "written by "+one+"\nwritten by "+two+"\n" {
		p.t.Errorf("in the end %s reads\n%s", one, out)
	}
}

// synced waits until both disks are as new as each other.
func (p *pair) synced(name string) {
	p.t.Helper()
	p.says(name, "ds:UpToDate/UpToDate", "cat", "/proc/drbd")
}

// TestDRBDDisk: the article's line of haresources on real DRBD.
func TestDRBDDisk(t *testing.T) {
	seedrow.Shows(t, "002-069")
	one, two := "primary.mydomain.com", "secondary.mydomain.com"
	p := newPair(t, mirrored(couple{names: [2]string{one, two}, net: "192.168.21", addr: "192.168.21.107", script: "nfs", prepare: "drbdadm up r0\n",
		hacf:        "bcast eth1\nauto_failback off\nnode " + one + " " + two + "\n",
		haresources: one + " IPaddr::192.168.21.107/24/eth0 drbddisk::r0 Filesystem::/dev/drbd1::/data::ext4 nfs\n"}))
	p.survives()
}
