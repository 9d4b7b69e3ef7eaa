package agents

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// nfsScope returns the name by which NFSv4 clients know the server, or "" for the node's own.
// They reclaim their locks only from a server of the same name, so the first name moves with the disk.
func nfsScope(c *request) (string, error) {
	scope, dir := c.str("nfs_server_scope"), c.str("nfs_shared_infodir")
	if scope != "" || dir == "" {
		return scope, nil
	}
	file := filepath.Join(dir, "scope")
	kept, _, err := readState(file)
	if err != nil || kept != "" {
		return kept, err
	}
	scope, err = os.Hostname()
	return scope, cmp.Or(err, atomicfile.Durable(file, []byte(scope+"\n"), 0o644))
}

// setNFSScope names the kernel's running server. The kernel takes the host name of whoever last
// set the number of threads, so a thread with a host name of its own sets the same number again.
func setNFSScope(scope string) error {
	threads, running, err := readState(nfsThreads)
	if err != nil || !running || threads == "0" || scope == "" {
		return err
	}
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // for good: the thread ends with its name
		err := unix.Unshare(unix.CLONE_NEWUTS)
		if err == nil {
			err = unix.Sethostname([]byte(scope))
		}
		if err == nil {
			err = os.WriteFile(nfsThreads, []byte(threads+"\n"), 0o644)
		}
		done <- err
	}()
	if err := <-done; err != nil {
		return fmt.Errorf("naming the NFS server %s: %w", scope, err)
	}
	return nil
}

func nfsDropIn(name string) string { return filepath.Join(systemdRun, "nfs-server.service.d", name) }

// nfsScopeFile has the name while the cluster runs the server. systemd reads only files named *.conf.
func nfsScopeFile() string { return nfsDropIn("quorate-scope") }

// keepNFSScope has the unit start the server under the same name when an administrator or an upgrade
// restarts it. The drop-in stays after a stop, without effect, because a reload of systemd is slow.
func keepNFSScope(ctx context.Context, c *request, scope string) error {
	if scope == "" || !nfsUnderSystemd(c) {
		return nil
	}
	unshare, err := program("unshare")
	if err != nil {
		return err
	}
	unit, err := c.command(ctx, "systemctl", "cat", "nfs-server")
	if err != nil {
		return err
	}
	var start string
	for line := range strings.Lines(strings.ReplaceAll(unit, "\\\n", " ")) {
		if command, ok := strings.CutPrefix(strings.TrimSpace(line), "ExecStart="); ok && command != "" && !strings.Contains(command, nfsScopeFile()) {
			start = command
		}
	}
	if !filepath.IsAbs(start) || !strings.Contains(start, "rpc.nfsd") {
		return fmt.Errorf("the unit's command %q is not rpc.nfsd", start)
	}
	if err := os.MkdirAll(nfsDropIn(""), 0o755); err != nil {
		return err
	}
	text := fmt.Sprintf(`[Service]
ExecStart=
ExecStart=%s --uts sh -c 'test ! -e %s || cat %[2]s >/proc/sys/kernel/hostname; exec "$$@"' sh %s`, unshare, nfsScopeFile(), start)
	if err := atomicfile.Write(nfsScopeFile(), []byte(scope+"\n")); err != nil || strings.Contains(unit, text) {
		return err
	}
	if err := atomicfile.Write(nfsDropIn("zz-quorate.conf"), []byte(text+"\n")); err != nil {
		return err
	}
	_, err = c.command(ctx, "systemctl", "daemon-reload")
	return err
}
