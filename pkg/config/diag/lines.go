package diag

import "strings"

// Lines splits a configuration file so that diagnostics count lines as its editor does.
// A byte order mark is dropped. A carriage return ends a line only in a text without
// line feeds; otherwise it stays in the line.
func Lines(text string) []string {
	text = strings.TrimPrefix(text, "\ufeff")
	if !strings.Contains(text, "\n") {
		return strings.Split(text, "\r")
	}
	return strings.Split(text, "\n")
}
