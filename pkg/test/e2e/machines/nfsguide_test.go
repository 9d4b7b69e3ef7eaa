package machines

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// installNFS gives a machine Debian's LVM and NFS server, and what their packages set up.
func installNFS(spec *vm.Spec) {
	spec.Packages = append(spec.Packages, "udev", "lvm2", "dmsetup", "libdevmapper1.02.1", "libdevmapper-event1.02.1", "libaio1",
		"nfs-kernel-server", "nfs-common", "libnfsidmap1", "libevent-core-2.1-7", "rpcbind", "libtirpc-common")
	spec.Loadable = append(spec.Loadable, "dm_mod", "nfsd")
	spec.Symlinks["/etc/systemd/system/systemd-udev-trigger.service"] = "/dev/null" // it would double the time of a boot
	for _, name := range []string{"rpc-pipefs-generator", "nfs-server-generator"} {
		spec.Symlinks["/etc/systemd/system-generators/"+name] = "/lib/systemd/all-generators/" + name
	}
	spec.Symlinks["/etc/nfs.conf"] = "/usr/share/nfs-common/conffiles/nfs.conf"
	spec.Symlinks["/etc/idmapd.conf"] = "/usr/share/nfs-common/conffiles/idmapd.conf"
	spec.Texts["/usr/lib/sysusers.d/nfs.conf"] = "u statd -\nu _rpc -\n"
	spec.Texts["/usr/lib/tmpfiles.d/nfs.conf"] = "d /var/lib/nfs/sm - statd\nd /var/lib/nfs/sm.bak - statd\nf /var/lib/nfs/etab\n"
}

// nfsWriter holds a lock on one file for ever and appends to it. In each round it also creates,
// locks and removes another. Whatever it prints but "acknowledged" is an error, except for a repeatedRemoval.
const nfsWriter = `exec 2>&1 9>>/mnt/log
flock 9
i=0
while sleep 0.5; do
	i=$((i+1))
	echo $i >&9 && sync /mnt/log && flock /mnt/$i true && { rm /mnt/$i || test ! -e /mnt/$i; } && echo acknowledged $i || echo failed $i
done`

// nfsDirectoryMaker always has requests in flight that fail if they are carried out twice.
const nfsDirectoryMaker = `exec >/tmp/making 2>&1
for w in a b c d; do
	(mkdir /mnt/$w; i=0; while [ ! -e /tmp/enough ]; do i=$((i+1)); mkdir /mnt/$w/$i /mnt/$w/$i.d; rmdir /mnt/$w/$i /mnt/$w/$i.d; done) &
done
wait
mv /tmp/making /tmp/made`

var acknowledgement = regexp.MustCompile(`acknowledged (\d+)\n`)

// repeatedRemoval is the limit that the guide names: the kernel's server keeps no replies on disk, so a removal whose reply was lost is done twice.
var repeatedRemoval = regexp.MustCompile(`rm: can't remove '/mnt/\d+': No such file or directory\n`)

// files is a machine that writes over NFS.
type files struct {
	s      *storage
	writer *vm.Process
}

// list returns the acknowledged writes, and fails the test if the client has seen an error.
func (f files) list() (acknowledged []string) {
	f.s.t.Helper()
	said, err := os.ReadFile(f.writer.Log)
	f.s.must(err)
	for _, m := range acknowledgement.FindAllSubmatch(said, -1) {
		acknowledged = append(acknowledged, string(m[1]))
	}
	if rest := acknowledgement.ReplaceAllString(repeatedRemoval.ReplaceAllString(string(said), ""), ""); strings.Contains(rest, "\n") {
		f.s.t.Fatalf("the client has seen an error:\n%s%s", rest, f.s.ok("client", "dmesg"))
	}
	return acknowledged
}

func (f files) progress() {
	f.s.t.Helper()
	before := len(f.list())
	f.s.until("the client writes", func() (bool, string) { return len(f.list()) > before+1, "it waits" })
}

