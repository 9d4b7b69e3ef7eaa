package readiness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// maxFiles bounds the files that are read for one configuration.
const maxFiles = 500

func isInclude(word string) bool {
	return slices.Contains([]string{"include", "includeoptional", "!include", "!include_try"}, strings.ToLower(word))
}

// statements splits the text of a configuration file into lists of words, well enough to find
// ports and includes. It leaves out Apache's conditional sections, which may not apply.
func statements(text string) (out [][]string) {
	conditional := 0
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		switch lower := strings.ToLower(strings.TrimSpace(line)); {
		case strings.HasPrefix(lower, "<if"):
			conditional++
		case strings.HasPrefix(lower, "</if"):
			conditional = max(0, conditional-1)
		case conditional == 0:
			for _, part := range strings.FieldsFunc(line, func(r rune) bool { return r == ';' || r == '{' || r == '}' }) {
				if words := strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(part)); len(words) > 0 {
					out = append(out, words)
				}
			}
		}
	}
	return out
}

// readConfig calls each for the statements of a file and of those that it includes.
func readConfig(file string, each func(words []string)) {
	left := maxFiles
	var read func(name string)
	read = func(name string) {
		if left--; left < 0 {
			return
		}
		for _, words := range statements(readText(name)) {
			each(words)
			if len(words) > 1 && isInclude(words[0]) && left > 0 {
				pattern := words[1]
				if !filepath.IsAbs(pattern) {
					pattern = filepath.Join(filepath.Dir(file), pattern)
				}
				more, _ := filepath.Glob(pattern)
				for _, name := range more {
					read(name)
				}
			}
		}
	}
	read(file)
}

// readText returns a regular file, or "". What is wrong with it is for the service's own test to say.
func readText(file string) string {
	if st, err := os.Stat(file); err != nil || !st.Mode().IsRegular() {
		return ""
	}
	text, _ := bounded.ReadFile(file, bounded.Config)
	return string(text)
}

// daemonOf returns the program that an init script names by Debian's convention, or "".
func daemonOf(script string) string {
	if strings.Count(script, "DAEMON=") != 1 {
		return ""
	}
	for _, words := range statements(script) {
		if file, ok := strings.CutPrefix(words[0], "DAEMON="); ok && len(words) == 1 && filepath.IsAbs(file) && !strings.ContainsAny(file, "$`") {
			return file
		}
	}
	return ""
}
