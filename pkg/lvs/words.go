package lvs

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/quorate/quorate/pkg/sys/shell"
)

// splitWords splits at white space outside single or double quotes. A backslash is an
// ordinary character, so that regular expressions are written as they are.
func splitWords(text string) (words []string, err error) {
	var word strings.Builder
	var quote rune
	for _, c := range text + " " {
		switch {
		case unicode.IsControl(c) && c != '\t':
			return nil, errors.New("it contains a control character")
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
		case quote != 0 || c != ' ' && c != '\t':
			word.WriteRune(c)
		case word.Len() > 0:
			words = append(words, word.String())
			word.Reset()
		}
	}
	if quote != 0 {
		return nil, fmt.Errorf("the quote %c is not closed", quote)
	}
	return words, nil
}

// Quote makes text one word of a check or a real server.
func Quote(text string) string {
	switch {
	case !strings.ContainsAny(text, " \t\"'"):
		return text
	case !strings.Contains(text, `"`):
		return `"` + text + `"`
	}
	return shell.Quote(text)
}

// Option returns " name=value", or nothing for an empty value.
func Option(name, value string) string {
	if value == "" {
		return ""
	}
	return " " + name + "=" + Quote(value)
}

// options are the NAME=VALUE words that follow the first word.
type options map[string][]string

func (o options) last(name string) string {
	if list := o[name]; len(list) > 0 {
		return list[len(list)-1]
	}
	return ""
}

func parseOptions(text string, known ...string) (head string, o options, err error) {
	words, err := splitWords(text)
	if err != nil {
		return "", nil, err
	}
	if len(words) == 0 {
		return "", nil, errors.New("it is empty")
	}
	o = options{}
	for _, w := range words[1:] {
		name, value, ok := strings.Cut(w, "=")
		if !ok || value == "" || !slices.Contains(known, name) {
			return "", nil, fmt.Errorf("%q is not an option: write NAME=VALUE with one of %s, and quote text that has spaces", w, strings.Join(known, ", "))
		}
		o[name] = append(o[name], value)
	}
	return words[0], o, nil
}
