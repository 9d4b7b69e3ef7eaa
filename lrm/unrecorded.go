package lrm

import (
	"bytes"
	"strconv"

	"golang.org/x/sys/unix"
)

// A script runs a moment before the journal has the number of its process. If the daemon dies in
// between, its successor finds the script by an entry of its environment.

// callMark returns that entry for one execution of an operation.
func (l *LRM) callMark(op *Op, call int) string {
	return "QUORATE_CALL=" + l.serviceTag(op.Resource+" "+op.Name+" "+op.TransitionKey+" "+strconv.Itoa(call))
}

// withProcess adds to a line of the journal the script that it lacks, if that still runs.
func (l *LRM) withProcess(line journalLine) journalLine {
	if line.Op == nil || line.Group != 0 {
		return line
	}
	mark := []byte(l.callMark(line.Op, line.Begin) + "\x00")
	isScript := func(p *procStat) bool {
		// A daemon that the script has started leads a session too.
		if session, _ := unix.Getsid(p.pid); p.pgrp != p.pid || session == p.pid {
			return false
		}
		return bytes.Contains(environOf(p.pid), mark)
	}
	for _, p := range family(0, isScript) {
		if isScript(&p) && (line.Group == 0 || p.startTime < line.Started) {
			line.Group, line.Started = p.pid, p.startTime
		}
	}
	return line
}
