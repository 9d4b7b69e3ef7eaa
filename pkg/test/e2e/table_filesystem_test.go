package e2e

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/test/lab"
)

// installFilesystem is the row of a file system with unwritten data on storage that
// stalls. Each node has its own device in place of a shared disk, because nodes that
// share a kernel would share the mount too. A node writes while its device has work.
func installFilesystem(provider string) func(*tableCluster, string) tableService {
	return func(c *tableCluster, id string) tableService {
		type observed struct {
			*stallingDisk
			sectors uint64
		}
		device, dir := "/dev/disk/by-id/"+id, "/srv/"+id
		// Debian's agent insists on modprobe, but does not run it for a kernel that has ext4.
		c.everywhere("command -v modprobe || { mount -t tmpfs none /usr/local/sbin; ln -s /bin/false /usr/local/sbin/modprobe; }")
		disks := map[string]*observed{}
		for _, name := range directors {
			d := &observed{stallingDisk: newStallingDisk(c.t)}
			var st unix.Stat_t
			must(c.t, unix.Stat(d.device, &st))
			c.ok(name, "sh", "-ec", fmt.Sprintf("mkdir -p /dev/disk/by-id %s; mknod %s b %d %d; ln -s %[2]s %[5]s",
				dir, d.device, unix.Major(uint64(st.Rdev)), unix.Minor(uint64(st.Rdev)), device))
			var err error
			d.sectors, _, err = d.writes()
			must(c.t, err)
			disks[name] = d
		}
		return tableService{
			xml: tablePrimitive{id: id, agent: "ocf:" + provider + ":Filesystem",
				params: []string{"device=" + device, "directory=" + dir, "fstype=ext4"}, meta: []string{c.releaseTimeout()}}.xml(),
			writers: []writerHistory{c.watch(func(_ context.Context, n *lab.Node) bool {
				d := disks[n.Name()]
				sectors, pending, err := d.writes()
				if err != nil {
					c.t.Error(err)
				}
				written := sectors != d.sectors
				d.sectors = sectors
				// A reset drops what the kernel has not written. The lab's kernel goes on.
				return (written || pending > 0) && !c.wasReset(n.Name())
			})},
			ready: func(node string) (bool, string) {
				r := c.run(node, c.systemd[node].entering("mountpoint", dir)...)
				return r.code == 0, r.String()
			},
			hinder: func() func() {
				c.ok(holder, c.systemd[holder].entering("dd", "if=/dev/zero", "of="+dir+"/rows", "bs=1M", "count=8")...)
				resume := disks[holder].stall()
				if c.stop == quickStop {
					// Long enough to hold up the unmount, and well within the deadline.
					time.AfterFunc(tableDeadtime+2*time.Second, resume)
				}
				return resume
			},
		}
	}
}
