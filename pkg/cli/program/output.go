package program

import (
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/daemon"
	plaintext "github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/test/lab"
)

// filtered returns the surroundings of a command. Its output is stripped of control characters,
// which may come from agents, real servers or peers, unless it is named here.
func filtered(env *cli.Env, name string) *cli.Env {
	out := *env
	out.Stdout, out.Stderr = plaintext.Writer(env.Stdout), plaintext.Writer(env.Stderr)
	switch name {
	case "demo", "lab", "sim", lab.InitArg: // they draw on the terminal, or hand it to a shell
		return env
	case daemon.PostgresCommand: // the daemon reads its answer
		return env
	case "attrd_updater", "backup", "cib", "cibadmin", "cibsecret", "crm_attribute", "crm_diff", "crm_report", "crm_resource", "crm_shadow", "crm_ticket",
		"export", "haresources2cib", "import", "ocf": // they print values, documents or archives that are read back
		if plaintext.Terminal(env.Stdout) == nil {
			out.Stdout = env.Stdout
		}
	}
	return &out
}
