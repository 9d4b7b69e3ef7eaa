package agents

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/sys/realtime"
)

// newPgsqlms makes the agent that wraps PAF's script of the same name. The script does all that
// concerns a running server; this agent adds what it leaves to the administrator. It has to be a
// wrapper, because the script's probe already fails on a crashed server, and so does its stop.
func newPgsqlms() *standard {
	return &standard{
		separate: true,
		meta: metaData{
			name: "pgsqlms", shortdesc: "PostgreSQL under PAF, with servers that rejoin by themselves",
			longdesc: "Runs ocf:heartbeat:pgsqlms. In addition it starts a crashed server as a standby, and replaces data that cannot follow the primary with a new copy. The old data is kept in PGDATA.rejoin.",
			params: []metaParam{
				{name: "bindir", typ: "string", required: true, shortdesc: "Directory of PostgreSQL's programs"},
				{name: "pgdata", typ: "string", required: true, unique: true, shortdesc: "Data directory"},
				{name: "pghost", typ: "string", def: "/var/run/postgresql", shortdesc: "Directory of the server's socket"},
				{name: "pgport", typ: "integer", def: "5432", shortdesc: "Port of the server"},
				{name: "system_user", typ: "string", def: "postgres", shortdesc: "User that the server runs as"},
				{name: "maxlag", typ: "integer", def: "0", shortdesc: "Lag in bytes beyond which a standby is not promoted; 0 is no limit"},
				{name: "keep", typ: "integer", def: "0", reloadable: true, shortdesc: "Number of old data directories to keep; 0 keeps all"},
				{name: "max_rate", typ: "integer", def: "0", reloadable: true, shortdesc: "Speed of a copy in kB/s, from 32; 0 is no limit"},
			},
			actions: []metaAction{
				{name: "start", timeout: "300s"}, {name: "stop", timeout: "60s"},
				{name: "promote", timeout: "30s"}, {name: "demote", timeout: "120s"},
				{name: "monitor", timeout: "20s", interval: "15s", depth: "0", role: "Promoted"},
				{name: "monitor", timeout: "20s", interval: "16s", depth: "0", role: "Unpromoted"},
				{name: "notify", timeout: "60s"}, {name: "reload-agent", timeout: "20s"},
				{name: "validate-all", timeout: "20s"}, {name: "meta-data", timeout: "5s"},
			},
		},
		check: pgCheck,
		actions: map[string]action{
			"start": pgAction(pgServer.start), "stop": pgAction(pgServer.stop), "monitor": pgAction(pgServer.monitor),
			"promote": pgAction(pgServer.promote), "demote": pgAction(pgServer.demote), "notify": pgAction(pgServer.notify),
			"reload-agent": pgAction(pgServer.endRejoin), rejoinAction: pgAction(pgServer.rejoin),
			"validate-all": func(ctx context.Context, c *request) error { return pgServer{c}.paf(ctx, "validate-all") },
		},
	}
}

