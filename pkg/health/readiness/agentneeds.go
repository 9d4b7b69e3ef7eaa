package readiness

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/runnable"
)

// maxLibraries bounds the files that are read for one agent.
const maxLibraries = 20

var (
	shellDefault = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^: "?\$\{(\w+):?=(.*)\}"?$`) })
	shellInclude = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(?:\.|source) +(\S+)$`) })
	blockBegins  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(if|case|for|while|until)\b|[{(]$`) })
	blockEnds    = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(^|; *)(fi|esac|done|[})])( |;|$)`) })
)

// needAgentParts checks what an OCF script needs and its validate-all cannot or does not report.
func (c *check) needAgentParts(script string) {
	if c.real.Class != "ocf" || !c.ok() {
		return
	}
	v := shellVariables{"OCF_ROOT": c.OCFRoot}
	for _, setting := range c.Env {
		name, value, _ := strings.Cut(setting, "=")
		v[name] = value
	}
	if file := v.missingLibrary(script, new(maxLibraries)); file != "" && !c.waits(file, c.provider(file)) {
		c.fault(finding.ProgramMissing, "install the package again that has it, usually resource-agents", "the agent %s needs the shell library %s, which does not exist", c.agent, file)
	}
	c.needHTTPClient(script, searchPath)
}

// needHTTPClient is for the apache script, whose start ends with a monitor that fetches a page.
func (c *check) needHTTPClient(script, path string) {
	if c.real.Type == "apache" && strings.Contains(script, "findhttpclient") && !slices.ContainsFunc([]string{"wget", "curl", c.param("client", "curl")}, func(name string) bool {
		_, err := runnable.Find(name, path)
		return err == nil
	}) {
		c.fault(finding.ProgramMissing, "install one of them, as on the other nodes", "the agent %s needs curl or wget for its monitor, and neither is installed", c.agent)
	}
}

// missingLibrary returns a file below OCF_ROOT that a script includes on no condition and that does not exist, or "".
func (v shellVariables) missingLibrary(script string, left *int) string {
	// What the script assigns itself may have any value.
	assigned := func(name string) bool { return strings.Count(script, name+"=") > strings.Count(script, "${"+name+"=") }
	for name := range v {
		if assigned(name) {
			v[name] = ""
		}
	}
	depth, continued := 0, false
	for line := range strings.Lines(script) {
		line, _, _ = strings.Cut(line, " #")
		line = strings.TrimRight(line, " \t\n")
		if line == "" || line[0] == '#' {
			continue
		}
		certain := depth == 0 && !continued
		continued = strings.ContainsAny(line[len(line)-1:], `\&|`)
		if strings.Contains(line, "<<") {
			break // agents include their libraries long before a here-document
		} else if line[0] == ' ' || line[0] == '\t' {
			continue
		}
		if blockBegins().MatchString(line) {
			depth++
		}
		if blockEnds().MatchString(line) {
			depth = max(0, depth-1)
		}
		if m := shellDefault().FindStringSubmatch(line); m != nil && certain && !assigned(m[1]) {
			if _, set := v[m[1]]; !set {
				v[m[1]] = v.expand(m[2])
			}
		} else if m := shellInclude().FindStringSubmatch(line); m != nil && certain {
			file := filepath.Clean(v.expand(m[1]))
			if *left--; *left < 0 || v["OCF_ROOT"] == "" || !below(file, filepath.Clean(v["OCF_ROOT"])) {
				break // such a file may set any variable
			}
			if _, err := os.Stat(file); errors.Is(err, fs.ErrNotExist) {
				return file
			}
			if file = v.missingLibrary(readText(file), left); file != "" {
				return file
			}
		}
	}
	return ""
}
