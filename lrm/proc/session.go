package proc

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Version 0.3.0 let su open a login session for a service, and marked the service's processes instead.
// A daemon that takes over from it brings those sessions back into the cgroup of their resource.

// Mark is a text in a file of /proc/PID.
type Mark struct{ File, Text string }

// SessionsWith returns the sessions of su in which a process has one of the marks.
func SessionsWith(marks ...Mark) []cgroup.Group { return sessionsIn(cgroup.At("/user.slice"), marks) }

func sessionsIn(users cgroup.Group, marks []Mark) (sessions []cgroup.Group) {
	marked := func(pid int) bool {
		return slices.ContainsFunc(marks, func(m Mark) bool {
			text := procfs.Read(pid, m.File)
			return strings.Contains(text, m.Text)
		})
	}
	// The sessions of people's logins have a number without the letter.
	scopes, _ := filepath.Glob(string(users.Child("*/session-c*.scope"))) // the pattern is valid
	for _, scope := range scopes {
		if g := cgroup.Group(scope); !g.Contains(cgroup.Own()) && slices.ContainsFunc(g.Processes(), marked) {
			sessions = append(sessions, g)
		}
	}
	return sessions
}
