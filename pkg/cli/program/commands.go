package program

import (
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/alertcmd"
	"github.com/quorate/quorate/pkg/cli/backup"
	"github.com/quorate/quorate/pkg/cli/cibcmd"
	"github.com/quorate/quorate/pkg/cli/compat/attr"
	"github.com/quorate/quorate/pkg/cli/compat/cibadmin"
	"github.com/quorate/quorate/pkg/cli/compat/cibsecret"
	"github.com/quorate/quorate/pkg/cli/compat/cmapctl"
	"github.com/quorate/quorate/pkg/cli/compat/codes"
	"github.com/quorate/quorate/pkg/cli/compat/diff"
	"github.com/quorate/quorate/pkg/cli/compat/h2ccmd"
	"github.com/quorate/quorate/pkg/cli/compat/ipvsadm"
	"github.com/quorate/quorate/pkg/cli/compat/logd"
	"github.com/quorate/quorate/pkg/cli/compat/node"
	"github.com/quorate/quorate/pkg/cli/compat/ocftest"
	"github.com/quorate/quorate/pkg/cli/compat/resource"
	"github.com/quorate/quorate/pkg/cli/compat/shadow"
	"github.com/quorate/quorate/pkg/cli/compat/simulate"
	"github.com/quorate/quorate/pkg/cli/compat/standin"
	"github.com/quorate/quorate/pkg/cli/compat/stonith"
	"github.com/quorate/quorate/pkg/cli/compat/ticket"
	"github.com/quorate/quorate/pkg/cli/compat/times"
	"github.com/quorate/quorate/pkg/cli/compat/verify"
	"github.com/quorate/quorate/pkg/cli/filecmd"
	"github.com/quorate/quorate/pkg/cli/lvscmd"
	"github.com/quorate/quorate/pkg/cli/pages"
	"github.com/quorate/quorate/pkg/cli/setup"
	"github.com/quorate/quorate/pkg/cli/why"
	"github.com/quorate/quorate/pkg/console"
	"github.com/quorate/quorate/pkg/daemon"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/lvs/director"
	"github.com/quorate/quorate/pkg/lvs/mon"
	"github.com/quorate/quorate/pkg/migrate/pcmkimport"
	"github.com/quorate/quorate/pkg/test/demo"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/labrun"
	"github.com/quorate/quorate/pkg/test/sim"
)