// plainPath is what can be given to PAF, which puts its paths into shell commands.
var plainPath = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(/[\w.+@-]+)+/?$`) })

func pgCheck(c *request) error {
	for _, name := range []string{"bindir", "pgdata"} {
		if !plainPath().MatchString(c.str(name)) {
			return badSpec("%s=%q is not an absolute path of letters, digits and _.+@-", name, c.str(name))
		}
	}
	for _, name := range []string{"datadir", "start_opts", "recovery_template"} {
		if c.Params[name] != "" {
			return badSpec("%s is not supported: keep postgresql.conf in pgdata, or use ocf:heartbeat:pgsqlms", name)
		}
	}
	if n := c.num("max_rate"); n != 0 && (n < 32 || n > 1<<20) {
		return badSpec("max_rate=%d is neither 0 nor between 32 and 1048576", n)
	}
	return nil
}

func pgAction(f func(pgServer, context.Context) error) action {
	return func(ctx context.Context, c *request) error { return f(pgServer{c}, ctx) }
}

// ocfDegraded is the result of a monitor that is shown in the status and not recovered.
const ocfDegraded = 190

// withoutConfiguration is for the actions that start no server. The script tests the configuration
// files before each action, so a mistake in them would stop a server that has not even loaded it.
// No server could start with these options, because it would admit nobody. The script's shell fills in the name.
const withoutConfiguration = `-c config_file=/dev/null -c hba_file=/dev/null -c "primary_conninfo=application_name=${OCF_RESKEY_CRM_meta_on_node:-$(crm_node -n)}"`

// ScoreReceipt is a variable that names a file. In it crm_master keeps the score that it has stored, as the
// answer to the next query. PAF polls until it reads its own value, so a change by another node
// in between would time out the monitor of a healthy primary.
const ScoreReceipt = "QUORATE_SCORE_RECEIPT"

// paf runs an action of the script and returns its exit code as the outcome.
func (s pgServer) paf(ctx context.Context, action string, env ...string) error {
	script, err := s.pafScript()
	if err != nil {
		return err
	}
	if action != "start" && action != "demote" && action != "validate-all" {
		env = append(env, "OCF_RESKEY_start_opts="+withoutConfiguration)
	}
	if !s.launches(action) || s.serializable(ctx) {
		env = append(env, sessionOptions)
	}
	if action == "monitor" || action == "promote" { // these set the scores of other nodes
		if receipt := stateFileIn(s.request, "pgsqlms-score"); dropState(receipt) == nil { // a killed action may have left one
			env = append(env, ScoreReceipt+"="+receipt)
		}
	}
	err = s.passThrough(exec.CommandContext(ctx, script, action), append(s.environ(), env...))
	if rc := exitCode(err); rc == ocfErrConfigured && action != "validate-all" {
		// The script says so after any failed query, which would stop the servers of all nodes.
		return &specError{rc: ocfErrGeneric}
	} else if rc > 0 {
		return &specError{rc: rc} // the script has given its reason
	}
	return err
}

// launches reports whether the script starts a server in an action. That server inherits the
// environment, and would apply sessionOptions to the connections that it makes itself.
func (s pgServer) launches(action string) bool {
	if action != "start" {
		return action == "demote"
	}
	running, _ := s.processes()
	return !running
}

// serializable reports whether the files choose an isolation in which a standby answers no query.
func (s pgServer) serializable(ctx context.Context) bool {
	level, _ := s.setting(ctx, "default_transaction_isolation") // the start reports a mistake in them
	return level == "serializable"
}

func (s pgServer) pafScript() (string, error) {
	script := filepath.Join(cmp.Or(os.Getenv("OCF_ROOT"), "/usr/lib/ocf"), "resource.d/heartbeat/pgsqlms")
	if _, err := program(script); err != nil {
		return "", notInstalled("%v: install resource-agents-paf", err)
	}
	return script, nil
}

// passThrough runs a program with the agent's own output, which a server that it starts may keep open.
func (s pgServer) passThrough(cmd *exec.Cmd, env []string) error {
	cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = env, "/", s.Stdout, s.Stderr, time.Second
	if err := realtime.Run(cmd); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// start never makes the server writable: only a promotion does.
func (s pgServer) start(ctx context.Context) error {
	if _, err := s.pafScript(); err != nil {
		return err
	}
	if err := s.refuseStray(); err != nil {
		return err
	}
	if running, _ := s.processes(); !running {
		if err := s.startStandby(ctx); err != nil {
			return err
		}
	} else if err := s.vetPrimary(ctx, false); err != nil {
		return err
	}
	if err := s.paf(ctx, "start"); err != nil {
		return err
	}
	if strings.TrimSpace(s.Params["CRM_meta_notify_promoted_uname"]) != "" {
		if err := s.lowerScore(ctx); err != nil {
			s.info("the promotion score from before this start stays until the primary's next monitor: %v", err)
		}
	}
	return s.beginRejoin()
}

// startStandby starts the server from its own WAL, except that it leaves a new one to the script.
func (s pgServer) startStandby(ctx context.Context) error {
	if err := errors.Join(s.endRejoin(ctx), s.kill(ctx)); err != nil {
		return err
	}
	if err := s.adoptCopy(ctx); err != nil {
		return err
	}
	if err := s.asOwner(s.tidy); err != nil {
		return err
	}
	if exists(s.data("backup_label")) {
		return nil // a new copy, whose control file is still the primary's
	}
	local, err := s.stored(ctx, s.data())
	if err != nil {
		return err
	}
	if err := s.testConfiguration(ctx); err != nil {
		return err
	}
	if err := s.releaseTimeline(ctx, local.system); err != nil {
		return err
	}
	if local.wasPrimary {
		// A server that was promoted by hand may have repeated a timeline's number,
		// and PostgreSQL may not notice that it replays records of the wrong one.
		if p, err := s.primary(ctx); err == nil && p.system == local.system && p.at.timeline <= local.at.timeline {
			if !s.hasBegun(local.at.timeline) {
				return s.markStray()
			}
			return fmt.Errorf("this server was the primary on timeline %d, and another one is now on timeline %d: %s", local.at.timeline, p.at.timeline, chooseByHand)
		}
	}
	if local.crashed {
		s.info("%s has crashed, and is recovered as a standby", s.data())
	} else if local.wasPrimary {
		const noSuchAttribute = 105
		if _, err := s.command(ctx, "crm_master", "--lifetime", "forever", "--quiet", "--get-value"); exitCode(err) == noSuchAttribute {
			return nil // the script gives the first primary its first score
		}
	}
	return s.startWithout(ctx, s.foreignHistories(local))
}

func (s pgServer) stop(ctx context.Context) error {
	// Nothing that goes wrong with a copy is a reason to leave the server running.
	rejoin := s.endRejoin(ctx)
	if running, _ := s.processes(); running {
		orderly, cancel := context.WithTimeout(ctx, s.stopPatience(time.Minute))
		defer cancel()
		if err := s.paf(orderly, "stop"); err != nil {
			s.info("the orderly stop has failed, so the server is killed; its next start recovers it")
		}
	}
	return errors.Join(rejoin, s.kill(ctx))
}

func (s pgServer) monitor(ctx context.Context) error {
	switch running, all := s.processes(); {
	case len(all) == 0:
		return errNotRunning
	case !running:
		return fmt.Errorf("the postmaster of %s has ended and left the processes %v", s.data(), all)
	}
	if err := s.refuseStray(); err != nil {
		return err
	}
	// The script's monitor of a primary sets the scores of all nodes, so a stray one must not reach it.
	if err := s.vetMonitored(ctx); err != nil {
		return err
	}
	if err := s.paf(ctx, "monitor"); err != nil || s.isProbe() {
		if se := (*specError)(nil); errors.As(err, &se) && se.rc == ocfRunningPromoted && s.monitorsStandby() {
			return cmp.Or(s.vetPrimary(ctx, true), err) // it was promoted between the two looks
		}
		return err
	}
	return s.superviseRejoin(ctx)
}

func (s pgServer) promote(ctx context.Context) error {
	if running, _ := s.processes(); !running {
		return fmt.Errorf("no server runs on %s", s.data())
	}
	if err := s.endRejoin(ctx); err != nil {
		return err
	}
	local, err := s.standby(ctx)
	if err == nil {
		err = s.settleElectors(ctx, local)
	}
	if err == nil {
		err = s.reserveTimeline(ctx, local.pgLineage)
	}
	if errors.Is(err, errNotStandby) {
		err = s.vetPrimary(ctx, true)
	}
	if err != nil {
		return err
	}
	if err := s.paf(ctx, "promote"); err != nil {
		return err
	}
	return s.openGate() // for the connections that a primary makes, such as those of postgres_fdw
}

func (s pgServer) demote(ctx context.Context) error {
	if running, _ := s.processes(); !running {
		return s.kill(ctx)
	}
	if s.refuseStray() != nil { // as a standby it would take part in the election
		return s.stop(ctx)
	}
	if err := s.testConfiguration(ctx); err != nil {
		return err
	}
	// The script starts the server again. Its own connections pass the gate too, so that is open.
	if err := s.openGate(); err != nil {
		return err
	}
	return s.paf(ctx, "demote", s.gateVariables()...)
}

// testConfiguration names a mistake that the script would blame on the setting that it asks for.
func (s pgServer) testConfiguration(ctx context.Context) error {
	if _, err := s.setting(ctx, "port"); err != nil {
		return fmt.Errorf("the server could not start with its configuration: %w", err)
	}
	return nil
}
