package lvsimport

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/runnable"
)

// maxScript is the size of the largest script that is searched.
const maxScript = 1 << 16

// scriptLine is a line that mentions keepalived, in a command or in a script that the command names.
type scriptLine struct{ text, where string }

// theDaemon is keepalived as the name of a process or unit, and not as part of a directory or of another name.
const theDaemon = `(\bk|\[k\])eepalived(\.pid|\.service|[^\w/.-]|$)`

// These match the usual commands that start, stop or signal keepalived, and those that ask whether it runs.
var (
	controlling = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\bsystemctl\b[^;|&]*\b(stop|kill|start|restart)\b[^;|&]*\bkeepalived\b|\bkeepalived(\.service)?\s+(stop|start|restart)\b|\b(p?kill|killall)\s[^;&]*` + theDaemon + `|\bkeepalived\b.*\bxargs\s+kill\b`)
	})
	looking = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`\b(pidof|pgrep|p?kill|killall|check_procs|ps|systemctl\b[^;|&]*\b(is-active|status|show))\s([^;|&>]*\|[^;|&>]+)*?[^;|&>]*` + theDaemon + `|\bkeepalived\s+status\b|\bkeepalived\.pid\b`)
	})
	signalZero = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`kill(all)?\s+(-q\s+)?(-s\s*|-)0\s`) })
	separator  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`;|&&|\|\|`) })
	comment    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|\s)#.*`) })
	assignment = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\b(\w+)=["']?keepalived(\.service)?["']?(\s|;|$)`) })
	variable   = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\$(\w+|\{\w+\})`) })
)

func controls(command string) bool {
	return controlling().MatchString(command) && !signalZero().MatchString(command)
}

func (l scriptLine) controlsKeepalived() bool {
	return slices.ContainsFunc(separator().Split(l.text, -1), controls)
}

func (l scriptLine) looksForKeepalived() bool {
	return slices.ContainsFunc(separator().Split(l.text, -1), func(command string) bool {
		return looking().MatchString(command) && !controls(command)
	})
}

// scriptLines returns the lines that mention keepalived, also by an argument or a variable.
func scriptLines(words []string) []scriptLine {
	lines := []scriptLine{{strings.Join(words, " "), "the command"}}
	program, _ := runnable.Find(fromRoot(words[0]), servicePath)
	files, args := []string{program}, words
	if slices.Contains([]string{"sh", "bash", "dash", "python", "python3", "perl"}, filepath.Base(program)) {
		files = strings.Fields(strings.Join(words[1:], " "))
		args = files
	}
	for _, file := range files[:min(len(files), 4)] {
		if info, err := os.Stat(file); err != nil || !filepath.IsAbs(file) || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > maxScript {
			continue
		}
		text, _ := bounded.ReadFile(file, maxScript)
		if slices.Contains(text, 0) {
			continue
		}
		// These are the variables whose value is keepalived.
		names := map[string]bool{strconv.Itoa(slices.Index(args, "keepalived")): true}
		expand := func(line string) string {
			return variable().ReplaceAllStringFunc(line, func(v string) string {
				if names[strings.Trim(v, "${}")] {
					return "keepalived"
				}
				return v
			})
		}
		for i, line := range strings.Split(string(text), "\n") {
			line = expand(comment().ReplaceAllString(line, ""))
			for _, m := range assignment().FindAllStringSubmatch(line, -1) {
				names[m[1]] = true
			}
			if line = expand(line); strings.Contains(line, "eepalived") {
				lines = append(lines, scriptLine{line, fmt.Sprintf("line %d of %s", i+1, file)})
			}
		}
	}
	return lines
}
