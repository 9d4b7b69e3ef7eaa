package crmreport

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// Constructor makes one of the commands whose output belongs to a report.
type Constructor func(*cli.Env) *cobra.Command

// Setup is what the command is joined to.
type Setup struct {
	CrmMon, CrmVerify Constructor
	// ConfigDir and StateDir are where a node has ha.cf, and what must survive.
	ConfigDir, StateDir string
}

// call is one call of the command.
type call struct {
	env                 *cli.Env
	setup               Setup
	configDir, stateDir string

	fromText, toText, dest, rsh, user string
	nodes, patterns, errors, logs     []string
	single, asDir, noSearch, collect  bool
	member, byShell                   bool
	showVersion, features, corosync   bool
	verbose                           int
	cluster, cts                      string
	sos                               bool
	depth                             int
	period                            period
	mask                              *Masker
	wrong                             []*regexp.Regexp
}

// New returns the command.
func New(env *cli.Env, s Setup) *cobra.Command {
	c := &call{env: env, setup: s}
	cmd := &cobra.Command{
		Use:   "crm_report -f TIME [-t TIME] [DEST]",
		Short: "gather what is needed to understand a problem of the cluster in one archive",
		Long: `crm_report makes one archive, DEST.tar.bz2, of what happened in a period of time: of
each node ha.cf, the CIB, the versions of the configuration, the inputs of the policy
engine, the logs and the state; and beside them analysis.txt, the lines of the logs that
tell of errors. The authentication keys are never part of it, and the values of
passwords, keys and the like are masked on the node that they are of.

The daemons of the other nodes send their parts over the links of the cluster, to root and
hacluster only; what they send is signed as everything there, and encrypted with the method
aes-gcm of authkeys only. A serial line is too slow for that. Of the files of -l they send
what is below /var/log or a log of their ha.cf. A node whose daemon does not answer or may not
send all that is wanted is asked with ssh, where "quorate" must be in the PATH. With -e or -u
that comes first.

A node that could not be asked is named, with the reason, on standard error and in the report.
It works on a stopped node, too.

Exit codes: 0 the parts of all nodes are in the report, 1 it could not be made, 64 usage, 73
DEST exists already or cannot be written, 102 the report is made and the part of a node is
missing or not complete.`,
		Example: `  crm_report -f "2026-11-21 13:05:00" unexplained-apache-failure
  crm_report -f 2026-11-20 -t 2026-11-21 something-that-took-multiple-days
  crm_report -f 13:05:00 -t 13:12:00 brief-outage`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
			defer stop()
			context.AfterFunc(ctx, stop) // a second signal ends it at once
			c.byShell = cmd.Flags().Changed("rsh") || cmd.Flags().Changed("user")
			err := c.run(ctx, args)
			if err == errIncomplete { // all is said
				return err
			}
			if err != nil {
				return exitcode.Errorf(exitcode.Of(err), "crm_report: %w", err)
			}
			return nil
		},
	}
	compat.Forms(cmd, env)
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVarP(&c.fromText, "from", "f", "", "`TIME` before the problem began, as \"YYYY-M-D H:M:S\"")
	f.StringVarP(&c.toText, "to", "t", "now", "`TIME` at which it was over")
	f.StringArrayVarP(&c.nodes, "nodes", "n", nil, "names of the `NODES`, if the cluster is not active here; -n \"a b\" or -n a -n b")
	f.BoolVarP(&c.noSearch, "no-search", "M", false, "take the logs of -l only")
	f.StringArrayVarP(&c.logs, "logfile", "l", nil, "a further log `FILE`; may be given several times")
	f.StringArrayVarP(&c.patterns, "sanitize", "p", nil, "a further regular `EXPRESSION` for variables to mask, besides passwords, keys and the like")
	f.StringArrayVarP(&c.errors, "analyze", "L", nil, "a further regular `EXPRESSION` for lines of analysis.txt, besides CRIT: and ERROR:")
	f.BoolVarP(&c.single, "single-node", "S", false, "do not ask the other nodes")
	f.StringVarP(&c.user, "user", "u", "root", "`USER` on the other nodes")
	f.StringVarP(&c.rsh, "rsh", "e", defaultRsh, "`COMMAND` that runs commands on other nodes")
	f.BoolVarP(&c.asDir, "as-directory", "d", false, "leave the report as a directory")
	f.StringVar(&c.dest, "dest", "", "name of the report, as DEST")
	f.CountVarP(&c.verbose, "verbose", "V", "say more")
	f.BoolVarP(&c.showVersion, "version", "v", false, "print the version")
	f.BoolVar(&c.features, "features", false, "print the feature set")
	f.StringVarP(&c.cluster, "cluster", "c", "", "accepted: the `TYPE` of the cluster is known")
	f.BoolVarP(&c.corosync, "corosync", "C", false, "accepted, as -c")
	f.IntVarP(&c.depth, "max-depth", "D", 0, "accepted: nothing is searched for")
	f.BoolVar(&c.sos, "sos-mode", false, "as sosreport wants it: this node only, left as a directory")
	f.StringVarP(&c.cts, "cts", "T", "", "refused: there is no `TEST` of a test suite here")
	f.StringVar(&c.cts, "cts-log", "", "refused, as --cts")
	f.StringVar(&c.configDir, "config-dir", s.ConfigDir, "directory of ha.cf")
	f.StringVar(&c.stateDir, "state-dir", s.StateDir, "directory of what must survive")
	f.BoolVar(&c.collect, "collect", false, "write this node's part as a tar stream to standard output")
	f.BoolVar(&c.member, "for-member", false, "as --collect, for the daemon of another node: compressed, and with its logs only")
	_ = f.MarkHidden("collect")
	_ = f.MarkHidden("for-member")
	f.BoolP("help", "h", false, "help for crm_report")
	return cmd
}

