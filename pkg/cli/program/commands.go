package program

import (
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/admin"
	"github.com/quorate/quorate/pkg/cli/compat/cibadmin"
	"github.com/quorate/quorate/pkg/cli/compat/crm"
	"github.com/quorate/quorate/pkg/cli/compat/crmresource"
	"github.com/quorate/quorate/pkg/cli/compat/crmsimulate"
	"github.com/quorate/quorate/pkg/cli/compat/heartbeat"
	"github.com/quorate/quorate/pkg/cli/compat/ipvsadm"
	"github.com/quorate/quorate/pkg/cli/compat/ocftest"
	"github.com/quorate/quorate/pkg/cli/compat/standin"
	"github.com/quorate/quorate/pkg/cli/setup"
	"github.com/quorate/quorate/pkg/console"
	"github.com/quorate/quorate/pkg/daemon"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/lvs/director"
	"github.com/quorate/quorate/pkg/lvs/mon"
	"github.com/quorate/quorate/pkg/migrate/pcmkimport"
	"github.com/quorate/quorate/pkg/postgres/control"
	"github.com/quorate/quorate/pkg/postgres/supervisor"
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
		{name: "why", group: daily, new: admin.NewWhy},
		{name: "why-not", group: details, new: admin.NewWhyNot},
		{name: "links", group: details, new: crm.NewLinks},
		{name: "console", group: daily, new: console.NewCommand},

		{name: "node add", new: setup.NewNodeAdd},
		{name: "node remove", new: setup.NewNodeRemove},
		{name: "apply", group: changes, new: admin.NewApply, oneShot: true},
		{name: "export", group: changes, new: admin.NewExport, oneShot: true},
		{name: "resource", group: changes, new: admin.NewResource, oneShot: true},
		{name: "constraint", group: details, new: admin.NewConstraint},
		{name: "fence", group: changes, new: admin.NewFence},
		{name: "node", group: changes, new: admin.NewNode, oneShot: true},
		{name: "maintenance", group: changes, new: admin.NewMaintenance},
		{name: "option", group: changes, new: admin.NewOption},
		{name: "secret", group: changes, new: admin.NewSecret},
		{name: "alert", group: changes, new: admin.NewAlert},
		{name: "cib", group: changes, new: admin.NewCIB, oneShot: true},
		{name: "lvs", group: changes, new: admin.NewLVS, oneShot: true},
		{name: "postgres", group: changes, new: admin.NewPostgres},

		{name: "init", group: lifecycle, new: setup.NewInit},
		{name: "import", group: lifecycle, new: admin.NewImport},
		{name: "import pacemaker", new: pcmkimport.New},
		{name: "join", group: daemons, new: setup.NewJoin},
		{name: "run", group: daemons, new: daemon.NewCommand},
		{name: "stop", group: daemons, new: admin.NewStop},
		{name: "arbiter", group: daemons, new: daemon.NewArbiterCommand},
		{name: "reload", group: daemons, new: crm.NewReload},
		{name: "restart", group: daemons, new: crm.NewRestart},
		{name: "key", group: lifecycle, new: setup.NewKey},
		{name: "backup", group: lifecycle, new: setup.NewBackup},
		{name: "restore", group: lifecycle, new: setup.NewRestore},
		{name: "recover", group: daemons, new: setup.NewRecover},
		{name: "remote", group: daemons, new: daemon.NewRemoteCommand},

		{name: "demo", group: tools, new: demo.NewCommand},
		{name: "sim", group: tools, new: sim.NewCommand},
		{name: "lab", group: tools, new: labrun.NewCommand},
		{name: "timing", group: details, new: daemon.NewTimingCommand},
		plain("ocf", tools, "run one action of a built-in resource agent", runAgent),
		{name: "completion", group: tools, new: newCompletion},
		{name: "man", group: tools, new: newMan},

		{name: "attrd_updater", group: pacemaker, new: crm.NewAttrdUpdater},
		{name: "cibadmin", group: pacemaker, new: cibadmin.New},
		{name: "crm_attribute", group: pacemaker, new: crm.NewCrmAttribute},
		{name: "crm_diff", group: pacemaker, new: crm.NewCrmDiff},
		{name: "crm_error", group: pacemaker, new: crm.NewCrmError},
		{name: "crm_failcount", group: pacemaker, new: crm.NewCrmFailcount},
		{name: "crm_master", group: pacemaker, new: crm.NewCrmMaster},
		{name: "crm_mon", group: pacemaker, new: newMon},
		{name: "crm_node", group: pacemaker, new: crm.NewCrmNode},
		{name: "crm_report", group: pacemaker, new: newReport},
		{name: "crm_resource", group: pacemaker, new: crmresource.New},
		{name: "crm_rule", group: pacemaker, new: crm.NewRule},
		{name: "cibsecret", group: pacemaker, new: crm.NewCibSecret},
		{name: "crm_shadow", group: pacemaker, new: crm.NewCrmShadow},
		{name: "crm_simulate", group: pacemaker, new: crmsimulate.New, run: crmsimulate.Run, oneShot: true},
		{name: "crm_standby", group: pacemaker, new: crm.NewCrmStandby},
		{name: "crm_ticket", group: pacemaker, new: crm.NewCrmTicket},
		{name: "crm_verify", group: pacemaker, new: crm.NewCrmVerify},
		{name: "crmadmin", group: pacemaker, new: crm.NewCrmAdmin},
		{name: "iso8601", group: pacemaker, new: crm.NewISO8601},
		{name: "stonith_admin", group: pacemaker, new: crm.NewStonithAdmin},

		{name: "cl_status", group: heartbeatGroup, new: crm.NewClStatus},
		{name: "ha_logd", group: heartbeatGroup, new: heartbeat.NewLogDaemon},
		{name: "ha_logger", group: heartbeatGroup, new: heartbeat.NewLogger},
		{name: "haresources2cib", group: heartbeatGroup, new: heartbeat.NewHaresources2CIB},
		{name: "hb_addnode", group: heartbeatGroup, new: crm.NewAddNode},
		{name: "hb_delnode", group: heartbeatGroup, new: crm.NewDelNode},
		{name: "hb_standby", group: heartbeatGroup, new: crm.NewHbStandby},
		{name: "hb_takeover", group: heartbeatGroup, new: crm.NewHbTakeover},
		{name: "heartbeat", group: heartbeatGroup, new: daemon.NewHeartbeat},
		plain("ocf-tester", heartbeatGroup, "check whether a program is an OCF resource agent", ocftest.Run),
		{name: "ptest", group: heartbeatGroup, new: crmsimulate.NewPtest, run: fromCobra(crmsimulate.NewPtest), oneShot: true},
		plain("sfex_init", heartbeatGroup, "prepare a shared disk for the agent sfex", sfexInit),
		plain("sfex_stat", heartbeatGroup, "tell who holds a lock on a shared disk", sfexStat),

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

		{name: "corosync-cmapctl", group: forAgents, new: crm.NewCmapctl},
		{name: "corosync-quorumtool", group: forAgents, new: crm.NewQuorumtool},

		{name: guard.Command, group: internal, run: runGuard},
		{name: control.Command, group: internal, run: runSupervisor},
		{name: daemon.PostgresCommand, group: internal, run: daemon.ServePostgres},
		{name: lab.InitArg, group: internal, run: func(_ *cli.Env, args []string) int { return lab.InitMain(args) }},
	}
}

func newCompletion(env *cli.Env) *cobra.Command { return NewCompletion(env, documented()) }

func newMan(env *cli.Env) *cobra.Command {
	all := documented()
	all["quorate"] = newRoot
	return NewMan(env, all)
}

func runGuard(env *cli.Env, args []string) int {
	log := newPromptLog(guardLog(env.Stderr))
	defer log.Close(time.Second)
	return guard.Main(args, daemon.NewLogger(log, slog.LevelInfo).With("component", "guard"))
}

func runSupervisor(env *cli.Env, _ []string) int {
	if err := supervisor.Run(env.RunDir); err != nil {
		fmt.Fprintln(env.Stderr, err)
		return 1
	}
	return 0
}

func runAgent(env *cli.Env, args []string) int {
	return agents.Main(args, os.Environ(), env.Stdout, env.Stderr)
}
func sfexInit(env *cli.Env, args []string) int { return agents.SfexInit(args, env.Stdout, env.Stderr) }
func sfexStat(env *cli.Env, args []string) int { return agents.SfexStat(args, env.Stdout, env.Stderr) }
