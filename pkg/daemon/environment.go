package daemon

import (
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/pkg/config/hacf"
)

// environment returns the variables that the env lines of ha.cf give to agents and other children.
func environment(conf *hacf.Config) (env []string) {
	for _, e := range conf.Env {
		name, verbatim := strings.CutPrefix(e.Name, "agent.")
		if !verbatim {
			name = "HA_" + name
		}
		env = append(env, name+"="+e.Value)
	}
	return env
}

// agentStateDir returns the directory that ha.cf sets for the state of script agents, or "".
func agentStateDir(conf *hacf.Config) (dir string) {
	for _, v := range environment(conf) {
		if value, ok := strings.CutPrefix(v, "HA_RSCTMP="); ok {
			dir = filepath.Clean(value)
		}
	}
	return dir
}
