package cibadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/cib/grammar"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// printEmpty prints a document without content, of the schema given as argument.
func (f *flags) printEmpty(env *cli.Env, args []string) error {
	schema := ""
	if len(args) > 0 {
		if schema = args[0]; grammar.Load(schema) == nil {
			return exitcode.Errorf(exitcode.Usage, "cibadmin: %q is no schema: quorate cib schemas lists them", schema)
		}
	}
	_, err := env.Stdout.Write(cib.Print(cib.Empty(schema)))
	return err
}

func printVersion(env *cli.Env) error {
	_, err := fmt.Fprintf(env.Stdout, "Quorate %s\nCRM feature set %s, as Pacemaker 2.1.5\n", version.Version, cib.FeatureSet)
	return err
}

// digest prints that of the XML given.
func (f *flags) digest(env *cli.Env) error {
	if f.text == "" && f.file == "" && !f.stdin {
		return exitcode.Errorf(exitcode.Usage, "Please supply XML to process with -X, -x or -p")
	}
	root, err := f.xml(env)
	if err != nil {
		return err
	}
	if f.md5 {
		fmt.Fprint(env.Stderr, "Digest: ")
		_, err = fmt.Fprintln(env.Stdout, cib.Digest(root))
		return err
	}
	feature, digest := root.Get("crm_feature_set"), cib.VersionedDigest
	if cib.CompareDotted(feature, "3.0.5") < 0 { // until then there was only one
		digest = cib.Digest
	}
	fmt.Fprintf(env.Stderr, "Versioned (%s) digest: ", cmp.Or(feature, "(null)"))
	_, err = fmt.Fprintln(env.Stdout, digest(root))
	return err
}

// xml reads what is given with -X, -x or -p.
func (f *flags) xml(env *cli.Env) (*cib.Element, error) {
	root, err := source.XML(env, f.text, f.file, f.file == "" && f.stdin)
	switch {
	case err == nil:
		return root, nil
	case f.text != "":
		return nil, exitcode.Errorf(exitcode.Config, "Couldn't parse input from input string.\n%w", err)
	}
	name := f.file
	if name == "" {
		name = "STDIN"
	}
	return nil, exitcode.Errorf(exitcode.Config, "Couldn't parse input from %s.\n%w", name, err)
}

// notCreated prints what a refused creation was about, as the tool does.
func (f *flags) notCreated(env *cli.Env, op cib.Op, err error) {
	object, reason := op.XML, words[exitcode.Exists]
	var refused *cib.NotCreatedError
	switch {
	case errors.As(err, &refused):
		object, reason = refused.Object, words[cib.ExitCode(err)]
	case !errors.Is(err, cib.ErrExists) && exitcode.Of(err) != exitcode.Exists || op.Verb != cib.VerbCreate || op.XML == nil:
		return
	}
	update := cib.New("failed_update")
	if id := object.ID(); id != "" {
		update = update.WithAttr("id", id)
	}
	update = update.WithAttr("object_type", object.Name).WithAttr("operation", "cib_create").WithAttr("reason", reason)
	_, _ = env.Stdout.Write(cib.Print(cib.New("failed").WithChild(update.WithChild(object))))
}

// announce says on standard error what an upgrade will not simply take over.
func announce(ctx context.Context, env *cli.Env) error {
	doc, err := source.Load(ctx, env, source.Source{})
	if err != nil {
		return err
	}
	_, report, err := cib.UpgradeSchema(doc.Root)
	if err != nil {
		return failed(err)
	}
	// From the old dialect nearly all is renamed, and an administrator may want to
	// see how.
	for _, r := range doc.Report {
		if r.Kind != cib.Kept {
			fmt.Fprintln(env.Stderr, r)
		}
	}
	for _, r := range report {
		if r.Kind == cib.Dropped || r.Kind == cib.Note || r.Kind == cib.Changed {
			fmt.Fprintln(env.Stderr, r)
		}
	}
	return nil
}
