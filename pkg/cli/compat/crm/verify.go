package crm

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// This file is the command crm_verify: what is wrong in a CIB, by id and
// line: first what the schema forbids, then what the policy engine stumbles
// over. The closing texts and exit codes are those of Pacemaker 2.1.

// verifyFlags are the options of one call.
type verifyFlags struct {
	source.Source
	live    bool
	save    string
	dtd     string
	explain bool
	strict  bool
}

// NewCrmVerify returns the command.
func NewCrmVerify(env *cli.Env) *cobra.Command {
	f := new(verifyFlags)
	c, _ := compat.Command(env, "crm_verify", "crm_verify [-V] -L | -x FILE | -X TEXT | -p", "check a configuration for errors",
		`crm_verify checks a complete configuration: that it is well-formed, that the
schema allows it, and that the policy engine can make something of all of it.
Errors must be corrected before the cluster works properly; whether to do
something about warnings is up to you.

The exit code is 0 for a good configuration, 78 for one with errors or warnings,
1 if it cannot be read at all.`, f.run)
	p := c.Flags()
	p.BoolVarP(&f.live, "live-check", "L", false, "check the configuration of the running cluster")
	p.StringVarP(&f.File, "xml-file", "x", "", "check the configuration in a file (.bz2 too)")
	p.StringVarP(&f.Text, "xml-text", "X", "", "check the configuration given here")
	p.BoolVarP(&f.Pipe, "xml-pipe", "p", false, "check the configuration on standard input")
	p.StringVarP(&f.save, "save-xml", "S", "", "write the checked configuration to a file")
	p.StringVarP(&f.dtd, "dtd-file", "D", "", "of old: the schema is built in, the file is not read")
	p.BoolVar(&f.explain, "explain", false, "say what is wrong, what is done about it, and in which line of the file it stands")
	p.BoolVar(&f.strict, "strict", false, "count unknown agents, parameters and options, loops and exceeded limits as errors")
	return c
}

// run checks. Findings and verdict are on standard error in every form, where clients
// read them; JSON has the findings besides.
func (f *verifyFlags) run(ctx context.Context, t *compat.Tool, _ []string) error {
	err := f.check(ctx, &check{t: t, explain: f.explain, strict: f.strict})
	if err == nil {
		return nil
	}
	fmt.Fprintln(t.Env.Stderr, t.Env.Words(err))
	return &exitcode.Exit{Code: exitcode.Of(err)}
}

func (f *verifyFlags) check(ctx context.Context, c *check) error {
	if !f.live && f.File == "" && f.Text == "" && !f.Pipe {
		return exitcode.Errorf(exitcode.Error, "crm_verify: No configuration source specified.  Use --help for usage information.")
	}
	if f.dtd != "" {
		fmt.Fprintf(c.t.Env.Stderr, "crm_verify: --dtd-file %s is not read: the schema is built in\n", f.dtd)
	}
	if f.live {
		f.Source = source.Source{}
	}
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	doc, err := source.Load(ctx, c.t.Env, f.Source)
	if err != nil {
		return f.unread(c, err)
	}
	if f.save != "" {
		if err := os.WriteFile(f.save, cib.Print(doc.Root), 0o640); err != nil {
			return exitcode.Errorf(exitcode.CantCreate, "crm_verify: Could not save the configuration: %w", err)
		}
	}
	c.document(ctx, doc)
	return c.verdict()
}

// unread says why there is nothing to check.
func (f *verifyFlags) unread(c *check, err error) error {
	if f.live {
		return source.Reworded(fmt.Errorf("crm_verify: CIB query failed: %w", err), exitcode.NoInput, "crm_verify: CIB query failed: Input file not available")
	}
	partial := errors.Is(err, source.ErrNoCIB)
	malformed := !partial && exitcode.Of(err) == exitcode.DataErr
	if malformed || f.explain || c.t.Verbose > 0 || c.t.Env.Terminal() {
		fmt.Fprintln(c.t.Env.Stderr, err)
	}
	if partial {
		return exitcode.Errorf(exitcode.Protocol, "crm_verify: This tool can only check complete configurations (i.e. those starting with <cib>).")
	}
	what := "input file: " + f.File
	switch {
	case f.Text != "":
		what = "input string: " + f.Text
	case f.File == "" || f.File == "-":
		what = "input from STDIN."
	}
	return exitcode.Errorf(exitcode.Error, "crm_verify: Couldn't parse %s", what)
}

// schedule asks the policy engine. A configuration without a status, as clients have it
// checked before they commit it, says nothing about nodes, and so nothing is planned: all
// of them would be fenced, for nobody has seen them.
func schedule(doc *source.Document) (*pengine.Result, error) {
	return pengine.Schedule(doc.Root, time.Now(), pengine.Options{Log: true, StatusOnly: doc.Root.First("status") == nil})
}
