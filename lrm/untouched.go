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
	return slices.DeleteFunc(slices.Clone(untouched), func(p procStat) bool { return slices.Contains(sharedDaemons, p.name) || inSystemPidFile(op, p) })
}

// inSystemPidFile reports whether a process has a pid file like a daemon of the node, and none that the resource calls its own.
func inSystemPidFile(op *Op, p procStat) bool {
	own := []string{op.Resource + ".pid"}
	for _, value := range op.Params {
		own = append(own, filepath.Base(value))
	}
	// Linux shortens the name of a process, so it is only the beginning of its directory's.
	for _, dir := range []string{pidDir, filepath.Join(pidDir, filepath.Base(p.name)+"*")} {
		files, _ := filepath.Glob(filepath.Join(dir, "*.pid")) // a name that is no pattern finds nothing
		if slices.ContainsFunc(files, func(file string) bool { return !slices.Contains(own, filepath.Base(file)) && pidIn(file) == p.pid }) {
			return true
		}
	}
	return false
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
