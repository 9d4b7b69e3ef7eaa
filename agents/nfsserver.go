package agents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Where an NFS server has its parts. Tests have others.
var (
	nfsThreads = "/proc/fs/nfsd/threads"
	nfsInfo    = "/var/lib/nfs"
	nfsScripts = []string{"/etc/init.d/nfs-kernel-server", "/etc/init.d/nfs-server", "/etc/init.d/nfs"}
	systemdRun = "/run/systemd/system"
)

// newNFSServer makes the agent of the kernel's NFS server with a state directory
// that moves with it.
func newNFSServer() *standard {
	return &standard{
		separate: true,
		meta: metaData{
			name: "nfsserver", shortdesc: "Manages an NFS server",
			longdesc: "Starts the kernel's NFS server, or another one by its init script, with what it remembers of its clients in a directory on a disk that moves with it, and tells the clients of its restart.",
			params: []metaParam{
				{name: "nfs_init_script", typ: "string", shortdesc: "Init script of the server", longdesc: "Init script of the server; its status tells whether a server runs that is not the kernel's. By default systemd's nfs-server, the system's script, or the server's programs themselves."},
				{name: "nfsv4_only", typ: "boolean", def: "false", shortdesc: "Serve NFSv4 only"},
				{name: "nfs_no_notify", typ: "boolean", def: "false", shortdesc: "Do not tell NFSv3 clients of the restart"},
				{name: "nfs_notify_foreground", typ: "boolean", def: "false", shortdesc: "Wait for the telling"},
				{name: "nfs_smnotify_retry_time", typ: "integer", shortdesc: "Minutes the telling is repeated"},
				{name: "nfs_ip", typ: "string", shortdesc: "Addresses of the server", longdesc: "Floating addresses of the server, separated by commas, by which the clients know it."},
				{name: "nfs_shared_infodir", typ: "string", shortdesc: "Directory for what the server remembers", longdesc: "Directory on the disk that moves with the server; it is mounted at /var/lib/nfs."},
				{name: "nfs_server_scope", typ: "string", shortdesc: "Name of the server for NFSv4 clients", longdesc: "Name by which NFSv4 clients recognize the server after a move, and so reclaim their locks. By default that of the first node that used nfs_shared_infodir."},
				{name: "rpcpipefs_dir", typ: "string", def: "/var/lib/nfs/rpc_pipefs", shortdesc: "Mount point of the RPC filesystem"},
			},
			actions: usualActions("90s", "60s", "20s", "10s"),
		},
		check: func(c *request) error {
			if d := c.str("nfs_shared_infodir"); d != "" && !filepath.IsAbs(d) {
				return badSpec("nfs_shared_infodir=%q is not an absolute path", d)
			}
			if len(c.str("nfs_server_scope")) > 64 {
				return badSpec("nfs_server_scope is longer than 64 bytes")
			}
			return nil
		},
		actions: map[string]action{"start": nfsStart, "stop": nfsStop, "monitor": nfsCheck, "validate-all": func(_ context.Context, c *request) error {
			if s := c.str("nfs_init_script"); s != "" {
				_, err := program(s)
				return err
			}
			return nil
		}},
	}
}

// nfsMonitor asks the kernel, and the init script of a server that is no part of it.
func nfsMonitor(ctx context.Context, c *request) error {
	if script := c.str("nfs_init_script"); script != "" {
		if _, err := c.command(ctx, script, "status"); err == nil {
			return nil
		}
	}
	b, err := os.ReadFile(nfsThreads)
	if errors.Is(err, fs.ErrNotExist) {
		return errNotRunning
	}
	if err != nil {
		return err
	}
	if n, err := strconv.Atoi(strings.TrimSpace(string(b))); err != nil || n < 1 {
		return errNotRunning
	}
	return nil
}

