package crmmon

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// Source is a connection to something that has a CIB.
type Source interface {
	// Document returns the present document in today's dialect.
	Document(ctx context.Context) (*cib.Element, error)
	// Watch calls f with the document now and after each change, until f returns
	// false or ctx ends.
	Watch(ctx context.Context, f func(*cib.Element) bool) error
	Close() error
}

// Backend is what the command needs of the daemon.
type Backend struct {
	// Dial connects. Its error says what to do.
	Dial func() (Source, error)
	// Extra returns what the daemon knows beyond the CIB. It may be nil.
	Extra func(ctx context.Context) Beyond
}

// flags are the switches of one call.
type flags struct {
	Options
	t *compat.Tool

	oneShot, simple, legacy, daemon, watchFencing, pending bool
	noScreen                                               bool
	interval, pidFile, agent, recipient                    string
	fencing                                                string
	// choice are the switches of sections in their order: the last one wins.
	choice []section
}

// section is one name of --include or --exclude, or a switch that means the same.
type section struct {
	name string
	show bool
}

// New returns the command crm_mon. With CIB_file in the environment it shows
// that file instead of the live cluster.
func New(env *cli.Env, b Backend) *cobra.Command {
	o := &flags{}
	o.Hide = map[string]bool{}
	cmd, t := compat.Command(env, "crm_mon", "crm_mon [-1] [-rnfotcALRDbsX]", "show the state of the cluster",
		`crm_mon shows nodes, resources and failed actions, and follows every change
until q is pressed. Without a terminal it prints once, as with -1.

Keys: n r A f o t c L b D R switch the option of that letter, j k scroll, q quits.
Sections for --include and --exclude: `+sectionNames+`;
and `+membership+`, which ends the picture of a running cluster: quorum, DC, lease, links.
Exit code of -s: 0 all is well, 1 there is no DC or a node is offline.`,
		// Arguments mean nothing: crmsh gives one when it waits for the cluster.
		func(ctx context.Context, _ *compat.Tool, _ []string) error {
			return o.run(ctx, env, b)
		})
	o.t = t
	t.Formats = []string{formatConsole}
	f := cmd.Flags()
	f.Lookup("output-as").DefValue = formatConsole
	f.Lookup("output-as").Usage = "`FORM` of the output: console, text, html, xml, json or none"
	source.FileOption(f)
	t.Format = formatConsole
	f.BoolVarP(&o.oneShot, "one-shot", "1", false, "show the state once and exit")
	f.BoolVarP(&o.simple, "simple-status", "s", false, "one line for monitoring systems")
	f.BoolVarP(&o.Inactive, "inactive", "r", false, "show resources that do not run")
	f.BoolVarP(&o.GroupByNode, "group-by-node", "n", false, "list resources below their nodes")
	f.BoolFuncP("show-node-attributes", "A", "show node attributes", o.switches(section{"attributes", true}))
	f.BoolFuncP("failcounts", "f", "show fail counts", o.switches(section{"failcounts", true}))
	f.BoolFuncP("operations", "o", "show the history of operations", o.switches(section{"operations", true}, section{"failcounts", true}))
	f.BoolFuncP("timing-details", "t", "show the history with times", o.switches(section{"operations", true}, section{timing, true}))
	f.BoolFuncP("tickets", "c", "show tickets", o.switches(section{"tickets", true}))
	f.FuncP("neg-locations", "L", "show constraints that keep resources off nodes, those whose id begins with `PREFIX`", func(v string) error {
		return o.switches(section{"bans:" + strings.TrimPrefix(v, everything), true})("")
	})
	cli.Optional(f, "neg-locations", everything)
	f.StringVarP(&o.fencing, "fence-history", "m", "", "show the history of fencing: `LEVEL` 0 to 3")
	cli.Optional(f, "fence-history", "2")
	f.BoolVarP(&o.Brief, "brief", "b", false, "count resources instead of listing them")
	f.BoolFuncP("hide-headers", "D", "leave the summary out", o.switches(section{"summary", false}))
	f.BoolVarP(&o.Detail, "show-detail", "R", false, "show node ids and the instances of clones")
	f.BoolVarP(&o.pending, "pending", "j", false, "accepted: what is under way is always shown")
	f.StringVar(&o.Node, "node", "", "only what concerns this node, or the nodes of this tag")
	f.StringVar(&o.Resource, "resource", "", "only what concerns this resource, or the resources of this tag")
	for _, x := range []struct {
		name, short string
		show        bool
	}{{"include", "I", true}, {"exclude", "U", false}} {
		f.FuncP(x.name, x.short, x.name+" these `SECTIONS`, separated by commas", func(v string) error {
			for name := range strings.SplitSeq(v, ",") {
				o.choice = append(o.choice, section{name, x.show})
			}
			return nil
		})
	}
	f.StringVarP(&o.interval, "interval", "i", "5s", "time between attempts to reach a lost daemon, and of -d between two pictures")
	f.BoolVarP(&o.daemon, "daemonize", "d", false, "run in the background; needs --output-to or --external-agent")
	f.StringVarP(&o.pidFile, "pid-file", "p", "", "-d: write the number of the process to this `FILE`")
	f.StringVarP(&o.agent, "external-agent", "E", "", "run this `PROGRAM` after every operation on a resource")
	f.StringVarP(&o.recipient, "external-recipient", "e", "", "-E: hand this `TEXT` to the program")
	f.BoolVarP(&o.watchFencing, "watch-fencing", "W", false, "-E: tell the program of fencing, too")
	f.FuncP("as-html", "h", "write a page to this `FILE`", func(v string) error { t.Format, t.To = compat.HTML, v; return nil })
	t.Page = &compat.Page{Class: class, Style: style}
	t.Page.Flags(f)
	f.BoolFuncP("web-cgi", "w", "a page with the header of a CGI program", func(string) error { t.Format, t.Page.CGI = compat.HTML, true; return nil })
	f.BoolVarP(&o.legacy, "as-xml", "X", false, "XML of old: the root is <crm_mon>, without a status")
	f.BoolVarP(&o.noScreen, "disable-ncurses", "N", false, "text instead of the full screen")
	f.BoolFuncP("quiet", "Q", "say less", o.switches(section{"times", false}))
	f.BoolP("help", "?", false, "help for crm_mon")
	return cmd
}

