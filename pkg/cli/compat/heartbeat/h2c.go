package heartbeat

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/migrate/h2c"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/paths"
	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

type options struct {
	result                   *compat.Tool
	stdout, noOCF, noMonitor bool
	asYAML                   bool
	config, crmDir           string
	resourceDirs, initDirs   []string
	dialect, stickiness      string
}

// unitDirs is where systemd units are looked for.
var unitDirs = []string{"/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"}

// NewHaresources2CIB returns the command haresources2cib.
func NewHaresources2CIB(env *cli.Env) *cobra.Command {
	var o options
	cmd := &cobra.Command{
		Use:   "haresources2cib [flags] [RESOURCEFILE [OUTPUT]]",
		Short: "convert haresources to a CIB",
		Long: `haresources2cib converts RESOURCEFILE (default /etc/ha.d/haresources) to a CIB.
Of ha.cf it takes the nodes and the stonith_host lines.

The document goes to standard output if that is redirected or with --stdout,
to OUTPUT if it is given, otherwise to cib.xml in --crm-dir. A file is written
only if neither it nor its .sig exists.`,
		Example: `  haresources2cib /etc/ha.d/haresources > /var/lib/heartbeat/crm/test.xml
  haresources2cib --dialect heartbeat --stdout`,
		Args: cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return run(cmd.Context(), env, o, args, cmd.Flags().Changed("config"))
		},
	}
	o.result = compat.Forms(cmd, env)
	f := cmd.Flags()
	f.BoolVar(&o.stdout, "stdout", false, "print the document")
	f.BoolVar(&o.asYAML, "yaml", false, "print a cluster file for quorate apply, with the rest of ha.cf, and write nothing")
	f.BoolVar(&o.noOCF, "no-ocf", false, "use scripts only, never OCF agents")
	f.BoolVar(&o.noMonitor, "no-monitor", false, "leave operations out")
	f.StringVarP(&o.config, "config", "c", filepath.Join(paths.Config, "ha.cf"), "ha.cf to read")
	f.StringVar(&o.crmDir, "crm-dir", filepath.Join(paths.State, "crm"), "directory of cib.xml")
	f.StringSliceVar(&o.resourceDirs, "resource-dir", []string{filepath.Join(paths.Config, "resource.d")}, "directories of scripts of class heartbeat")
	f.StringSliceVar(&o.initDirs, "init-dir", []string{"/etc/init.d"}, "directories of init scripts")
	f.StringVar(&o.dialect, "dialect", "current", "form of the document: current or heartbeat")
	f.StringVar(&o.stickiness, "stickiness", "0", "default stickiness; INFINITY keeps resources where they are")
	return cmd
}

func run(ctx context.Context, env *cli.Env, o options, args []string, configGiven bool) error {
	in, out := filepath.Join(paths.Config, "haresources"), ""
	if len(args) > 0 {
		in = args[0]
	}
	if len(args) > 1 {
		out = args[1]
	}
	if o.asYAML && (out != "" || o.dialect == "heartbeat") {
		return exitcode.Errorf(exitcode.Usage, "haresources2cib: --yaml prints to standard output, and goes with neither OUTPUT nor --dialect heartbeat")
	}
	c := h2c.Options{
		NoOCF: o.noOCF, NoMonitor: o.noMonitor,
		HeartbeatScript: executableIn(o.resourceDirs), LSBScript: executableIn(o.initDirs), SystemdUnit: unitIn(unitDirs),
		OwnScript: ownScriptIn(o.resourceDirs), StonithParams: stonithParams, File: in, HACF: o.config,
	}
	switch o.dialect {
	case "current":
	case "heartbeat":
		c.Dialect = h2c.Heartbeat
	default:
		return exitcode.Errorf(exitcode.Usage, "haresources2cib: there is no dialect %q; it is current or heartbeat", o.dialect)
	}
	if _, err := cib.ParseScore(o.stickiness); err != nil {
		return exitcode.Errorf(exitcode.Usage, "haresources2cib: --stickiness %q is not a score", o.stickiness)
	}
	c.Stickiness = o.stickiness

	text, ds, err := readConfig(&c, o.config, configGiven)
	if err != nil {
		return err
	}
	f, err := os.Open(in)
	if err != nil {
		return &exitcode.Exit{Code: exitcode.NoInput, Err: hacf.OpenError("resources", in, haresources.Sample, err)}
	}
	defer f.Close()
	entries, more, err := haresources.ParseLoose(f, in)
	if err != nil {
		return &exitcode.Exit{Code: exitcode.NoInput, Err: err}
	}
	ds = append(ds, more...)
	root, more := h2c.Convert(entries, c)
	more = append(more, mistakes(root, in)...)
	for _, d := range append(ds, more...) {
		fmt.Fprintln(env.Stderr, d)
	}
	o.result.Add(root)
	if o.asYAML {
		return printFile(ctx, env, root, text)
	}
	doc := append([]byte("<?xml version=\"1.0\"?>\n"), cib.Print(root)...)
	if o.stdout || out == "" && !isTerminal(env) {
		if _, err := env.Stdout.Write(doc); err != nil {
			return exitcode.Errorf(exitcode.IOErr, "haresources2cib: cannot print: %w", err)
		}
		return nil
	}
	if out == "" {
		out = filepath.Join(o.crmDir, "cib.xml")
	}
	return store(env, out, doc)
}