func (c *call) run(ctx context.Context, args []string) error {
	if c.showVersion || c.features {
		fmt.Fprintf(c.env.Stdout, "Quorate %s (feature set %s)\n", version.Version, version.FeatureSet)
		return nil
	}
	if c.cts != "" {
		return exitcode.Errorf(exitcode.Usage, "--cts and --cts-log choose by the log of Pacemaker's test suite, which this cluster does not have: use --from and --to")
	}
	if c.sos {
		c.single, c.asDir = true, true
	}
	if err := c.understand(time.Now()); err != nil {
		return &exitcode.Exit{Code: exitcode.Usage, Err: err}
	}
	// A report is of the cluster, whatever file other commands are to work on.
	for _, v := range []string{"CIB_file", "CIB_shadow"} {
		_ = os.Unsetenv(v)
	}
	if c.collect || c.member {
		return c.stream(ctx)
	}
	if len(args) > 0 {
		c.dest = args[0]
	}
	if c.dest == "" {
		c.dest = "pcmk-" + time.Now().Format("Mon-02-Jan-2006")
	}
	for _, suffix := range []string{".tar.bz2", ".tar.gz", ".tar"} {
		c.dest = strings.TrimSuffix(c.dest, suffix)
	}
	return c.report(ctx)
}

// understand reads the options.
func (c *call) understand(now time.Time) (err error) {
	if c.fromText == "" {
		return fmt.Errorf(`no time is given from which on to look: -f "YYYY-M-D H:M:S"`)
	}
	if c.period.from, err = parseTime(c.fromText, now); err != nil {
		return fmt.Errorf("-f: %w", err)
	}
	if c.period.to, err = parseTime(c.toText, now); err != nil {
		return fmt.Errorf("-t: %w", err)
	}
	if c.period.to.Before(c.period.from) {
		return fmt.Errorf("the period ends before it begins: %v", c.period)
	}
	if c.mask, err = NewMasker(c.patterns); err != nil {
		return err
	}
	for _, p := range append([]string{"CRIT:", "ERROR:"}, c.errors...) {
		re, err := regexp.Compile(p)
		if err != nil {
			return fmt.Errorf("-L %q is no regular expression: %w", p, err)
		}
		c.wrong = append(c.wrong, re)
	}
	var nodes []string
	for _, n := range c.nodes {
		nodes = append(nodes, strings.FieldsFunc(n, func(r rune) bool { return r == ' ' || r == ',' })...)
	}
	c.nodes = nil
	for _, n := range nodes {
		if err := safeName(n); err != nil {
			return fmt.Errorf("-n: %w", err)
		}
		if !slices.ContainsFunc(c.nodes, func(m string) bool { return strings.EqualFold(m, n) }) {
			c.nodes = append(c.nodes, n)
		}
	}
	return nil
}

