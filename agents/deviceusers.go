package agents

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Use says how a process of this machine is seen to use the device, or returns "". Unlike [Device.Free], that proves no release.
func (d Device) Use() string {
	nodes, _ := d.nodes(false) // one that cannot be found shows no use
	if dirs := mountsOf(nodes); len(dirs) > 0 {
		return d.path + " is mounted on " + dirs[0]
	}
	for _, number := range deviceNumbers(nodes) {
		if users := findUsers(func(proc, _ string) bool { return mountsDevice(proc, number) || usesDevice(proc, number) }); len(users) > 0 {
			return users[0].name + " uses " + d.path
		}
	}
	return ""
}

// killDetachedUsers kills what goes on using the device after a lazy unmount, when no path leads to its files.
func (d Device) killDetachedUsers(env *Env, nodes []string) {
	if !errors.Is(d.Free(), ErrDeviceBusy) { // the search is slow on a large machine
		return
	}
	for _, number := range deviceNumbers(nodes) {
		killUsers(env, d.path, findUsers(func(proc, _ string) bool { return usesDevice(proc, number) && !mountsDevice(proc, number) }))
	}
}

type deviceNumber struct{ major, minor uint32 }

func deviceNumbers(nodes []string) (numbers []deviceNumber) {
	for _, node := range nodes {
		var st unix.Stat_t
		if unix.Stat(node, &st) == nil {
			numbers = append(numbers, deviceNumber{unix.Major(uint64(st.Rdev)), unix.Minor(uint64(st.Rdev))})
		}
	}
	return numbers
}

func mountsDevice(proc string, n deviceNumber) (found bool) {
	prefix := fmt.Sprintf("%d:%d/", n.major, n.minor)
	_ = eachMountOf(proc, func(m mount) bool { // the process may have ended
		found = strings.HasPrefix(m.what, prefix)
		return !found
	})
	return found
}

// usesDevice is [uses] for the file system on a device. It asks no server.
func usesDevice(proc string, n deviceNumber) bool {
	mapped := fmt.Sprintf("%02x:%02x", n.major, n.minor)
	maps, _ := os.ReadFile(proc + "/maps") // the process may have ended
	for line := range strings.Lines(string(maps)) {
		if fields := strings.Fields(line); len(fields) > 3 && fields[3] == mapped {
			return true
		}
	}
	return slices.ContainsFunc(fileLinks(proc), func(link string) bool {
		var st unix.Statx_t
		return unix.Statx(unix.AT_FDCWD, link, unix.AT_STATX_DONT_SYNC, 0, &st) == nil && n == deviceNumber{st.Dev_major, st.Dev_minor}
	})
}
