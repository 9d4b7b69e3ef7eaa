package director

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/halog"
	"github.com/quorate/quorate/pkg/sys/pidfile"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// Exit codes of ldirectord status.
const (
	exitStale   = 1
	exitStopped = 3
)

// serveAction is the action by which the command runs itself in the background.
const serveAction = "serve"

// actionTime bounds starts and stops.
const actionTime = 40 * time.Second

// control is one call of ldirectord.
type control struct {
	env   *cli.Env
	debug bool
	// name is the configuration as named, path its file.
	name, path string
	// run is the directory of pid files.
	run string
}

// NewCommand returns the command ldirectord.
func NewCommand(env *cli.Env) *cobra.Command {
	c := &control{env: env}
	cmd := &cobra.Command{
		Use:   "ldirectord [-d] [CONFIGURATION] {start|stop|restart|try-restart|reload|force-reload|status}",
		Short: "check the real servers of a director and keep its table",
		Long: `ldirectord checks the real servers of ldirectord.cf and keeps the table of IPVS,
or of nftables where the kernel has no IPVS, to those that work. The
configuration is a path, or a name in /etc/ha.d/conf or /etc/ha.d; without one
it is ldirectord.cf. The name @cluster stands for the services of quorate lvs.

restart takes the services over without a gap. status prints the servers and
ends with 0 when the daemon runs, 3 when it does not, 1 when it died or hangs.`,
		Args:         cobra.RangeArgs(1, 2),
		SilenceUsage: true,
		RunE:         func(cmd *cobra.Command, args []string) error { return c.do(cmd.Context(), args) },
	}
	cmd.Flags().BoolVarP(&c.debug, "debug", "d", false, "stay in the foreground, log to standard output")
	return cmd
}

func (c *control) do(ctx context.Context, args []string) error {
	if ctx == nil {
		ctx = context.Background()
	}
	action := args[len(args)-1]
	c.name = ldirectord.DefaultName
	if len(args) == 2 {
		c.name = args[0]
	}
	c.run = filepath.Dir(c.env.RunDir)
	path, err := ldirectord.Find(c.name)
	if c.name == lvs.Source {
		path, err = c.name, nil
	}
	if err != nil {
		if action == "stop" && errors.Is(err, fs.ErrNotExist) {
			return c.stop(ctx) // the daemon may be there although its file is gone
		}
		return exitcode.Errorf(1, "Config file %s not found: %w", c.name, err)
	}
	c.path = path
	switch action {
	case "start":
		return c.start(ctx)
	case "stop":
		return c.stop(ctx)
	case "restart":
		return c.restart(ctx)
	case "try-restart":
		if c.running() == 0 {
			return nil
		}
		return c.restart(ctx)
	case "reload":
		return c.reload(ctx)
	case "force-reload":
		if c.running() == 0 {
			return c.start(ctx)
		}
		return c.reload(ctx)
	case "status":
		return c.status(ctx)
	case serveAction:
		return c.serve(ctx)
	}
	return exitcode.Errorf(exitcode.Usage, "ldirectord: there is no action %q; start, stop, restart, try-restart, reload, force-reload and status are", action)
}

// file is one of the daemon's files in the run directory.
func (c *control) file(kind string) string {
	return filepath.Join(c.run, "ldirectord."+filepath.Base(c.name)+"."+kind)
}

func (c *control) uplink() *uplink { return newUplink(c.env.RunDir, filepath.Base(c.name)) }

func (c *control) pulse() pulse { return pulse(c.file("pulse")) }

func (c *control) running() int {
	pid, _ := pidfile.Holder(c.file("pid"))
	return pid
}

