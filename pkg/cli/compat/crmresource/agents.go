package crmresource

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// ocfRoot is where OCF agents are.
func ocfRoot() string {
	if v := os.Getenv("OCF_ROOT"); v != "" {
		return v
	}
	return "/usr/lib/ocf"
}

// Directories of agents that are no OCF agents.
const lsbDir = "/etc/init.d"

var heartbeatDir = filepath.Join(paths.Config, "resource.d")

// systemdRuns is there if the machine was started by systemd (sd_booted(3)).
const systemdRuns = "/run/systemd/system"

// unitDirs hold the units of systemd.
var unitDirs = []string{"/etc/systemd/system", "/run/systemd/system", "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// isDir tells whether a directory is there.
func isDir(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.IsDir()
}

// programs are the names of the executable files of a directory.
func programs(dir string) (out []string) {
	list, _ := os.ReadDir(dir)
	for _, e := range list {
		if strings.HasPrefix(e.Name(), ".") {
			continue
		}
		if st, err := os.Stat(filepath.Join(dir, e.Name())); err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0 {
			out = append(out, e.Name())
		}
	}
	return out
}

// ocfProviders are the directories of OCF agents.
func ocfProviders() (out []string) {
	list, _ := os.ReadDir(filepath.Join(ocfRoot(), "resource.d"))
	for _, e := range list {
		if !strings.HasPrefix(e.Name(), ".") && isDir(filepath.Join(ocfRoot(), "resource.d", e.Name())) {
			out = append(out, e.Name())
		}
	}
	return out
}

func (c *call) standards(context.Context) error {
	list := []string{"ocf", "lsb", "service"}
	if isDir(systemdRuns) {
		list = append(list, "systemd")
	}
	if isDir(heartbeatDir) {
		list = append(list, "heartbeat")
	}
	list = append(list, "stonith")
	c.t.List("Standards")
	e := cib.New("list", "name", "standards", "count", strconv.Itoa(len(list)))
	for _, n := range list {
		c.t.Item("", "%s", n)
		e = e.WithChild(compat.Texts("item", n))
	}
	c.t.Add(e)
	return nil
}

func (c *call) providers(context.Context) error {
	c.t.List("Providers")
	e := cib.New("providers", "standard", "ocf")
	for _, p := range ocfProviders() {
		c.t.Item("", "%s", p)
		e = e.WithChild(compat.Texts("provider", p))
	}
	c.t.Add(e)
	return nil
}

func (c *call) alternatives(context.Context) error {
	c.t.List("Providers")
	e := cib.New("providers", "for", c.arg)
	for _, p := range ocfProviders() {
		if slices.Contains(programs(filepath.Join(ocfRoot(), "resource.d", p)), c.arg) {
			c.t.Item("", "%s", p)
			e = e.WithChild(compat.Texts("provider", p))
		}
	}
	if len(e.Children) == 0 {
		return compat.Failed(exitcode.NoSuchObject, "No OCF providers found for %s", c.arg)
	}
	c.t.Add(e)
	return nil
}

func ocfAgents(provider string) []string {
	list := programs(filepath.Join(ocfRoot(), "resource.d", provider))
	if provider == "quorate" {
		for _, p := range ocfProviders() {
			if p != provider {
				list = without(list, ocfAgents(p))
			}
		}
	}
	return list
}

func without(list, taken []string) []string {
	return slices.DeleteFunc(list, func(name string) bool {
		return slices.ContainsFunc(taken, func(t string) bool { return strings.EqualFold(name, t) })
	})
}

// agentsOf lists the agents of a standard and, of OCF, a provider ("" is all).
// pcs takes a short name, in any case, only if one list has it. So the two lists that
// Pacemaker lacks, ocf:quorate and heartbeat, leave out the names of other OCF agents.
func agentsOf(ctx context.Context, standard, provider string) (out []string) {
	switch standard {
	case "ocf":
		for _, p := range ocfProviders() {
			if provider == "" || provider == p {
				out = append(out, ocfAgents(p)...)
			}
		}
	case "lsb":
		return programs(lsbDir)
	case "heartbeat":
		return without(programs(heartbeatDir), agentsOf(ctx, "ocf", ""))
	case "systemd":
		return units()
	case "service":
		if out = programs(lsbDir); isDir(systemdRuns) {
			out = append(out, units()...)
		}
	case "stonith":
		return fencing.Agents(ctx)
	}
	return out
}

// units are the services of systemd, without their suffix.
func units() (out []string) {
	seen := map[string]bool{}
	for _, d := range unitDirs {
		list, _ := os.ReadDir(d)
		for _, e := range list {
			if n, ok := strings.CutSuffix(e.Name(), ".service"); ok && !seen[n] {
				seen[n] = true
				out = append(out, n)
			}
		}
	}
	slices.Sort(out)
	return out
}

func (c *call) agents(ctx context.Context) error {
	standard, provider, _ := strings.Cut(c.arg, ":")
	list := agentsOf(ctx, standard, provider)
	if len(list) == 0 {
		if provider != "" {
			return compat.Failed(exitcode.Error, "No agents found for standard '%s' and provider '%s'", standard, provider)
		}
		return compat.Failed(exitcode.Error, "No agents found for standard '%s'", standard)
	}
	c.t.List(cmp.Or(provider, standard) + " agents")
	e := cib.New("agents", "standard", standard)
	if provider != "" {
		e = e.WithAttr("provider", provider)
	}
	for _, a := range list {
		c.t.Item("", "%s", a)
		e = e.WithChild(compat.Texts("agent", a))
	}
	c.t.Add(e)
	return nil
}

// parseAgent reads CLASS:PROVIDER:TYPE, or CLASS:TYPE where there are no
// providers; types may have colons.
func parseAgent(spec string) (class, provider, typ string, ok bool) {
	class, rest, ok := strings.Cut(spec, ":")
	if !ok || rest == "" {
		return "", "", "", false
	}
	switch class {
	case "ocf":
		provider, typ, ok = strings.Cut(rest, ":")
		return class, provider, typ, ok && provider != "" && typ != ""
	case "lsb", "service", "systemd", "stonith", "heartbeat", "nagios", "upstart":
		return class, "", rest, true
	}
	return "", "", "", false
}

func (c *call) metadata(ctx context.Context) error {
	class, provider, typ, ok := parseAgent(c.arg)
	if !ok {
		return compat.Failed(exitcode.NoSuchObject, "'%s' is not a valid agent specification", c.arg)
	}
	var text string
	var err error
	ctx, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	if class == "stonith" {
		text, err = fencing.MetaData(ctx, typ)
	} else {
		text, err = lrm.AgentMetaData(ctx, c.agentConfig(), class, provider, typ)
	}
	if err != nil {
		return compat.Failed(exitcode.NoSuchObject, "Metadata query for %s failed: No such device or address", c.arg)
	}
	text = strings.TrimRight(text, "\n") + "\n"
	c.t.Printf("%s", text)
	c.t.Add(compat.Verbatim("metadata", text))
	return nil
}
