package proc

import (
	"errors"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Placement says where a script runs.
type Placement struct {
	// The script gets a new group of this name below parent.
	Parent cgroup.Group
	Name   string
	// Left, if not "", takes the processes that outlive the script.
	Left cgroup.Group
}

// Apart is the placement of a program that belongs to no resource.
func Apart() Placement {
	own := cgroup.Own()
	return Placement{Parent: own, Name: "quorate-program", Left: own}
}

// errNoCgroup indicates a start that has failed because of its cgroup.
var errNoCgroup = errors.New("no cgroup can be used")

// Start starts a command in a new cgroup.
func (p Placement) Start(c *exec.Cmd) (cgroup.Group, error) {
	group, err := p.Parent.Create(p.Name)
	if err != nil {
		return "", errNoCgroup
	}
	dir, err := os.Open(string(group))
	if err != nil {
		return "", errNoCgroup
	}
	defer dir.Close()
	c.SysProcAttr.UseCgroupFD, c.SysProcAttr.CgroupFD = true, int(dir.Fd())
	if err = realtime.Start(c); err == nil {
		return group, nil
	}
	// Linux before 5.7 and some sandboxes cannot start a process in a cgroup.
	if wasGone := os.Remove(string(group)) != nil; wasGone || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.E2BIG) || errors.Is(err, unix.EOPNOTSUPP) {
		return "", errNoCgroup
	}
	return "", err
}

// vacate gives back the cgroup of a script that has ended, unless its service stays there.
func (p Placement) vacate(group cgroup.Group) {
	if p.Left != "" {
		_ = group.MoveTo(p.Left) // what stays is below the resource's cgroup too
	}
	group.Remove()
}