// check reads the configuration, so that what is wrong is said here and now.
func (c *control) check(ctx context.Context) (*ldirectord.Config, error) {
	if c.path == lvs.Source {
		return &ldirectord.Config{LogFile: clusterLog}, nil
	}
	cfg, remarks, err := ldirectord.Load(ctx, c.path)
	if err != nil {
		return nil, exitcode.Errorf(1, "%w", err)
	}
	for _, r := range remarks {
		if r.Severity == diag.Warning {
			fmt.Fprintln(c.env.Stderr, r)
		}
	}
	return cfg, nil
}

func (c *control) start(ctx context.Context) error {
	if c.running() > 0 {
		return nil
	}
	cfg, err := c.check(ctx)
	if err != nil {
		return err
	}
	if c.debug || cfg.Supervised {
		return c.serve(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, actionTime)
	defer cancel()
	if err := pidfile.Start(ctx, c.file("pid"), c.env.Stderr, "ldirectord", c.name, serveAction); err != nil {
		return exitcode.Errorf(1, "ldirectord for %s: %w; %s tells why", c.path, err, cfg.LogFile)
	}
	return c.others(ctx, cfg, "start")
}

// others does the same for the configurations that this one executes.
func (c *control) others(ctx context.Context, cfg *ldirectord.Config, action string) error {
	var errs []error
	for _, name := range cfg.Execute {
		if name != c.name {
			errs = append(errs, (&control{env: c.env}).do(ctx, []string{name, action}))
		}
	}
	return errors.Join(errs...)
}

func (c *control) stop(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, actionTime)
	defer cancel()
	pid := c.running()
	if err := c.terminate(ctx, pid); err != nil {
		return exitcode.Errorf(1, "ldirectord for %s: %w", c.path, err)
	}
	if _, died := pidfile.Holder(c.file("pid")); died {
		c.uplink().withdraw()
		_ = os.Truncate(c.file("pid"), 0) // from now on it is stopped, not dead
	}
	if pid == 0 || c.path == "" {
		return nil
	}
	if cfg, _, err := ldirectord.Load(ctx, c.path); err == nil {
		return c.others(ctx, cfg, "stop")
	}
	return nil
}

// terminate ends the daemon. One that hangs is killed, and leaves its table to a successor.
func (c *control) terminate(ctx context.Context, pid int) error {
	if pid == 0 {
		return nil
	}
	if !c.pulse().overdue(pid) {
		if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
			return fmt.Errorf("process %d: %w", pid, err)
		}
		if err := pidfile.Await(ctx, func() bool { return c.running() != pid || c.pulse().hangs(ctx, pid) }); err != nil {
			return fmt.Errorf("process %d does not end: %w", pid, err)
		}
	}
	if c.running() != pid {
		return nil
	}
	return pidfile.End(ctx, c.file("pid"), syscall.SIGKILL)
}

