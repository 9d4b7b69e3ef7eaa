package agentmeta

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// ErrMissing indicates an agent that cannot be executed on this node.
var ErrMissing = errors.New("not installed")

const initDir = "/etc/init.d"

// timeout bounds how long an agent may take to print its metadata.
const timeout = 10 * time.Second

// Catalog holds the agents of this node. The zero value uses the standard
// directories. It is safe for concurrent use.
type Catalog struct {
	// OCFRoot and HeartbeatDir are those of [lrm.Config].
	OCFRoot, HeartbeatDir string
	// Remote, if set, is asked in place of this machine, and no program is run.
	Remote Source

	mu    sync.Mutex
	cache map[Name]entry
	// parsed has the last text of each agent, which may have no file that tells of a change.
	parsed map[Name]parsed
}

// Source tells of agents on behalf of a process that may not run them.
type Source interface {
	List(ctx context.Context, class string) []Name
	// Metadata fails with [ErrMissing] for an agent that is not installed.
	Metadata(ctx context.Context, n Name) (string, error)
}

type parsed struct {
	text  string
	agent *Agent
}

// entry is what one version of an agent's file printed.
type entry struct {
	file  os.FileInfo
	agent *Agent
	err   error
}

func (c *Catalog) config() lrm.Config {
	return lrm.Config{
		OCFRoot:      cmp.Or(c.OCFRoot, os.Getenv("OCF_ROOT"), "/usr/lib/ocf"),
		HeartbeatDir: cmp.Or(c.HeartbeatDir, filepath.Join(paths.Config, "resource.d")),
	}
}

// Load returns the metadata of the agent that the executor would run. A script is
// asked once, and again when its file changes. The result must not be modified.
func (c *Catalog) Load(ctx context.Context, n Name) (*Agent, error) {
	if c.Remote != nil {
		text, err := c.Remote.Metadata(ctx, n)
		if err != nil {
			return nil, err
		}
		return c.parse(n, text)
	}
	file, err := os.Stat(c.program(n))
	if _, builtin := agents.Lookup(n.Class, n.Provider, n.Type); err != nil && !(builtin && n.Class == "ocf") {
		return c.ask(ctx, n)
	}
	c.mu.Lock()
	e, ok := c.cache[n]
	c.mu.Unlock()
	if ok && sameVersion(e.file, file) {
		return e.agent, e.err
	}
	a, err := c.ask(ctx, n)
	if ctx.Err() == nil && !errors.Is(err, ErrMissing) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.cache == nil {
			c.cache = map[Name]entry{}
		}
		c.cache[n] = entry{file, a, err}
	}
	return a, err
}

// sameVersion compares two looks at an agent's file. Without a file the agent is built in.
func sameVersion(a, b os.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size() && a.Mode() == b.Mode()
}

// program returns the file that prints the metadata, or "" if the class has none.
func (c *Catalog) program(n Name) string {
	switch n.Class {
	case "ocf":
		return filepath.Join(c.config().OCFRoot, "resource.d", n.Provider, n.Type)
	case "stonith":
		call, _ := fencing.NewCall(n.Type, "metadata", nil) // ask reports the error
		return call.Path
	}
	return ""
}

func (c *Catalog) ask(ctx context.Context, n Name) (*Agent, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var text string
	var err error
	switch {
	case !c.installed(ctx, n):
		err = cmp.Or(ctx.Err(), proc.ErrNotFound)
	case n.Class == "stonith":
		text, err = fencing.MetaData(ctx, n.Type)
	default:
		text, err = lrm.AgentMetaData(ctx, c.config(), n.Class, n.Provider, n.Type)
	}
	switch {
	case errors.Is(err, os.ErrPermission):
		return nil, fmt.Errorf("agent %s is %w as an executable file", n, ErrMissing)
	case errors.Is(err, proc.ErrNotFound), errors.Is(err, proc.ErrClass), errors.Is(err, proc.ErrName), errors.Is(err, fencing.ErrNoAgent):
		return nil, fmt.Errorf("agent %s is %w", n, ErrMissing)
	case err != nil:
		return nil, err
	}
	return c.parse(n, text)
}

// installed reports whether a name is that of an agent, so that no other program is ever run.
// Units are for systemd to find: some have no file, and their metadata takes no program.
func (c *Catalog) installed(ctx context.Context, n Name) bool {
	_, builtin := agents.Lookup(n.Class, n.Provider, n.Type)
	return builtin || n.Class == "systemd" || n.Class == "service" || slices.Contains(c.List(ctx, n.Class), n)
}

func (c *Catalog) parse(n Name, text string) (*Agent, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if last, ok := c.parsed[n]; ok && last.text == text {
		return last.agent, nil
	}
	a, err := Parse(text)
	if err != nil {
		return nil, fmt.Errorf("agent %s: %w", n, err)
	}
	if b, ok := agents.Lookup(n.Class, n.Provider, n.Type); ok && b.MetaData() == text {
		a.Builtin = b
	}
	if c.parsed == nil {
		c.parsed = map[Name]parsed{}
	}
	c.parsed[n] = parsed{text, a}
	return a, nil
}

// List returns the installed and built-in agents of a class, sorted.
func (c *Catalog) List(ctx context.Context, class string) (out []Name) {
	if c.Remote != nil {
		return c.Remote.List(ctx, class)
	}
	add := func(pattern string) {
		files, _ := filepath.Glob(pattern)
		for _, f := range files {
			n := Name{Class: class, Type: strings.TrimSuffix(filepath.Base(f), ".service")}
			if class == "ocf" {
				n.Provider = filepath.Base(filepath.Dir(f))
			}
			if !strings.HasPrefix(n.Type, ".") {
				out = append(out, n)
			}
		}
	}
	switch class {
	case "ocf":
		add(c.config().OCFRoot + "/resource.d/*/*")
	case "heartbeat":
		add(c.config().HeartbeatDir + "/*")
		add(initDir + "/*")
	case "lsb":
		add(initDir + "/*")
	case "service":
		add(initDir + "/*")
		fallthrough
	case "systemd":
		for _, dir := range []string{"/etc", "/run", "/usr/local/lib", "/usr/lib", "/lib"} {
			add(dir + "/systemd/system/*.service")
		}
	case "stonith":
		for _, typ := range fencing.Agents(ctx) {
			out = append(out, Name{Class: class, Type: typ})
		}
	}
	for _, s := range agents.All() {
		if s.Class == class {
			out = append(out, Name{s.Class, s.Provider, s.Type})
		}
	}
	slices.SortFunc(out, func(a, b Name) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(out)
}
