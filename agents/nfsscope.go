package agents

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/atomicfile"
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
