package lrm

import (
	"slices"
	"strings"
)

var complaintWords = []string{"error", "emerg", "fatal", "cannot", "can't", "could not", "unable", "not found", "no such", "denied", "invalid"}

// complaint picks the line of a failed script's output that most likely names the cause:
// the last that reads like an error, or else the last. Init scripts and fence agents have
// no other way to give a reason.
func complaint(output string) string {
	for _, line := range slices.Backward(strings.Split(output, "\n")) {
		lower := strings.ToLower(line)
		if slices.ContainsFunc(complaintWords, func(word string) bool { return strings.Contains(lower, word) }) {
			return lastLine(strings.TrimSpace(line))
		}
	}
	return lastLine(output)
}
