// Package shell writes words for sh.
package shell

import (
	"strings"
	"unicode"
)

// Quote makes a text one word. One that needs no quotes stays as it is.
func Quote(text string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.:/", r)
	}
	if text != "" && !strings.ContainsFunc(text, special) {
		return text
	}
	// A backslash is avoided, so that the words of checks and real servers can be written alike.
	return "'" + strings.ReplaceAll(text, "'", `'"'"'`) + "'"
}
