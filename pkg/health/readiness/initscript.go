package readiness

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
)

var (
	assignment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\s*)(?:export )?([A-Za-z_]\w*)=(.*)`) })
	sourcing   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?:^|&&|then|;)\s*(?:\.|source)\s+([^\s;]+)`) })
	// silentExit matches a line with which an init script succeeds at every action if a file is missing.
	silentExit = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^(?:test|\[) -[efrsxd] (\S+)(?: \])? \|\| exit 0\s*$`)
	})
)

// shellVariables are those of a script whose values are known without running it.
type shellVariables map[string]string

// expand returns a word without its quotes and variables, or "" if that takes more than a look.
func (v shellVariables) expand(word string) string {
	known := !strings.ContainsAny(word, "`'(\\ \t;")
	word = os.Expand(strings.ReplaceAll(word, `"`, ""), func(name string) string {
		known = known && v[name] != ""
		return v[name]
	})
	if !known || len(word) > 4096 {
		return ""
	}
	return word
}

// assign follows a line if it sets a variable. One that is indented or compound may depend on a condition.
func (v shellVariables) assign(line string) {
	line, _, _ = strings.Cut(strings.TrimRight(line, "\n"), " #")
	if m := assignment().FindStringSubmatch(line); m != nil && m[1] == "" {
		v[m[2]] = v.expand(strings.TrimSpace(m[3]))
	} else if !strings.HasPrefix(strings.TrimSpace(line), "#") {
		for name := range v {
			if strings.Contains(line, name+"=") {
				delete(v, name)
			}
		}
	}
}

func (v shellVariables) load(file string) {
	for line := range strings.Lines(readText(file)) {
		v.assign(line)
	}
}

// preconditions returns the files without which an init script does nothing and reports success.
func preconditions(script string) (files []string) {
	v := shellVariables{}
	for line := range strings.Lines(script) {
		if m := silentExit().FindStringSubmatch(line); m != nil {
			if file := v.expand(m[1]); filepath.IsAbs(file) {
				files = append(files, file)
			}
		} else if m := sourcing().FindStringSubmatch(line); m != nil && !strings.HasPrefix(strings.TrimSpace(line), "#") {
			if file := v.expand(m[1]); filepath.IsAbs(file) {
				v.load(file)
			} else {
				clear(v)
			}
		} else if strings.HasPrefix(line, "case ") || strings.Contains(line, "()") { // what follows may be for one action only
			break
		} else {
			v.assign(line)
		}
	}
	return files
}

// answersTruly checks the preconditions of an init script, and reports whether its status means anything.
func (c *check) answersTruly(script string) bool {
	for _, file := range preconditions(script) {
		if c.needPath("init script's required file", file) == nil {
			return false
		}
	}
	return true
}
