package paths

import (
	"os"
	"path/filepath"
)

// The directories of an installation without a prefix.
const (
	systemConfig = "/etc/ha.d"
	systemState  = "/var/lib/heartbeat"
)

// Config holds ha.cf, authkeys, haresources and the scripts, State what must survive.
var Config, State = find(os.Executable())

func find(program string, err error) (config, state string) {
	if err != nil {
		return systemConfig, systemState
	}
	prefix := filepath.Dir(filepath.Dir(program))
	if prefix == "/" || prefix == "/usr" {
		return systemConfig, systemState
	}
	config = filepath.Join(prefix, systemConfig)
	if _, err := os.Stat(filepath.Join(config, "ha.cf")); err != nil {
		return systemConfig, systemState
	}
	return config, filepath.Join(prefix, systemState)
}

// Tools is the folder of the commands for agents, below the run directory of the daemon.
const Tools = "bin"
