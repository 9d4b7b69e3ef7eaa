package fencing

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// ErrNoAgent indicates a fence agent that is not installed.
var ErrNoAgent = errors.New("the fence agent is not installed")

// dirs are where fence agents lie: those of the packages, then those of PATH.
func dirs() []string {
	return append([]string{"/usr/sbin", "/usr/bin"}, filepath.SplitList(os.Getenv("PATH"))...)
}

// Agents returns the names of the fence agents of this node: the plug-ins of cluster-glue,
// then the programs.
func Agents(ctx context.Context) []string {
	var out []string
	for _, d := range dirs() {
		list, _ := filepath.Glob(d + "/fence_*") // the pattern is good
		for _, p := range list {
			if executable(p) {
				out = append(out, filepath.Base(p))
			}
		}
	}
	slices.Sort(out)
	return append(plugins(ctx), slices.Compact(out)...)
}

// plugins are the types of devices that cluster-glue knows, if it is installed.
func plugins(ctx context.Context) []string {
	path, err := find(pluginProgram)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	cmd := exec.CommandContext(ctx, path, "-L")
	var list bounded.Buffer
	cmd.Stdout, cmd.WaitDelay = &list, time.Second
	_ = realtime.Run(cmd) // what it told before it failed is there
	return strings.Fields(list.String())
}

func executable(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.Mode().IsRegular() && st.Mode()&0o111 != 0
}

// pluginProgram runs the stonith plug-ins of cluster-glue: external/ssh, apcmaster,
// meatware and so on (stonith(8)). All types that are no fence_* are such.
const pluginProgram = "stonith"

func isPlugin(agent string) bool { return !strings.HasPrefix(agent, "fence_") }

// find returns the program of an agent. The error is ErrNoAgent.
func find(agent string) (string, error) {
	name := agent
	if isPlugin(agent) {
		name = pluginProgram
	}
	if agent != "" && !strings.ContainsAny(name, "/ ") && !strings.Contains(agent, "..") {
		for _, d := range dirs() {
			if path := filepath.Join(d, name); executable(path) {
				return path, nil
			}
		}
	}
	if name == pluginProgram {
		return "", fmt.Errorf("%q: %w: plug-ins are run by the program stonith of cluster-glue, which is not in /usr/sbin, /usr/bin or PATH", agent, ErrNoAgent)
	}
	return "", fmt.Errorf("%q: %w in /usr/sbin, /usr/bin or PATH", agent, ErrNoAgent)
}

// Call is how an agent is called.
type Call struct {
	Path string
	Args []string
	// Env comes on top of the environment, Input is for standard input: both hold the
	// parameters, which nobody may read in a list of processes.
	Env   []string
	Input string
}

// Command is what the agent of a device with these parameters is told for an action.
// The parameter action=off means pcmk_reboot_action=off. A query never switches the power,
// and neither a query nor "on" stands for fencing, because its success would count as that.
func Command(action string, params map[string]string) string {
	switches := func(a string) bool {
		return slices.Contains([]string{"reboot", "reset", "off", "on"}, strings.ToLower(a))
	}
	own := params["pcmk_"+action+"_action"]
	if own == "" && action == "reboot" && strings.EqualFold(params["action"], "off") {
		return "off"
	}
	harmless := slices.Contains([]string{"on", "status", "monitor", "list", "list-status", "metadata", "meta-data", "manpage", "validate-all", "gethosts", "hostlist"}, strings.ToLower(strings.TrimSpace(own)))
	if own == "" || strings.ContainsAny(own, "\r\n") || switches(own) && !switches(action) || harmless && (action == "reboot" || action == "off") {
		return action
	}
	return own
}

// NewCall says how an agent is asked for an action: metadata, monitor, status, list,
// validate-all, reboot, off or on. The device's pcmk_ACTION_action replaces it, and
// parameters that are for the cluster are left out. A plug-in takes the name of the
// target from the parameter nodename. The error is ErrNoAgent.
func NewCall(agent, action string, params map[string]string) (Call, error) {
	c := Call{}
	var err error
	if c.Path, err = find(agent); err != nil {
		return c, err
	}
	action = Command(action, params)
	var list []string
	for _, k := range slices.Sorted(maps.Keys(params)) {
		v := params[k]
		if strings.HasPrefix(k, "pcmk_") || strings.HasPrefix(k, "CRM_meta_") || k == "crm_feature_set" || strings.ContainsAny(k+v, "\r\n\x00") {
			continue
		}
		// Of two actions an agent takes the last: a monitor would switch the power.
		if name, _, _ := strings.Cut(k, "="); !isPlugin(agent) && strings.EqualFold(strings.TrimSpace(name), "action") {
			continue
		}
		list = append(list, k+"="+v)
	}
	if !isPlugin(agent) {
		// By this, agents turn their own timeouts off and leave them to the cluster.
		c.Env = []string{"PCMK_service=pacemaker-fenced"}
		c.Input = strings.Join(append([]string{"action=" + action}, list...), "\n") + "\n"
		return c, nil
	}
	c.Env, c.Args = list, []string{"-t", agent, "-E"}
	switch action {
	case "metadata":
		c.Args = []string{"-t", agent, "-m"}
	case "list":
		c.Args = append(c.Args, "-l")
	case "reboot", "reset":
		c.Args = append(c.Args, "-T", "reset", params["nodename"])
	case "off", "on":
		c.Args = append(c.Args, "-T", action, params["nodename"])
	default:
		c.Args = append(c.Args, "-S")
	}
	return c, nil
}