// safeName refuses what is no name of a node, and so neither a file's nor an
// argument's.
func safeName(n string) error {
	if n == "" || n[0] == '-' || n[0] == '.' || strings.ContainsAny(n, "/\\\x00 \n") {
		return fmt.Errorf("%q is no name of a node", n)
	}
	return nil
}

// gather gathers this node's part.
func (c *call) gather(ctx context.Context, to place) {
	x := &collector{env: c.env, crmMon: c.setup.CrmMon, crmVerify: c.setup.CrmVerify, configDir: c.configDir, stateDir: c.stateDir,
		period: c.period, mask: c.mask, logs: slices.Clone(c.logs), noSearch: c.noSearch, member: c.member, to: to}
	x.all(ctx)
}

// stream writes this node's part to standard output, for the node that asked.
func (c *call) stream(ctx context.Context) error {
	out := bufio.NewWriterSize(c.env.Stdout, 1<<16)
	if !c.member {
		t := tar.NewWriter(out)
		c.gather(ctx, parcel{t})
		return errors.Join(t.Close(), out.Flush())
	}
	z, err := gzip.NewWriterLevel(out, gzip.BestSpeed)
	if err != nil {
		return err
	}
	t := tar.NewWriter(z)
	c.gather(ctx, parcel{t})
	return errors.Join(t.Close(), z.Close(), out.Flush())
}

// errIncomplete ends a report that lacks something of a node; what is said already.
var errIncomplete = &exitcode.Exit{Code: exitcode.Disconnect}

// report makes the whole report.
func (c *call) report(ctx context.Context) error {
	file := c.dest + ".tar.bz2"
	if c.asDir {
		file = c.dest
	}
	if _, err := os.Lstat(file); err == nil {
		return exitcode.Errorf(exitcode.CantCreate, "%s exists already: remove it or name another", file)
	}
	dir, err := os.MkdirTemp(filepath.Dir(file), ".crm_report-*")
	if err != nil {
		return &exitcode.Exit{Code: exitcode.CantCreate, Err: err}
	}
	defer os.RemoveAll(dir)
	self, nodes := c.known(ctx)
	if len(c.nodes) > 0 {
		nodes = c.nodes
	}
	var others []string
	for _, n := range nodes {
		if !strings.EqualFold(n, self) && safeName(n) == nil {
			others = append(others, n)
		}
	}
	here := len(c.nodes) == 0 || len(others) < len(nodes)
	if here {
		if err := inside(filepath.Join(dir, self), func(own *os.Root) error {
			c.gather(ctx, folder{own})
			return nil
		}); err != nil {
			return err
		}
	}
	failed := map[string]error{}
	if !c.single {
		failed = c.others(ctx, dir, others)
	}
	if ctx.Err() != nil {
		return exitcode.Errorf(exitcode.Error, "interrupted: there is no report")
	}
	if err := c.describe(dir, self, here, others, failed); err != nil {
		return err
	}
	if c.asDir {
		if err := os.Rename(dir, file); err != nil {
			return &exitcode.Exit{Code: exitcode.CantCreate, Err: err}
		}
	} else if err := archive(dir, filepath.Base(c.dest), file); err != nil {
		return &exitcode.Exit{Code: exitcode.CantCreate, Err: err}
	}
	for _, n := range slices.Sorted(maps.Keys(failed)) {
		fmt.Fprintf(c.env.Stderr, "crm_report: WARN: node %s is %v\n", n, failed[n])
	}
	fmt.Fprintf(c.env.Stdout, "Collected results are available in %s\n", file)
	if len(failed) > 0 {
		return errIncomplete
	}
	return nil
}