// restart changes the daemon, not the services.
func (c *control) restart(ctx context.Context) error {
	if _, err := c.check(ctx); err != nil {
		return err // what runs goes on
	}
	if pid := c.running(); pid > 0 && c.pulse().hangs(ctx, pid) {
		if err := c.stop(ctx); err != nil {
			return err
		}
	}
	if c.running() == 0 {
		return c.start(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, actionTime)
	defer cancel()
	if err := pidfile.Renew(ctx, c.file("pid"), renewSignal); err != nil {
		return exitcode.Errorf(1, "ldirectord for %s: %w; its log tells why", c.path, err)
	}
	return nil
}

// renewSignal replaces the daemon by a new one, which takes the services over.
const renewSignal = syscall.SIGUSR2

func (c *control) reload(ctx context.Context) error {
	pid := c.running()
	if pid == 0 {
		return exitcode.Errorf(1, "ldirectord is stopped for %s", c.path)
	}
	if _, err := c.check(ctx); err != nil {
		return err
	}
	return syscall.Kill(pid, syscall.SIGHUP)
}

func (c *control) status(ctx context.Context) error {
	pid, stale := pidfile.Holder(c.file("pid"))
	switch {
	case pid > 0 && c.pulse().hangs(ctx, pid):
		return exitcode.Errorf(exitStale, "ldirectord for %s (pid %d) hangs and checks no real server; restart it", c.path, pid)
	case pid > 0:
		fmt.Fprintf(c.env.Stderr, "ldirectord for %s is running with pid: %d\n", c.path, pid)
		if b, err := bounded.ReadFile(c.file("status"), bounded.State); err == nil {
			_, _ = c.env.Stdout.Write(b)
		}
		return nil
	case stale:
		return exitcode.Errorf(exitStale, "ldirectord for %s has died; start it again", c.path)
	}
	fmt.Fprintf(c.env.Stdout, "ldirectord is stopped for %s\n", c.path)
	return &exitcode.Exit{Code: exitStopped}
}

// serve is the daemon itself.
func (c *control) serve(ctx context.Context) error {
	cfg, err := c.check(ctx)
	if err != nil {
		return err
	}
	pid, err := pidfile.Keep(c.file("pid"))
	if err != nil {
		return exitcode.Errorf(1, "ldirectord: %w", err)
	}
	release := sync.OnceFunc(pid.Release)
	defer release()
	log, end := c.log(cfg)
	end = sync.OnceFunc(end)
	defer end()
	kernel, way, err := ipvs.Open(ctx)
	if err != nil {
		return exitcode.Errorf(1, "ldirectord: %w", err)
	}
	reload, renew := make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(reload, syscall.SIGHUP)
	signal.Notify(renew, renewSignal)
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM, os.Interrupt)
	defer stop()
	d := &Daemon{Path: c.path, Kernel: kernel, Way: way, Log: log, HealthFile: c.file("health"), StatusFile: c.file("status"),
		CountersFile: lvs.CountersFile(c.env.RunDir, c.name), Reload: reload, Renew: renew, pulse: c.pulse()}
	log("Starting Linux Director as daemon")
	d.cluster.link = c.uplink()
	var linked sync.WaitGroup
	linkCtx, unlink := context.WithCancel(context.WithoutCancel(ctx)) // the end hands anycast addresses over
	linked.Go(func() { d.cluster.link.run(linkCtx) })
	defer func() {
		unlink()
		linked.Wait()
		done := d.cluster.link.withdraw()
		end()
		release()
		<-done
	}()
	err = d.Run(ctx, pid.Ready)
	if errors.Is(err, errRenew) {
		end()
		err = pid.Again()
	}
	if err != nil {
		log(err.Error())
		return exitcode.Errorf(1, "ldirectord: %w", err)
	}
	return nil
}

// endLog bounds how long the end waits for the log.
const endLog = time.Second

// log opens the log of a configuration.
func (c *control) log(cfg *ldirectord.Config) (log func(string), end func()) {
	name := filepath.Base(c.name)
	format := func(r *halog.Record) string {
		return fmt.Sprintf("[%s|%s|%d] %s\n", r.Time.Format(time.ANSIC), name, r.PID, plain.Line(r.Text))
	}
	if c.debug || cfg.Supervised {
		return func(text string) {
			fmt.Fprint(c.env.Stdout, format(&halog.Record{Time: time.Now(), PID: os.Getpid(), Text: text}))
		}, func() {}
	}
	say := func(level, text string) { fmt.Fprintf(c.env.Stderr, "ldirectord: %s: %s\n", level, text) }
	var sink *halog.Sink
	if facility, ok := halog.Facilities[strings.ToLower(cfg.LogFile)]; ok {
		sink = halog.NewSyslog(cmp.Or(os.Getenv("HA_SYSLOG_SOCKET"), halog.SyslogSocket), facility, say)
	} else {
		sink = halog.NewFile(cfg.LogFile, format, say)
	}
	return func(text string) {
		sink.Put(halog.Record{Time: time.Now(), Entity: "ldirectord", PID: os.Getpid(), Level: slog.LevelInfo, Text: text})
	}, func() { sink.Close(endLog) }
}
