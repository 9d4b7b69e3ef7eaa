package lrm

import (
	"bytes"
	"os"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// A service that overwrites its environment, as Redis and nginx do, loses its tag there. So the tag
// is also the soft value of a resource limit that Linux does not enforce, and that children inherit.
const markLimit = unix.RLIMIT_LOCKS

// needsMark reports whether the stop of an agent proves nothing unless its processes are found.
func needsMark(op *Op) bool {
	switch op.Class {
	case "ocf":
		return slices.Contains(stopsOneProcess, op.Type)
	case "lsb", "service", "heartbeat":
		return slices.Contains(serverScripts, op.Type) || isApacheScript(op)
	}
	return false
}

// markOf is the limit that stands for a tag: too high to be one that somebody has set.
func markOf(tag string) uint64 {
	n, _ := strconv.ParseUint(tag, 16, 64) // serviceTag has made it
	return n>>2 | 1<<62
}

// mark gives a process the limit. Where a hard limit forbids that, its environment has to do.
func mark(pid int, tag string) {
	var limit unix.Rlimit
	if unix.Prlimit(pid, markLimit, nil, &limit) == nil {
		limit.Cur = markOf(tag)
		_ = unix.Prlimit(pid, markLimit, &limit, nil)
	}
}

// marked reads the file, because asking for the limits of another user's process takes a capability.
func marked(pid int, tag string) bool {
	limits, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/limits") // it may have ended
	return bytes.Contains(limits, []byte(" "+strconv.FormatUint(markOf(tag), 10)+" "))
}

// hasMark reports whether this process has the mark of any service.
func hasMark() bool {
	var limit unix.Rlimit
	return unix.Getrlimit(markLimit, &limit) == nil && limit.Cur>>62 == 1 && limit.Cur != 1<<63-1
}