// readConfig takes what the converter needs from ha.cf. Without the file
// clones count one node, unless the user named it. text lacks the lines with errors.
func readConfig(c *h2c.Options, path string, given bool) (text string, ds []diag.Diagnostic, err error) {
	f, err := os.Open(path)
	if err != nil {
		err = hacf.OpenError("config", path, hacf.Sample, err)
		if given || !errors.Is(err, fs.ErrNotExist) {
			return "", nil, &exitcode.Exit{Code: exitcode.NoInput, Err: err}
		}
		return "", []diag.Diagnostic{diag.New(path, 0, diag.Warning, "-c FILE names another", "There is no such file: fencing devices are not converted, clones count one node")}, nil
	}
	defer f.Close()
	var read strings.Builder
	conf, all, err := hacf.Parse(io.TeeReader(f, &read), path)
	if conf == nil {
		return "", nil, &exitcode.Exit{Code: exitcode.NoInput, Err: err}
	}
	c.Nodes, c.Stonith, c.Failback = len(conf.Nodes), conf.Stonith, conf.AutoFailback
	c.StopTimeout = conf.ReleaseTimeout
	lines := diag.Lines(read.String())
	for _, d := range all {
		// Only what a line says matters here, not whether a node could start.
		if d.Severity == diag.Error && d.Line > 0 {
			d.Severity = diag.Warning
			ds = append(ds, d)
			lines[d.Line-1] = "" // it may be a mistyped line with a password
		}
	}
	return strings.Join(lines, "\n"), ds, nil
}

func isTerminal(env *cli.Env) bool {
	return plain.Terminal(env.Stdout) != nil
}

// executableIn reports whether one of the directories has an executable
// regular file of a name.
func executableIn(dirs []string) func(string) bool {
	return func(name string) bool {
		if name == "" || name != filepath.Base(name) || strings.HasPrefix(name, ".") {
			return false
		}
		for _, d := range dirs {
			if fi, err := os.Stat(filepath.Join(d, name)); err == nil && fi.Mode().IsRegular() && fi.Mode()&0o111 != 0 {
				return true
			}
		}
		return false
	}
}

// ownScriptIn reports whether the directories have a script of a name that is not
// Heartbeat's: those all load its library hto-mapfuncs.
func ownScriptIn(dirs []string) func(string) bool {
	return func(name string) bool {
		for _, d := range dirs {
			if executableIn([]string{d})(name) {
				text, err := bounded.ReadFile(filepath.Join(d, name), bounded.Config)
				return err != nil || !strings.Contains(string(text), "hto-mapfuncs")
			}
		}
		return false
	}
}

func unitIn(dirs []string) func(string) bool {
	return func(name string) bool {
		if name == "" || name != filepath.Base(name) || strings.HasPrefix(name, ".") {
			return false
		}
		for _, d := range dirs {
			if _, err := os.Stat(filepath.Join(d, name+".service")); err == nil {
				return true
			}
		}
		return false
	}
}

// stonithParams asks the program stonith of cluster-glue about a type that is
// not in our table, where it is installed.
func stonithParams(typ string) []string {
	if p := h2c.StonithParams(typ); p != nil || strings.HasPrefix(typ, "-") {
		return p
	}
	path, err := exec.LookPath("stonith")
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	out, _, err := realtime.Output(exec.CommandContext(ctx, path, "-t", typ, "-n"))
	line, _, _ := strings.Cut(out, "\n")
	if err != nil || strings.TrimSpace(line) == "" { // it also succeeds for a type that it does not know
		return nil
	}
	return strings.Fields(line)
}