// formatConsole is the form that only crm_mon has.
const formatConsole = "console"

// everything is the value of -L, --node and --resource that leaves nothing out.
const everything = "*"

func (o *flags) run(ctx context.Context, env *cli.Env, b Backend) error {
	interval, err := cib.ParseInterval(o.interval)
	if err != nil || interval <= 0 {
		return exitcode.Errorf(exitcode.Usage, "Invalid value for -i: %s", o.interval)
	}
	if err := o.choose(); err != nil {
		return err
	}
	o.t.Page.Title = cmp.Or(o.t.Page.Title, "Cluster Status")
	if o.noScreen && o.t.Format == formatConsole {
		o.t.Format = compat.Text
	}
	if o.t.To != "-" {
		o.t.Page.Refresh = interval
	}
	if path := source.Local(); path != "" {
		b = Backend{Dial: func() (Source, error) { return local{env, path}, nil }}
	}
	if o.daemon || o.agent != "" && !o.oneShot && source.Local() == "" {
		// The file is for pictures; how the command has ended is for its caller.
		defer func() { o.t.To, o.t.Format = "-", compat.Text }()
		if o.daemon {
			return o.background(ctx, env, b, interval)
		}
		return o.attend(ctx, b, interval)
	}
	in, okIn := env.Stdin.(*os.File)
	out := plain.Terminal(env.Stdout)
	terminal := okIn && out != nil && term.IsTerminal(int(in.Fd()))
	if o.oneShot || o.simple || o.legacy || o.t.Format != formatConsole || !terminal || source.Local() != "" {
		return o.once(ctx, env, b)
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	return live(ctx, in, out, b, o.Options, interval)
}

// once shows the picture one time.
func (o *flags) once(ctx context.Context, env *cli.Env, b Backend) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	s, err := b.Dial()
	if err != nil {
		return o.away(err)
	}
	defer s.Close()
	root, err := s.Document(ctx)
	if err != nil {
		return o.away(err)
	}
	(&source.Document{Root: root}).Warn(env.Stderr)
	o.Now = time.Now()
	if o.t.Verbose > 0 {
		logged := o.Options
		logged.log = true
		newCluster(root, logged).WriteLog(env.Stderr, o.t.Verbose, 0)
	}
	if o.simple {
		line, ok := Simple(root, o.Now)
		if ok && source.Local() == "" {
			line, ok = withOutages(line, root, o.Now)
		}
		o.t.Printf("%s\n", line)
		switch {
		case ok:
		case source.Local() == "":
			return &exitcode.Exit{Code: 1, Err: errors.New("")}
		default: // a file is no reason for an alarm
			o.t.Say("Error outputting status info from the fencer or CIB")
		}
		return nil
	}
	if b.Extra != nil {
		o.Beyond = b.Extra(ctx)
	}
	o.show(root)
	return nil
}

// away says that there is nothing to show.
func (o *flags) away(err error) error {
	if o.simple {
		o.t.Printf("CLUSTER CRITICAL: Connection to cluster failed: %v\n", err)
	}
	return err
}

// show adds the picture to the output in the form that is wanted.
func (o *flags) show(root *cib.Element) {
	switch {
	case o.legacy:
		e := cib.New("crm_mon", "version", compatible).WithChildren(XML(root, o.Options)...)
		o.t.Format = compat.Text
		o.t.Printf("%s", cib.Print(e))
	case o.t.Structured():
		o.t.Add(XML(root, o.Options)...)
		if o.t.Format == compat.JSON { // the schema has no place for them
			o.t.Add(closingElements(root, o.Options)...)
		}
	default:
		o.t.Printf("%s", Render(root, o.Options))
	}
}

// compatible is the version of Pacemaker whose XML of old this is.
const compatible = "2.1.5"

// local is a Source that reads the document of a file or of standard input once.
type local struct {
	env  *cli.Env
	path string
}

// Document implements Source.
func (l local) Document(ctx context.Context) (*cib.Element, error) {
	doc, err := source.Load(ctx, l.env, source.Source{})
	if err != nil {
		return nil, err
	}
	return doc.Root, nil
}

// Watch implements Source: a file is shown once and stays.
func (l local) Watch(ctx context.Context, show func(*cib.Element) bool) error {
	root, err := l.Document(ctx)
	if err != nil || !show(root) {
		return err
	}
	<-ctx.Done()
	return errors.New("end")
}

// Close implements Source.
func (local) Close() error { return nil }
