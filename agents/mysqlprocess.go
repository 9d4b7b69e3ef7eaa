package agents

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// mysqlProcesses finds what was started with this pid file: the keepers, which are
// mysqld_safe and its subshells, and the servers that they keep running. Those of a
// container have another file of that name.
func mysqlProcesses(c *request) (keepers, servers []int) {
	own, _ := os.Readlink("/proc/self/ns/pid")
	for _, pid := range procfs.PIDs() {
		args := procfs.Args(pid)
		if !slices.Contains(args, "--pid-file="+c.str("pid")) {
			continue
		}
		// It is unreadable where this process lacks CAP_SYS_PTRACE, as within a container, which sees no other.
		if ns := procfs.Link(pid, "ns/pid"); ns != "" && ns != own {
			continue
		}
		switch {
		case len(args) < 2 || strings.HasPrefix(args[1], "-"):
			servers = append(servers, pid)
		default: // the name of a script stands between its interpreter and its arguments
			keepers = append(keepers, pid)
		}
	}
	return keepers, servers
}

// mysqlStop ends the server, after its keeper: mysqld_safe starts a server that was
// killed once more, and takes a pid file that it finds after the end of its server for
// a sign of that, be it the one of the next server.
func mysqlStop(ctx context.Context, c *request) error {
	var servers []int
	unkept := until(ctx, 5*time.Second, 5*time.Millisecond, func() bool {
		var keepers []int
		keepers, servers = mysqlProcesses(c)
		for _, pid := range keepers {
			_ = unix.Kill(pid, unix.SIGKILL) // it ignores all others; gone already is as good
		}
		return len(keepers) == 0
	})
	if !unkept {
		return errors.New("mysqld_safe does not end although killed")
	}
	pid, err := pidOf(c.str("pid"))
	if err != nil && len(servers) == 0 { // the file may be on a failed disk
		return err
	}
	if pid > 0 && !slices.Contains(servers, pid) {
		servers = append(servers, pid)
	}
	for _, pid := range servers {
		if err := endProcess(ctx, c, pid, c.stopPatience(120*time.Second)); err != nil {
			return err
		}
	}
	for _, n := range []string{"pid", "socket"} {
		c.dropLeftover(c.str(n))
	}
	c.leavesReplication(ctx)
	return nil
}
