package mon

import (
	"bytes"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// Defaults of the file.
const (
	baseDir     = "/usr/lib/mon"
	defaultPort = 2583
)

// parser reads line by line; watch, service and rules are what the last lines began.
type parser struct {
	c       *Config
	base    string
	remarks []diag.Diagnostic
	line    int

	group   string // whose hosts go on in the next line
	watch   *Watch
	service *Service
	rules   *Rules
	// blank tells that a blank line came since the last definition of the watch.
	blank bool
	// behavior is what "depend" suppresses, for the file and for the service.
	behavior, own Behavior
	memory        time.Duration
	logging       bool
	dtlog         string
}

func (p *parser) say(s diag.Severity, remedy, format string, args ...any) {
	p.remarks = append(p.remarks, diag.New(p.c.File, p.line, s, remedy, fmt.Sprintf(format, args...)))
}

func (p *parser) bad(remedy, format string, args ...any) { p.say(diag.Error, remedy, format, args...) }

var (
	variable = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\w+)\s*=\s*(.*)$`) })
	envName  = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Z_][A-Z0-9_]*=`) })
	tag      = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[\w.-]+$`) })
)

// Load reads a file. The error is that of reading, or the refusal of its text.
func Load(file string) (*Config, []diag.Diagnostic, error) {
	b, err := bounded.ReadArgument(file, bounded.Config)
	if err != nil {
		return nil, nil, err
	}
	c, remarks := Parse(file, string(b))
	return c, remarks, diag.Refusal(remarks)
}

// Parse reads the text of a file. Where a remark is an error the Config is nil.
func Parse(file, text string) (*Config, []diag.Diagnostic) {
	p := &parser{c: &Config{File: file, AlertDirs: []string{"/usr/local/lib/mon/alert.d", "alert.d"}, MonitorDirs: []string{"/usr/local/lib/mon/mon.d", "mon.d"}, StateDir: "/var/lib/mon", LogDir: "/var/log/mon", ConfigDir: filepath.Dir(file),
		MaxProcs: 20, HistLength: 100, AuthFile: "auth.cf", AuthTypes: []string{"getpwnam"}, ServerPort: defaultPort, TrapPort: defaultPort, ClientTimeout: 60 * time.Second, Facility: "daemon", Groups: map[string][]string{}},
		base: baseDir, behavior: SuppressAlerts}
	lines, refusal := diag.ReadLines(file, text, diag.FirstWord)
	if refusal != nil {
		return nil, refusal
	}
	for i := 0; i < len(lines); i++ {
		p.line = i + 1
		if len(p.remarks) > bounded.Remarks {
			p.bad("check that it is the right file", "more than %d errors and warnings; the rest is not read", bounded.Remarks)
			return nil, p.remarks
		}
		joined := []byte(strings.TrimSpace(lines[i]))
		for bytes.HasSuffix(joined, []byte(`\`)) && i+1 < len(lines) && joined[0] != '#' {
			i++
			joined = append(bytes.TrimSpace(joined[:len(joined)-1]), " "+strings.TrimSpace(lines[i])...)
		}
		line := string(joined)
		if line == "" {
			p.group, p.blank = "", true
			continue
		}
		if line[0] != '#' {
			p.statement(line)
		}
	}
	p.finish()
	diag.Sort(p.remarks)
	if diag.Refusal(p.remarks) != nil {
		return nil, p.remarks
	}
	return p.c, p.remarks
}

// statement reads one line.
func (p *parser) statement(line string) {
	word, rest, _ := strings.Cut(strings.ReplaceAll(line, "\t", " "), " ")
	rest = strings.TrimSpace(rest)
	switch {
	case word == "hostgroup" || word == "watch" || word == "view":
		p.group, p.watch, p.service, p.rules = "", nil, nil, nil
		p.define(word, rest)
	case p.service != nil && envName().MatchString(line):
		p.service.Env = append(p.service.Env, line)
	case variable().MatchString(line):
		m := variable().FindStringSubmatch(line)
		if err := p.global(m[1], strings.TrimSpace(m[2])); err != nil {
			p.bad("", "%s = %s: %v", m[1], m[2], err)
		}
	case p.group != "":
		p.hosts(line)
	case p.watch != nil || word == "service":
		if p.blank && p.watch != nil {
			p.say(diag.Warning, "remove the blank line", "a blank line ends a watch, but %s goes on with %s", p.watch.Group, word)
		}
		p.inside(word, rest)
	default:
		p.bad("see mon(8)", "%q is no definition", line)
	}
	p.blank = false
}

// define begins a hostgroup or a watch.
func (p *parser) define(word, rest string) {
	name, rest, _ := strings.Cut(rest, " ")
	if !tag().MatchString(name) {
		p.bad("use letters, digits, dots, dashes and underscores", "%s: %q is no name of a group", word, name)
		return
	}
	switch word {
	case "hostgroup":
		if p.c.Groups[name] != nil {
			p.say(diag.Warning, "give it another name", "hostgroup %s is there twice; this one counts", name)
		}
		p.group, p.c.Groups[name] = name, []string{}
		p.hosts(rest)
	case "watch":
		if i := slices.IndexFunc(p.c.Watches, func(w *Watch) bool { return w.Group == name }); i >= 0 {
			p.bad("put all its services below one of them", "watch %s stands in line %d already", name, p.c.Watches[i].Line)
		}
		p.watch = &Watch{Group: name, Line: p.line}
		p.c.Watches = append(p.c.Watches, p.watch)
	}
}

// hosts adds hosts to the group; a remark may follow them.
func (p *parser) hosts(line string) {
	for _, h := range strings.Fields(line) {
		if strings.HasPrefix(h, "#") {
			return
		}
		p.c.Groups[p.group] = append(p.c.Groups[p.group], h)
	}
}

// finish looks at what only the whole file shows.
func (p *parser) finish() {
	for _, dirs := range []*[]string{&p.c.AlertDirs, &p.c.MonitorDirs} {
		for i, d := range *dirs {
			(*dirs)[i] = below(p.base, d)
		}
	}
	p.c.StateDir, p.c.LogDir = below(p.base, p.c.StateDir), below(p.base, p.c.LogDir)
	p.c.AuthFile = below(p.c.ConfigDir, p.c.AuthFile)
	if p.c.HistoricFile != "" {
		p.c.HistoricFile = below(p.c.LogDir, p.c.HistoricFile)
	}
	if p.logging && p.dtlog != "" {
		p.c.DowntimeLog = below(p.c.LogDir, p.dtlog)
	}
	there := map[Ref]bool{}
	for _, w := range p.c.Watches {
		if p.c.Groups[w.Group] == nil {
			p.c.Groups[w.Group] = []string{w.Group}
		}
		for _, s := range w.Services {
			there[Ref{w.Group, s.Name}] = true
		}
	}
	for _, w := range p.c.Watches {
		for _, s := range w.Services {
			p.line = s.Line
			if len(s.Monitor) > 0 && s.Interval <= 0 {
				p.say(diag.Warning, "add a line such as interval 1m", "service %s of %s has no interval: its monitor never runs by itself", s.Name, w.Group)
			}
			for _, d := range s.Depend {
				for _, r := range d.Refs {
					if !there[r] {
						p.say(diag.Warning, "", "condition %q: there is no service %s:%s; it counts as one that works", d.Text, r.Group, r.Service)
					}
				}
			}
		}
	}
	p.line = 0
	if len(p.c.Watches) == 0 {
		p.say(diag.Warning, "add one", "there is no watch")
	}
}

// below is a path, seen from a directory when it does not begin at the root.
func below(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
