package mon

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/halog"
	"github.com/quorate/quorate/pkg/sys/pidfile"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// options are those of the command mon. What is given there goes before the file.
type options struct {
	env                                                 *cli.Env
	fork, stopped, version, debug                       bool
	config, alertDir, monDir, stateDir, logDir, pidFile string
	authFile, baseDir, configDir                        string
	port, maxProcs, history                             int
	randStart                                           string
}

// NewCommand returns the command mon.
func NewCommand(env *cli.Env) *cobra.Command {
	o := &options{env: env}
	cmd := &cobra.Command{
		Use:   "mon [-f] [-c FILE]",
		Short: "watch services and call alert programs",
		Long: `mon runs the monitor programs of mon.cf at their times and calls alert programs
when a service fails or returns. It takes the programs of the known mon as they
are, and answers its clients (moncmd, monshow) on TCP port 2583.

It runs in the foreground unless -f is given. SIGHUP, or moncmd reset, takes a
changed mon.cf. What is known of services outlives the daemon.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.start(cmd) },
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.BoolVarP(&o.fork, "fork", "f", false, "run in the background")
	f.StringVarP(&o.config, "config", "c", "", "file to read (default /etc/mon/mon.cf, or /etc/mon.cf where there is none)")
	f.StringVarP(&o.alertDir, "alertdir", "a", "", "directories of alert programs, with colons between them")
	f.StringVarP(&o.monDir, "mondir", "s", "", "directories of monitor programs")
	f.StringVarP(&o.stateDir, "statedir", "D", "", "directory of the state")
	f.StringVarP(&o.logDir, "logdir", "L", "", "directory of logs")
	f.StringVarP(&o.baseDir, "basedir", "b", "", "what relative directories begin at")
	f.StringVarP(&o.configDir, "cfbasedir", "B", "", "directory of configuration files")
	f.StringVarP(&o.authFile, "authfile", "A", "", "file that says who may do what")
	f.StringVarP(&o.pidFile, "pidfile", "P", "", "file of the process (default /run/mon.pid)")
	f.IntVarP(&o.port, "port", "p", 0, "TCP port for clients")
	f.IntVarP(&o.maxProcs, "maxprocs", "m", 0, "most monitors at a time")
	f.IntVarP(&o.history, "histlength", "k", 0, "most entries of a history")
	f.StringVarP(&o.randStart, "randstart", "r", "", "time over which the first runs are spread")
	f.BoolVarP(&o.stopped, "stopped", "S", false, "begin with the scheduler stopped")
	f.BoolVarP(&o.debug, "debug", "d", false, "accepted for compatibility: in the foreground all is told")
	f.StringP("loadstate", "l", "", "accepted for compatibility: the state is always loaded")
	f.Lookup("loadstate").NoOptDefVal = "all"
	f.IntP("interval", "i", 1, "accepted for compatibility: nothing is polled")
	f.BoolVarP(&o.version, "version", "v", false, "print the version")
	return cmd
}

// load reads the file and puts the options over it.
func (o *options) load() (*Config, []diag.Diagnostic, error) {
	c, remarks, err := Load(o.config)
	if err != nil {
		return nil, remarks, err
	}
	base := cmp.Or(o.baseDir, "/usr/lib/mon")
	dirs := func(s string, to *[]string) {
		if s == "" {
			return
		}
		*to = nil
		for _, d := range strings.Split(s, ":") {
			if !filepath.IsAbs(d) {
				d = filepath.Join(base, d)
			}
			*to = append(*to, d)
		}
	}
	dirs(o.alertDir, &c.AlertDirs)
	dirs(o.monDir, &c.MonitorDirs)
	c.StateDir, c.LogDir, c.ConfigDir = cmp.Or(o.stateDir, c.StateDir), cmp.Or(o.logDir, c.LogDir), cmp.Or(o.configDir, c.ConfigDir)
	c.AuthFile, c.ServerPort = cmp.Or(o.authFile, c.AuthFile), cmp.Or(o.port, c.ServerPort)
	c.MaxProcs, c.HistLength = cmp.Or(o.maxProcs, c.MaxProcs), cmp.Or(o.history, c.HistLength)
	if o.randStart != "" {
		c.RandStart, err = ParseTime(o.randStart)
	}
	return c, remarks, err
}

// startTime bounds the start in the background.
const startTime = 20 * time.Second

func (o *options) start(cmd *cobra.Command) error {
	if o.version {
		fmt.Fprintf(o.env.Stdout, "mon (quorate), protocol %s\n", protocolVersion)
		return nil
	}
	for _, f := range []string{"/etc/mon/mon.cf", "/etc/mon.cf"} {
		if _, err := os.Stat(f); o.config == "" && err == nil {
			o.config = f
		}
	}
	if o.config == "" {
		return exitcode.Errorf(1, "mon: there is neither /etc/mon/mon.cf nor /etc/mon.cf; name the file by -c")
	}
	c, remarks, err := o.load()
	if err != nil {
		return exitcode.Errorf(1, "%w", err)
	}
	o.pidFile = cmp.Or(o.pidFile, c.PidFile, filepath.Join(filepath.Dir(o.env.RunDir), "mon.pid"))
	if pid, _ := pidfile.Holder(o.pidFile); pid > 0 {
		return exitcode.Errorf(1, "mon runs already with pid %d", pid)
	}
	if !o.fork {
		return o.serve(c)
	}
	for _, r := range remarks {
		fmt.Fprintln(o.env.Stderr, r)
	}
	args := []string{"mon"}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if f.Name != "fork" {
			args = append(args, "--"+f.Name+"="+f.Value.String())
		}
	})
	ctx, cancel := context.WithTimeout(context.Background(), startTime)
	defer cancel()
	if err := pidfile.Start(ctx, o.pidFile, o.env.Stderr, args...); err != nil {
		return exitcode.Errorf(1, "mon: %w", err)
	}
	return nil
}

// serve is the daemon itself.
func (o *options) serve(c *Config) error {
	pid, err := pidfile.Keep(o.pidFile)
	if err != nil {
		return exitcode.Errorf(1, "mon: %w", err)
	}
	defer pid.Release()
	log := func(text string) { fmt.Fprintf(o.env.Stderr, "mon[%d]: %s\n", os.Getpid(), plain.Line(text)) }
	if facility, ok := halog.Facilities[c.Facility]; ok {
		sink := halog.NewSyslog(cmp.Or(os.Getenv("HA_SYSLOG_SOCKET"), halog.SyslogSocket), facility, func(_, text string) { log(text) })
		defer sink.Close(time.Second)
		direct := log
		log = func(text string) {
			direct(text)
			sink.Put(halog.Record{Time: time.Now(), Entity: "mon", PID: os.Getpid(), Level: slog.LevelInfo, Text: text})
		}
	}
	reset := make(chan os.Signal, 1)
	signal.Notify(reset, syscall.SIGHUP)
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	d := &Daemon{Load: o.load, Log: log, Reset: reset, Stopped: o.stopped}
	if err := d.Run(ctx, pid.Ready); err != nil {
		log(err.Error())
		return exitcode.Errorf(1, "mon: %w", err)
	}
	return nil
}