// nfsCheck also looks for the program that tells the kernel about exports. Without it clients hang
// as soon as the kernel's cache expires. The wait allows for a restart of that program.
func nfsCheck(ctx context.Context, c *request) error {
	if err := nfsMonitor(ctx, c); err != nil || c.isProbe() || c.str("nfs_init_script") != "" {
		return err
	}
	comes := func(programs ...string) bool {
		return until(ctx, min(5*time.Second, c.opTimeout(20*time.Second)/4), 200*time.Millisecond, func() bool { return anyRuns(programs...) })
	}
	if !comes("rpc.mountd", "nfsv4.exportd") {
		return errors.New("the NFS server runs without rpc.mountd, so its clients will hang")
	}
	if exists(nfsTrackerFile(c)) && !comes(nfsTracker) {
		return errors.New("nfsdcld has ended, so new clients would lose their locks in a failover")
	}
	noteNFSTracker(c)
	return nil
}

// nfsTracker records the clients that may reclaim their locks. A server that starts without it has other ways.
const nfsTracker = "nfsdcld"

func nfsTrackerFile(c *request) string { return stateFileIn(c, nfsTracker) }

func noteNFSTracker(c *request) {
	if !exists(nfsTrackerFile(c)) && anyRuns(nfsTracker) {
		if err := writeState(nfsTrackerFile(c), ""); err != nil {
			c.info("the end of nfsdcld would go unnoticed: %v", err)
		}
	}
}

func anyRuns(programs ...string) bool {
	return slices.ContainsFunc(procfs.PIDs(), func(pid int) bool { return slices.Contains(programs, procfs.Name(pid)) })
}

func nfsUnderSystemd(c *request) bool {
	_, err := os.Stat(systemdRun)
	return c.str("nfs_init_script") == "" && err == nil
}

// nfsStopUnits stops the server's unit, whose start may still be under way. With a shared directory
// it also stops the helpers that outlive it: they would keep the clients' records on the wrong disk.
func nfsStopUnits(ctx context.Context, c *request) error {
	if !nfsUnderSystemd(c) {
		return nil
	}
	args := []string{"systemctl", "stop", "nfs-server.*"} // a pattern may match no unit
	if c.str("nfs_shared_infodir") != "" {
		args = append(args, "nfsdcld.*", "rpc-statd.*", "var-lib-nfs-rpc_pipefs.*")
	}
	_, err := c.command(ctx, args...)
	return err
}

// nfsService starts or stops the server the way this node does it.
func nfsService(ctx context.Context, c *request, verb string) error {
	script := c.str("nfs_init_script")
	for _, s := range nfsScripts {
		if st, err := os.Stat(s); script == "" && err == nil && st.Mode()&0o111 != 0 {
			script = s
		}
	}
	var err error
	switch {
	case nfsUnderSystemd(c):
		_, err = c.command(ctx, "systemctl", verb, "nfs-server")
		return err
	case script != "":
		_, err = c.command(ctx, script, verb)
		return err
	case verb == "start":
		steps := [][]string{{"exportfs", "-r"}, {"rpc.nfsd", "8"}, {"rpc.mountd"}}
		if c.yes("nfsv4_only") {
			steps = [][]string{{"exportfs", "-r"}, {"rpc.nfsd", "-N", "2", "-N", "3", "8"}, {"rpc.mountd", "-N", "2", "-N", "3"}}
		}
		for _, s := range steps {
			if _, err := c.command(ctx, s...); err != nil {
				return err
			}
		}
		return nil
	}
	if _, err := c.command(ctx, "rpc.nfsd", "0"); err != nil {
		return err
	}
	_, err = c.command(ctx, "exportfs", "-au")
	return err
}

// nfsBind mounts the shared directory where the server looks for it.
func nfsBind(c *request) error {
	dir := c.str("nfs_shared_infodir")
	if dir == "" {
		return nil
	}
	for _, sub := range []string{"", "sm", "sm.bak", "v4recovery", "nfsdcld", "rpc_pipefs"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o755); err != nil {
			return err
		}
	}
	for _, f := range []string{"etab", "rmtab", "xtab"} {
		w, err := os.OpenFile(filepath.Join(dir, f), os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		_ = w.Close() // nothing was written
	}
	on, err := isMounted(nfsInfo)
	if err != nil || on {
		return err
	}
	if err := os.MkdirAll(nfsInfo, 0o755); err != nil {
		return err
	}
	if err := unix.Mount(dir, nfsInfo, "", unix.MS_BIND, ""); err != nil {
		return fmt.Errorf("mounting %s at %s: %w", dir, nfsInfo, err)
	}
	bound, _, err := mountedOn(nfsInfo)
	return cmp.Or(err, writeState(nfsBindFile(c), bound.what))
}

