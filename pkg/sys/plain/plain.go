// Package plain makes text from agents, real servers and peers harmless for logs and
// terminals. It is applied where text leaves the program, so that no source can be forgotten.
//
// Control characters, invalid UTF-8 and the marks that change the direction of text become
// spaces. [Line] is for one line of a log or one cell of a table, [Text] and [Writer] for
// output that has lines of its own.
package plain

import (
	"strings"
	"unicode"
)

// Line returns s as one harmless line.
func Line(s string) string { return blank(s, "") }

// Text is [Line], except that newlines and tabs stay.
func Text(s string) string { return blank(s, "\n\t") }

func blank(s, keep string) string {
	// Nearly every line of a log is printable ASCII, which needs no tables.
	n := 0
	for n < len(s) && (' ' <= s[n] && s[n] <= '~' || strings.IndexByte(keep, s[n]) >= 0) {
		n++
	}
	return s[:n] + strings.Map(func(r rune) rune {
		harmful := unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
		if harmful && !strings.ContainsRune(keep, r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(s[n:], " "))
}
