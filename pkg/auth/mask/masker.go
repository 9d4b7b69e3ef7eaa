package mask

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/auth/secrets"
)

// Hidden stands for a secret.
const Hidden = "****"

// Masker hides the values whose names are [Secret]. The zero value is ready for use.
type Masker struct {
	further *regexp.Regexp // more secret names; nil is none
}

// New returns a masker that also takes the names that match a pattern for secret.
func New(patterns []string) (Masker, error) {
	if len(patterns) == 0 {
		return Masker{}, nil
	}
	for _, p := range patterns {
		if _, err := regexp.Compile(p); err != nil {
			return Masker{}, fmt.Errorf("%q is no regular expression: %w", p, err)
		}
	}
	further, err := regexp.Compile("(?i)(?:" + strings.Join(patterns, ")|(?:") + ")")
	if err != nil {
		return Masker{}, fmt.Errorf("%q are no regular expression together: %w", patterns, err)
	}
	return Masker{further}, nil
}

// Secret is the function [Secret] with the masker's further names.
func (m Masker) Secret(name string) bool {
	return Secret(name) || m.further != nil && m.further.MatchString(name)
}

// Value masks all of a value if its name is secret, and otherwise the secrets inside it.
// The placeholder of cibsecret stays, because it tells that the value is kept elsewhere.
func (m Masker) Value(name, value string) string {
	if m.Secret(name) && value != secrets.Placeholder {
		return Hidden
	}
	return m.Text(value)
}

// Text masks the secrets in lines of a log, a file or a command.
func (m Masker) Text(text string) string {
	found := m.find(text)
	if len(found) == 0 {
		return text
	}
	var b strings.Builder
	done := 0
	for _, s := range found {
		if s.from >= done {
			b.WriteString(text[done:s.from] + Hidden)
		}
		done = max(done, s.to)
	}
	return b.String() + text[done:]
}

// span is the place of a secret in a text.
type span struct{ from, to int }

var (
	// NAME=, NAME: or --NAME, up to where the value begins.
	assignment = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`([\w.-]+)["']?[ \t]*[=:][ \t]*|(?:^|[\s"'])--?([\w.-]+)(?:[ \t]*\\?\r?\n[ \t]*|[ \t]+)`)
	})
	// A quote that is not closed may have been cut off, so the rest of the line counts.
	assigned  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:"((?:\\.|[^"\n])*)|'([^'\n]*)|(\S*[^\s"']))`) })
	nameFirst = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`name="([^"]*)"[^<>]*?\svalue="([^"]*)"`) })
	nameLast  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\svalue="([^"]*)"[^<>]*?\sname="([^"]*)"`) })
	// What a shell says after the path of a program, whose name may look like that of a secret.
	cannotRun = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:not found|No such file or directory|Permission denied)(?:\n|$)`)
	})
	urlLogin = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`://[^\s/:@]*:([^\s/]+)@`) })
)

// find returns the secrets in a text, by their beginning. They may overlap.
func (m Masker) find(text string) (found []span) {
	add := func(from, to int) {
		if from < to && text[from:to] != secrets.Placeholder {
			found = append(found, span{from, to})
		}
	}
	if strings.Contains(text, "://") {
		for _, at := range urlLogin().FindAllStringSubmatchIndex(text, -1) {
			add(at[2], at[3])
		}
	}
	if m.further == nil && !hasWord(strings.ToLower(text)) { // nearly all
		return found
	}
	for _, at := range nameFirst().FindAllStringSubmatchIndex(text, -1) {
		if m.Secret(text[at[2]:at[3]]) {
			add(at[4], at[5])
		}
	}
	for _, at := range nameLast().FindAllStringSubmatchIndex(text, -1) {
		if m.Secret(text[at[4]:at[5]]) {
			add(at[2], at[3])
		}
	}
	for next := 0; next < len(text); {
		rest := text[next:]
		at := assignment().FindStringSubmatchIndex(rest)
		if at == nil {
			break
		}
		next += at[1]
		if name := matched(at); !m.Secret(rest[name.from:name.to]) {
			continue
		} else if strings.HasSuffix(rest[:name.from], "/") && cannotRun().MatchString(text[next:]) {
			continue
		}
		if at := assigned().FindStringSubmatchIndex(text[next:]); at != nil {
			value := matched(at)
			add(next+value.from, next+value.to)
			next += value.to
		}
	}
	slices.SortFunc(found, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	return found
}

// matched returns the group that took part in a match of alternatives.
func matched(at []int) (s span) {
	for group := range slices.Chunk(at[2:], 2) {
		if group[0] >= 0 {
			s = span{group[0], group[1]}
		}
	}
	return s
}