// nfsBindFile tells what nfsBind has mounted, because the shared directory may lose its path, as by umount -l.
func nfsBindFile(c *request) string { return stateFileIn(c, "nfsserver-bind") }

func nfsIsBound(c *request, dir string) bool {
	noted, _, _ := readState(nfsBindFile(c)) // an older version has left none
	now, mounted, _ := mountedOn(nfsInfo)
	return sameDevice(dir, nfsInfo) || mounted && now.what == noted
}

func nfsStart(ctx context.Context, c *request) error {
	if nfsMonitor(ctx, c) == nil {
		if bound, err := isMounted(nfsInfo); err != nil || bound || c.str("nfs_shared_infodir") == "" {
			return cmp.Or(err, setNFSScope(c.str("nfs_server_scope")))
		}
		c.info("an NFS server runs without the clients' records, and is restarted")
		if err := nfsStop(ctx, c); err != nil {
			return err
		}
	}
	if err := nfsStopUnits(ctx, c); err != nil {
		return err
	}
	if err := nfsBind(c); err != nil {
		return err
	}
	scope, err := nfsScope(c)
	if err != nil {
		return err
	}
	if scope != "" && exists(nfsDropIn("")) { // at a restart in place the address is here, and clients connect at once
		_ = atomicfile.Write(nfsScopeFile(), []byte(scope+"\n")) // keepNFSScope reports a failure
	}
	if err := nfsService(ctx, c, "start"); err != nil {
		return fmt.Errorf("starting the NFS server: %w", err)
	}
	if !until(ctx, c.opTimeout(40*time.Second)-time.Second, 50*time.Millisecond, func() bool { return nfsMonitor(ctx, c) == nil }) {
		return errors.New("the NFS server was started, but neither the kernel nor its init script says that it runs")
	}
	if err := setNFSScope(scope); err != nil {
		return err
	}
	if err := keepNFSScope(ctx, c, scope); err != nil {
		c.info("clients would lose their locks at a restart of nfs-server: %v", err)
	}
	if err := nfsNotify(ctx, c); err != nil {
		c.info("clients were not told of the restart: %v", err)
	}
	return nil
}

// nfsNotify tells the clients that held locks to claim them again.
func nfsNotify(ctx context.Context, c *request) error {
	if c.yes("nfs_no_notify") || c.yes("nfsv4_only") {
		return nil
	}
	args := []string{"sm-notify", "-f"}
	if c.yes("nfs_notify_foreground") {
		args = append(args, "-d")
	}
	if m := c.num("nfs_smnotify_retry_time"); m > 0 {
		args = append(args, "-m", strconv.Itoa(m))
	}
	ips := strings.FieldsFunc(c.str("nfs_ip"), func(r rune) bool { return r == ',' || r == ' ' })
	if len(ips) == 0 {
		_, err := c.command(ctx, args...)
		return err
	}
	var err error
	for _, ip := range ips {
		_, e := c.command(ctx, append(args[:len(args):len(args)], "-v", ip)...)
		err = errors.Join(err, e)
	}
	return err
}

func nfsStop(ctx context.Context, c *request) error {
	if nfsMonitor(ctx, c) == nil {
		if err := nfsService(ctx, c, "stop"); err != nil {
			return fmt.Errorf("stopping the NFS server: %w", err)
		}
		if !until(ctx, c.stopPatience(20*time.Second), 50*time.Millisecond, func() bool { return nfsMonitor(ctx, c) == errNotRunning }) {
			return errors.New("the NFS server was stopped, but its threads run still")
		}
	}
	if err := nfsStopUnits(ctx, c); err != nil {
		return err
	}
	_ = dropState(nfsTrackerFile(c)) // the next server usually has that program too
	_ = os.Remove(nfsScopeFile())    // a name that stays does no harm
	// Only what was mounted from there: the machine may have its own mount.
	if dir := c.str("nfs_shared_infodir"); dir == "" || !nfsIsBound(c, dir) {
		return nil
	}
	list, err := mountsBelow(nfsInfo)
	for _, m := range list {
		if err == nil {
			err = unmount(ctx, c, m, "true", false)
		}
	}
	return err
}
