package lrmcore

import (
	"regexp"
	"strings"
	"sync"
)

// systemctlState matches the state in the output of "systemctl status", which answers for an init script
// under systemd. The journal follows it, and may contain any word.
var systemctlState = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?m)^ +Active: (active|reloading|inactive|failed|activating|deactivating)\b`)
})

// statusWords reports whether some part of a v1 script's output says that it runs, and some that it does not.
func statusWords(output string) (runs, stopped bool) {
	for _, state := range systemctlState().FindAllStringSubmatch(output, -1) {
		active := state[1] == "active" || state[1] == "reloading"
		runs, stopped = runs || active, stopped || !active
	}
	if runs || stopped {
		return runs, stopped
	}
	for line := range strings.Lines(output) {
		switch s := strings.ToLower(line); {
		case strings.Contains(s, "not running"), strings.Contains(s, "stopped"):
			stopped = true
		case strings.Contains(s, "running"), strings.Contains(line, "OK"):
			runs = true
		}
	}
	return runs, stopped
}

// HasStatus reports whether the output of a v1 script answers "status" at all.
func HasStatus(output string) bool {
	runs, stopped := statusWords(output)
	return runs || stopped
}

// StatusAnswer chooses the output to judge. Standard error counts only if standard output has no
// answer, because loggers complain there, also in the middle of a line.
func StatusAnswer(stdout, both string) string {
	if HasStatus(stdout) {
		return stdout
	}
	return both
}

// V1Status decides by the words of a v1 script, since many exit with 0 in any state. The exit
// code counts only if its lines contradict each other, as when one is about another program.
func V1Status(rc int, output string) int {
	if runs, stopped := statusWords(output); runs && (!stopped || rc == 0) {
		return OK
	}
	return NotRunning
}
