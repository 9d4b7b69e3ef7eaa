package daemon

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/pkg/sys/paths"
)

// toolLinks are the commands that resource agents call. They get them as links
// to this program in a folder of their own, so that they reach this daemon
// whatever else is installed.
var toolLinks = []string{"attrd_updater", "cibadmin", "cl_status", "corosync-cmapctl", "crm_attribute", "crm_diff", "crm_failcount", "crm_master", "crm_mon", "crm_node",
	"crm_resource", "crm_simulate", "crm_standby", "crm_ticket", "crm_verify", "crmadmin", "pacemakerd", "stonith_admin"}

// toolsDir makes the folder of the commands for agents in the run directory and
// returns its name, or "" when it cannot be made: then agents find what the
// system has.
func toolsDir(runDir string, log *slog.Logger) string {
	dir := filepath.Join(runDir, paths.Tools)
	if err := linkTools(dir); err != nil {
		log.Warn(fmt.Sprintf("the folder of commands for agents is not complete: %v; agents use those of the system", err))
		return ""
	}
	return dir
}

func linkTools(dir string) error {
	self, err := installedProgram()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, name := range toolLinks {
		link := filepath.Join(dir, name)
		if to, err := os.Readlink(link); err == nil && to == self {
			continue
		}
		_ = os.Remove(link)
		if err := os.Symlink(self, link); err != nil {
			return err
		}
	}
	return nil
}
