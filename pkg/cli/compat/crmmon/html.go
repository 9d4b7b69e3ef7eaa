package crmmon

import "strings"

// style colours the classes, whose names are those that stylesheets for crm_mon have.
const style = `.online, .rsc-ok { color: green }
.offline, .rsc-failed, .warning { color: red }
.standby, .maint, .rsc-managed { color: blue }
.rsc-failure-ignored { color: DarkGreen }
`

// class is the class of an item in a page.
func class(item string) string {
	has := func(word string) bool { return strings.Contains(item, word) }
	switch t, resource := tone(item), has("):\t"); {
	case resource && has("unmanaged"):
		return "rsc-managed"
	case resource && has("failure ignored"):
		return "rsc-failure-ignored"
	case resource && (t == bad || has(" Stopped")):
		return "rsc-failed"
	case resource:
		return "rsc-ok"
	case has("OFFLINE"), has("UNCLEAN"):
		return "offline"
	case has(": standby"):
		return "standby"
	case has(": maintenance"):
		return "maint"
	case has("Online: "), has(": online"):
		return "online"
	case t == bad:
		return "warning"
	}
	return ""
}

// Tones of a line.
const (
	neutral = iota
	good
	bad
	idle
)

// tone judges a line by its words.
func tone(item string) int {
	has := func(words ...string) bool {
		for _, w := range words {
			if strings.Contains(item, w) {
				return true
			}
		}
		return false
	}
	switch {
	case has("FAILED", "OFFLINE", "UNCLEAN", "WITHOUT quorum", "DISABLED", "BLOCKED", " returned '", "could not be executed", "Connectivity is", "Current DC: NONE"):
		return bad
	case has("standby", "maintenance", "unmanaged", "pending", "Stopped"):
		return idle
	case has("Online: ", "Started", "Promoted", "Unpromoted", ": online"):
		return good
	}
	return neutral
}
