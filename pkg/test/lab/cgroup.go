package lab

import (
	"os"
	"path/filepath"
	"syscall"

	"github.com/quorate/quorate/lrm/cgroup"
)

// cgroupOf returns the control group that holds those of the nodes of the lab in a directory.
func cgroupOf(labDir string) cgroup.Group { return cgroup.Own().Child(filepath.Base(labDir)) }

// giveCgroup has the first process of a node start at the top of a cgroup v2 hierarchy of its own, as on a real machine.
// It returns the open group, which the caller closes after the start, or nil where this account may make none.
func (n *Node) giveCgroup(attr *syscall.SysProcAttr) *os.File {
	if n.spec.WithoutCgroup {
		return nil
	}
	group, err := cgroupOf(n.lab.dir).Create(n.spec.Name)
	if err != nil {
		return nil
	}
	dir, err := os.Open(string(group))
	if err != nil {
		return nil
	}
	attr.UseCgroupFD, attr.CgroupFD = true, int(dir.Fd())
	attr.Cloneflags |= syscall.CLONE_NEWCGROUP
	return dir
}