// commands lists every command, in the order of the help. Help, links, man pages and
// completion are all made from it. A name of two words adds a subcommand to the first.
func commands() []entry {
	return []entry{
		{name: "status", group: daily, new: admin.NewStatus},
		{name: "doctor", group: daily, new: admin.NewDoctor},
		{name: "events", group: daily, new: admin.NewEvents},
		{name: "why", group: daily, new: why.New},
		{name: "why-not", group: daily, new: why.NewNot},
		{name: "links", group: daily, new: node.NewLinks},
		{name: "console", group: daily, new: console.NewCommand},

		{name: "node add", new: setup.NewNodeAdd},
		{name: "node remove", new: setup.NewNodeRemove},
		{name: "apply", group: changes, new: filecmd.NewApply},
		{name: "export", group: changes, new: filecmd.NewExport},
		{name: "resource", group: changes, new: admin.NewResource},
		{name: "constraint", group: changes, new: admin.NewConstraint},
		{name: "fence", group: changes, new: admin.NewFence},
		{name: "node", group: changes, new: admin.NewNode},
		{name: "alert", group: changes, new: alertcmd.New},
		{name: "cib", group: changes, new: cibcmd.New},
		{name: "lvs", group: changes, new: lvscmd.New},
		{name: "import", group: changes, new: lvscmd.NewImport},
		{name: "import pacemaker", new: pcmkimport.New},

		{name: "init", group: lifecycle, new: setup.NewInit},
		{name: "join", group: lifecycle, new: setup.NewJoin},
		{name: "run", group: lifecycle, new: daemon.NewCommand},
		{name: "stop", group: lifecycle, new: admin.NewStop},
		{name: "arbiter", group: lifecycle, new: daemon.NewArbiterCommand},
		{name: "reload", group: lifecycle, new: node.NewReload},
		{name: "restart", group: lifecycle, new: node.NewRestart},
		{name: "backup", group: lifecycle, new: backup.NewBackup},
		{name: "restore", group: lifecycle, new: backup.NewRestore},
		{name: "recover", group: lifecycle, new: setup.NewRecover},
		{name: "remote", group: lifecycle, new: daemon.NewRemoteCommand},

		{name: "demo", group: tools, new: demo.NewCommand},
		{name: "sim", group: tools, new: sim.NewCommand},
		{name: "lab", group: tools, new: labrun.NewCommand},
		{name: "timing", group: tools, new: daemon.NewTimingCommand},
		plain("ocf", tools, "run one action of a built-in resource agent", runAgent),
		{name: "completion", group: tools, new: newCompletion},
		{name: "man", group: tools, new: newMan},

		{name: "attrd_updater", group: pacemaker, new: attr.NewAttrdUpdater},
		{name: "cibadmin", group: pacemaker, new: cibadmin.New},
		{name: "crm_attribute", group: pacemaker, new: attr.NewCrmAttribute},
		{name: "crm_diff", group: pacemaker, new: diff.New},
		{name: "crm_error", group: pacemaker, new: codes.New},
		{name: "crm_failcount", group: pacemaker, new: attr.NewCrmFailcount},
		{name: "crm_master", group: pacemaker, new: attr.NewCrmMaster},
		{name: "crm_mon", group: pacemaker, new: newMon},
		{name: "crm_node", group: pacemaker, new: node.NewCrmNode},
		{name: "crm_report", group: pacemaker, new: newReport},
		{name: "crm_resource", group: pacemaker, new: resource.New},
		{name: "crm_rule", group: pacemaker, new: times.NewRule},
		{name: "cibsecret", group: pacemaker, new: cibsecret.New},
		{name: "crm_shadow", group: pacemaker, new: shadow.New},
		{name: "crm_simulate", group: pacemaker, new: simulate.New, run: oneShot(simulate.Run)},
		{name: "crm_standby", group: pacemaker, new: attr.NewCrmStandby},
		{name: "crm_ticket", group: pacemaker, new: ticket.New},
		{name: "crm_verify", group: pacemaker, new: verify.New},
		{name: "crmadmin", group: pacemaker, new: node.NewCrmAdmin},
		{name: "iso8601", group: pacemaker, new: times.NewISO8601},
		{name: "stonith_admin", group: pacemaker, new: stonith.New},

		{name: "cl_status", group: heartbeat, new: node.NewClStatus},
		{name: "ha_logd", group: heartbeat, new: logd.NewDaemon},
		{name: "ha_logger", group: heartbeat, new: logd.NewLogger},
		{name: "haresources2cib", group: heartbeat, new: h2ccmd.New},
		{name: "hb_addnode", group: heartbeat, new: node.NewAddNode},
		{name: "hb_delnode", group: heartbeat, new: node.NewDelNode},
		{name: "hb_standby", group: heartbeat, new: node.NewHbStandby},
		{name: "hb_takeover", group: heartbeat, new: node.NewHbTakeover},
		{name: "heartbeat", group: heartbeat, new: daemon.NewHeartbeat},
		plain("ocf-tester", heartbeat, "check whether a program is an OCF resource agent", ocftest.Run),
		{name: "ptest", group: heartbeat, new: simulate.NewPtest, run: oneShot(fromCobra(simulate.NewPtest))},
		plain("sfex_init", heartbeat, "prepare a shared disk for the agent sfex", sfexInit),
		plain("sfex_stat", heartbeat, "tell who holds a lock on a shared disk", sfexStat),

		plain("ipvsadm", balancing, "show and change what this director distributes", ipvsadm.Run),
		{name: "ldirectord", group: balancing, new: director.NewCommand},
		{name: "mon", group: balancing, new: mon.NewCommand},
		{name: "moncmd", group: balancing, new: mon.NewClient},
		{name: "monshow", group: balancing, new: mon.NewShow},

		{name: "pacemakerd", group: standIns, new: standin.NewPacemakerd},
		{name: "pacemaker-based", group: standIns, new: standin.New("based")},
		{name: "pacemaker-controld", group: standIns, new: standin.New("controld")},
		{name: "pacemaker-fenced", group: standIns, new: standin.New("fenced")},
		{name: "pacemaker-schedulerd", group: standIns, new: standin.New("schedulerd")},

		{name: "corosync-cmapctl", group: forAgents, new: cmapctl.New},

		{name: guard.Command, group: internal, run: runGuard},
		{name: lab.InitArg, group: internal, run: func(_ *cli.Env, args []string) int { return lab.InitMain(args) }},
	}
}

func newCompletion(env *cli.Env) *cobra.Command { return pages.NewCompletion(env, documented()) }

func newMan(env *cli.Env) *cobra.Command {
	all := documented()
	all["quorate"] = newRoot
	return pages.NewMan(env, all)
}

func runGuard(env *cli.Env, args []string) int {
	log := newPromptLog(guardLog(env.Stderr))
	defer log.Close(time.Second)
	return guard.Main(args, daemon.NewLogger(log, slog.LevelInfo).With("component", "guard"))
}

func runAgent(env *cli.Env, args []string) int {
	return agents.Main(args, os.Environ(), env.Stdout, env.Stderr)
}
func sfexInit(env *cli.Env, args []string) int { return agents.SfexInit(args, env.Stdout, env.Stderr) }
func sfexStat(env *cli.Env, args []string) int { return agents.SfexStat(args, env.Stdout, env.Stderr) }
