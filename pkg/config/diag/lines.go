package diag

import (
	"strings"
	"unicode/utf8"
)

// Decode returns the text of a user's file: UTF-8 without a byte order mark. Invalid bytes are
// not replaced, because a key must keep them, and so must the comments of a file that is rewritten.
func Decode(file string) string { return strings.TrimPrefix(file, "\ufeff") }

// Lines decodes a file, and splits it so that diagnostics count lines as its editor does.
// A carriage return ends a line only in a text without line feeds; otherwise it stays in the line.
func Lines(file string) []string {
	text := Decode(file)
	if !strings.Contains(text, "\n") {
		return strings.Split(text, "\r")
	}
	return strings.Split(text, "\n")
}

// ReadLines is [Lines] for a parser. It refuses the file at the first line whose names and values
// are not UTF-8. settings returns those of a line, without comments and keys.
func ReadLines(name, file string, settings func(line string) string) (lines []string, refusal []Diagnostic) {
	isText := func(s string) bool { return utf8.ValidString(s) && !strings.Contains(s, "\x00") }
	lines = Lines(file)
	for i, line := range lines {
		if !isText(line) && !isText(settings(line)) {
			// The line is not quoted, because it may have a password.
			return nil, []Diagnostic{New(name, i+1, Error, "save the file as UTF-8, or convert it with iconv", "this line is not UTF-8 text")}
		}
	}
	return lines, nil
}

// BeforeComment returns a line up to its first "#".
func BeforeComment(line string) string {
	line, _, _ = strings.Cut(line, "#")
	return line
}

// FirstWord returns the first word of a line that is no comment. It is for files whose values are passed on as bytes.
func FirstWord(line string) string {
	for word := range strings.FieldsSeq(BeforeComment(line)) {
		return word
	}
	return ""
}
