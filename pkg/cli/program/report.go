package program

import (
	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat/crm"
	"github.com/quorate/quorate/pkg/cli/compat/crmreport"
	"github.com/quorate/quorate/pkg/sys/paths"
)

// newReport joins crm_report to the commands whose output belongs to a report.
func newReport(env *cli.Env) *cobra.Command {
	return crmreport.New(env, crmreport.Setup{CrmMon: newMon, CrmVerify: crm.NewCrmVerify, ConfigDir: paths.Config, StateDir: paths.State})
}
