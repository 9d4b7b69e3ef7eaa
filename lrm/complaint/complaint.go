// Package complaint picks, from the output of a program that has failed, the line that
// explains the failure. The choice is a guess for people to read; nothing decides by it.
package complaint

import (
	"slices"
	"strings"
	"time"
)

// limit bounds a quotation, in bytes.
const limit = 240

// A weight says how much a line tells about a failure.
type weight int

const (
	blank   weight = iota
	advice         // where to look next, or a frame of a stack trace
	warning        // what the program went on after
	remark         // anything else
	verdict        // that it has failed, but not why
	fault          // an error
	cause          // an error that names what is missing or wrong
)

// phrases are tried in order, and the first match gives a line its weight.
var phrases = []struct {
	weight weight
	words  []string
}{
	{advice, []string{"for usage", "usage:", "--help", "for more information", "for details", "may have more information", "traceback (most recent"}},
	{warning, []string{"warning:", "warning]", "[warn]", ":warn]", "warn:", "[notice]", "debug:", "could not reliably determine", "ls: cannot access"}},
	{verdict, []string{"test failed", "errors found in", "error(s) found in", "exited with error code"}},
	{cause, []string{
		"not found", "no such", "does not exist", "doesn't exist", "missing", "not installed", "denied", "not permitted", "refused",
		"already in use", "no space", "read-only", "unreachable", "no route", "timed out", "is busy", "cannot assign",
		"unknown", "invalid", "unexpected", "unrecognized", "syntax error", "bad configuration",
	}},
	{fault, []string{"error", "emerg", "[alert]", "fatal", "panic", "exception", "cannot", "can't", "could not", "couldn't", "unable", "failed:", "failed to", "failed ("}},
	{verdict, []string{"fail"}},
}

// Line returns the line of output that most likely names the cause, shortened if it is
// long, or "" if there is no text. Programs tend to follow the cause with a verdict or a
// pointer to their help, so the last line wins only among lines that tell equally much.
// The caller hides secrets first, because shortening could cut one in two.
func Line(output string) string {
	var best, previous string
	most := blank
	for raw := range strings.Lines(output) {
		line := strings.Join(undated(strings.Fields(raw)), " ")
		w := weigh(line)
		if w == blank {
			continue
		}
		if strings.HasPrefix(raw, `  File "`) || strings.HasPrefix(previous, `File "`) && strings.HasPrefix(raw, "    ") {
			w = advice
		}
		// "Syntax error on line 3 of FILE:" is continued by the next line.
		if before := weigh(previous); strings.HasSuffix(previous, ":") && before >= fault && w >= remark {
			best, most = choose(best, most, previous+" "+line, max(w, before))
		} else {
			best, most = choose(best, most, line, w)
		}
		previous = line
	}
	return shorten(best)
}

// undated drops the date and time with which a logger begins a line, so that the same failure
// reads the same on every node.
func undated(words []string) []string {
	if len(words) > 2 {
		if _, err := time.Parse(time.DateTime, words[0]+" "+words[1]); err == nil {
			return words[2:]
		}
	}
	return words
}

func choose(best string, most weight, line string, w weight) (string, weight) {
	if w >= most {
		return line, w
	}
	return best, most
}

func weigh(line string) weight {
	if line == "" {
		return blank
	}
	lower := strings.ToLower(line)
	for _, p := range phrases {
		if slices.ContainsFunc(p.words, func(word string) bool { return strings.Contains(lower, word) }) {
			return p.weight
		}
	}
	return remark
}

// shorten drops the middle of a long line: the subject stands first and the reason last.
func shorten(line string) string {
	if len(line) > limit {
		line = line[:limit/2] + "…" + line[len(line)-limit/2:]
	}
	return strings.ToValidUTF8(line, "")
}
