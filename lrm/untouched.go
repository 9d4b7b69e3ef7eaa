package lrm

import (
	"path/filepath"
	"slices"
)

// A script that has lost track of its service reports a stop and ends nothing. So does one that has launched only a
// daemon that others share, such as rpcbind. Taking the first for the second gives two writers, so sharing needs a sign.

// sharedDaemons are programs that scripts launch on the side, and that serve the whole node.
var sharedDaemons = []string{"blkmapd", "containerd", "dbus-daemon", "dmeventd", "dockerd", "epmd", "gssproxy", "iscsid", "iscsiuio", "libvirtd", "lvmlockd",
	"lvmpolld", "mdmon", "multipathd", "nfsdcld", "rpc.gssd", "rpc.idmapd", "rpc.mountd", "rpc.statd", "rpc.svcgssd", "rpcbind", "runsvdir", "s6-svscan", "screen",
	"sshd", "supervisord", "tgtd", "tmux: server", "virtlockd", "virtlogd", "virtqemud", "zed"}

// lostByScript returns those of the processes that a stop has not touched which must be the service itself.
// own are those that are known to be.
func lostByScript(op *Op, untouched, own []procStat) []procStat {
	alive := identities(untouched)
	endedEarlier := slices.ContainsFunc(op.Launched, func(id string) bool { return !slices.Contains(alive, id) })
	serviceIsAnother := endedEarlier || len(among(untouched, own)) > 0
	if op.Shared || op.mayShareDaemon || serviceIsAnother || op.StopFailed { // after a failed stop this one fails instead
		return nil
	}
	return slices.DeleteFunc(slices.Clone(untouched), isSystemDaemon)
}

// isSystemDaemon reports whether a process is one of sharedDaemons, or is in the pid file of its program.
func isSystemDaemon(p procStat) bool {
	program := filepath.Base(p.name)
	return slices.Contains(sharedDaemons, p.name) ||
		pidIn(filepath.Join(pidDir, program+".pid")) == p.pid || pidIn(filepath.Join(pidDir, program, program+".pid")) == p.pid
}

// mayShareDaemon reports whether another active resource has the same agent and no process of its own,
// so that it may depend on what this one has launched.
func (s *activeSet) mayShareDaemon(op *Op) bool {
	for name, a := range s.m {
		if name != op.Resource && sameAgent(&a.op, op) && len(a.op.Launched) == 0 {
			return true
		}
	}
	return false
}

// withDescendants adds to some processes those of all that descend from them.
func withDescendants(some, all []procStat) []procStat {
	for i := 0; i < len(some); i++ {
		for _, p := range all {
			if p.ppid == some[i].pid && !slices.ContainsFunc(some, p.same) {
				some = append(some, p)
			}
		}
	}
	return some
}