func (f files) verify(owner string) {
	f.s.t.Helper()
	f.s.requireAll(f.list(), f.s.ok(owner, "cat", "/srv/nfs/share/log"))
	f.s.ok(owner, "sh", "-c", `grep "POSIX .* WRITE .*:$(stat -c %i /srv/nfs/share/log) " /proc/locks`)
}

// TestNFSGuide follows docs/nfs.md with real DRBD, LVM and the kernel's NFS server, and writes and locks files through faults.
func TestNFSGuide(t *testing.T) {
	s := newStorage(t, "/srv/nfs", installNFS)
	s.form()
	s.follow("drbd.md", "Mirror a disk")
	for _, heading := range []string{"Prepare the nodes", "Create the volume", "Hand it to the cluster"} {
		s.follow("nfs.md", heading)
	}
	client := s.boot(vm.Spec{Name: "client", Modules: []string{"nfsv4"}, Programs: []string{"mount", "flock"}, Packages: []string{"nfs-common", "libnfsidmap1", "libevent-core-2.1-7", "libdevmapper1.02.1", "libtirpc-common"},
		Links: []lab.Link{link("eth0", "public", "192.0.2.100/24")}})
	if client == nil {
		return
	}
	s.follow("nfs.md", "Mount it", "mount -t", "/usr/bin/mount -t") // not the one that the shell has built in
	writer, err := client.Start("sh", "-c", nfsWriter)
	s.must(err)
	w := files{s, writer}
	w.progress()
	s.stayWhole()
	_, err = client.Start("sh", "-c", nfsDirectoryMaker)
	s.must(err)
	s.follow("nfs.md", "Switch over")
	s.takesOver(w, "n2")
	for _, node := range []string{"n1", "n2"} {
		s.whole()
		s.ok(node, "sh", "-ec", "quorate resource move r0 "+node+"; quorate resource clear r0")
		s.takesOver(w, node)
	}
	if said := s.ok("client", "sh", "-c", "touch /tmp/enough; until [ -e /tmp/made ]; do sleep 0.2; done; cat /tmp/made"); said != "" {
		t.Errorf("planned moves gave the client errors:\n%s", said)
	}
	w.verify("n2")
	s.step("the server fails and is restarted", func() {
		s.ok("n2", "rpc.nfsd", "0")
		w.progress()
		w.verify("n2")
		s.ok("n2", "quorate", "resource", "retry", "server")
	})
	s.step("rpc.mountd dies", func() {
		s.whole()
		s.ok("n2", "sh", "-ec", "systemctl kill --signal=KILL nfs-mountd; exportfs -f")
		w.progress()
		w.verify("n2")
		s.ok("n2", "quorate", "resource", "retry", "server")
	})
	s.step("nfsdcld dies", func() {
		s.whole()
		s.ok("n2", "systemctl", "kill", "--signal=KILL", "nfsdcld")
		s.says("n2", "nfsdcld has ended", "quorate", "events")
		w.progress()
		w.verify("n2")
		s.ok("n2", "sh", "-ec", "systemctl is-active nfsdcld; quorate resource retry server")
	})
	s.step("an upgrade restarts the server", func() {
		s.ok("n2", "sh", "-ec", "quorate node maintenance n2; systemctl restart nfs-server; quorate node online n2")
		w.progress()
		w.verify("n2")
	})
	s.step("a server that runs on the standby is reported, and replaced at a takeover", func() {
		s.whole()
		s.ok("n1", "systemctl", "start", "nfs-server")
		s.says("n2", "where the cluster has not started it", "quorate", "status")
		s.ok("n1", "sh", "-ec", "quorate resource move r0 n1 --force; quorate resource clear r0")
		s.takesOver(w, "n1")
	})
	s.whole()
	s.endure(w)
	said, err := os.ReadFile(writer.Log)
	s.must(err)
	repeated := len(repeatedRemoval.FindAll(said, -1))
	t.Logf("%d writes were acknowledged, and %d removals repeated", len(w.list()), repeated)
	if repeated > 1+*faultCount/10 {
		t.Error("too many removals were repeated: a fault rarely meets one that is in flight")
	}
}
