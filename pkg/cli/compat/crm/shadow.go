package crm

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// This file is the command crm_shadow: copies of the configuration that
// every command works on when CIB_shadow names one, and that become the
// configuration of the cluster as a whole.

// shadowTimeout bounds the calls of the daemon.
const shadowTimeout = 30 * time.Second

// newest is the schema of a copy that is made empty.
const newest = "pacemaker-3.9"

// shadowFlags are the options of one call.
type shadowFlags struct {
	t   *compat.Tool
	env *cli.Env

	which, display, edit, diff, file                    bool
	create, empty, commit, remove, reset, change, valid string
	force, batch, all                                   bool
}

// NewCrmShadow returns the command.
func NewCrmShadow(env *cli.Env) *cobra.Command {
	f := &shadowFlags{env: env}
	c, t := compat.Command(env, "crm_shadow", "crm_shadow {-w|-p|-E|-d|-F} | {-c|-e|-C|-D|-r|-s} NAME", "work on a copy of the configuration",
		`crm_shadow makes copies of the configuration. While CIB_shadow names one, all commands
query and change the copy; --commit makes it the configuration of the cluster.
Copies are the files shadow.NAME in the directory that CIB_shadow_dir names
(`+source.DefaultShadowDir+`).`,
		func(ctx context.Context, _ *compat.Tool, _ []string) error {
			ctx, cancel := context.WithTimeout(ctx, shadowTimeout)
			defer cancel()
			return f.run(ctx)
		})
	f.t, t.Unnamed, t.Schemaless = t, true, true
	cli.Abbreviated(c)
	p := c.Flags()
	p.BoolVarP(&f.which, "which", "w", false, "print the name of the copy that is in use")
	p.BoolVarP(&f.display, "display", "p", false, "print it")
	p.BoolVarP(&f.edit, "edit", "E", false, "edit it with $EDITOR")
	p.BoolVarP(&f.diff, "diff", "d", false, "print what it changes, as a patch")
	p.BoolVarP(&f.file, "file", "F", false, "print the name of its file")
	p.StringVarP(&f.create, "create", "c", "", "copy the configuration of the cluster as `NAME`")
	p.StringVarP(&f.empty, "create-empty", "e", "", "make an empty configuration called `NAME`")
	p.StringVarP(&f.commit, "commit", "C", "", "make the copy `NAME` the configuration of the cluster (needs --force)")
	p.StringVarP(&f.remove, "delete", "D", "", "delete the copy `NAME` (needs --force)")
	p.StringVarP(&f.reset, "reset", "r", "", "copy the configuration of the cluster over the copy `NAME`")
	p.StringVarP(&f.change, "switch", "s", "", "use the copy `NAME`")
	p.BoolVarP(&f.force, "force", "f", false, "do it although something is lost")
	p.BoolVarP(&f.batch, "batch", "b", false, "start no shell")
	p.BoolVarP(&f.all, "all", "a", false, "with --commit: the status, too (a running cluster keeps its own)")
	p.StringVarP(&f.valid, "validate-with", "v", newest, "with --create-empty: the `SCHEMA`")
	return c
}

func (f *shadowFlags) run(ctx context.Context) error {
	switch {
	case f.create != "":
		return f.make(ctx, f.create, false)
	case f.empty != "":
		return f.make(ctx, f.empty, true)
	case f.reset != "":
		return f.renew(ctx)
	case f.change != "":
		if err := exists(f.change); err != nil {
			return err
		}
		return f.use(f.change, "To switch to the named shadow instance, paste the following into your shell:")
	case f.commit != "", f.remove != "":
		if !f.force {
			return compat.Usage("The supplied command is considered dangerous.  To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.")
		}
		if f.commit != "" {
			if err := f.upload(ctx); err != nil {
				return err
			}
		} else if err := removeShadow(source.ShadowFile(f.remove)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return exitcode.Errorf(exitcode.IOErr, "Could not remove shadow instance '%s': %w", f.remove, err)
		}
		f.t.Printf("Please remember to unset the CIB_shadow variable by pasting the following into your shell:\n  unset CIB_shadow\n")
		return nil
	case f.which, f.display, f.edit, f.diff, f.file:
		return f.query(ctx)
	}
	return compat.Usage("a command is needed: one of -w -p -E -d -F -c -e -C -D -r -s; see crm_shadow --help")
}

// exists tells of a copy that is missing.
func exists(name string) error {
	_, err := os.Stat(source.ShadowFile(name))
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrNotExist):
		return exitcode.Errorf(exitcode.NoSuchObject, "Could not access shadow instance '%s': No such file or directory", name)
	}
	return exitcode.Errorf(exitcode.IOErr, "Could not access shadow instance '%s': %w", name, err)
}

// active is the configuration that copies are made of: not a copy.
func active(ctx context.Context, env *cli.Env) (*cib.Element, error) {
	defer unset("CIB_shadow")()
	doc, err := source.Load(ctx, env, source.Source{})
	if err != nil {
		return nil, source.Reworded(err, exitcode.NoSuchObject, "Could not connect to CIB: No such device or address")
	}
	return doc.Root, nil
}

// unset takes a variable away and returns what puts it back.
func unset(name string) func() {
	old, had := os.LookupEnv(name)
	os.Unsetenv(name)
	return func() {
		if had {
			os.Setenv(name, old)
		}
	}
}

// make writes a new copy.
func (f *shadowFlags) make(ctx context.Context, name string, empty bool) error {
	file := source.ShadowFile(name)
	if filepath.Base(file) != "shadow."+name {
		return compat.Usage("%q is no name for a copy: it must not hold a slash", name)
	}
	if err := f.vacant(name); err != nil {
		return err
	}
	root := cib.Empty(f.valid).WithAttr("epoch", "0")
	if empty {
		f.t.Printf("Created new %s configuration\n", f.valid)
	} else {
		var err error
		if root, err = active(ctx, f.env); err != nil {
			return err
		}
	}
	if err := f.save(name, root); err != nil {
		return err
	}
	return f.use(name, "A new shadow instance was created.  To begin using it paste the following into your shell:")
}

// vacant refuses to replace a copy without --force.
func (f *shadowFlags) vacant(name string) error {
	if _, err := os.Stat(source.ShadowFile(name)); err == nil && !f.force {
		return exitcode.Errorf(exitcode.CantCreate, "A shadow instance '%s' already exists.\n  To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.", name)
	}
	return nil
}

func (f *shadowFlags) save(name string, root *cib.Element) error {
	file := source.ShadowFile(name)
	failed := func(err error) error {
		return exitcode.Errorf(exitcode.CantCreate, "Could not create the shadow instance '%s': %w", name, err)
	}
	// On a machine without Pacemaker's packages nobody has made the directory.
	if err := os.MkdirAll(filepath.Dir(file), 0o750); err != nil {
		return failed(err)
	}
	unlock, err := atomicfile.Lock(file)
	if err != nil {
		return failed(err)
	}
	defer unlock()
	if err := f.vacant(name); err != nil { // another command may have made it meanwhile
		return err
	}
	if err := cib.SaveFile(file, root); err != nil {
		return failed(err)
	}
	return nil
}

// removeShadow waits for a change in progress, which would write the copy again.
func removeShadow(file string) error {
	if _, err := os.Lstat(file); err != nil {
		return err
	}
	unlock, err := atomicfile.Lock(file)
	if err != nil {
		return err
	}
	defer unlock()
	return os.Remove(file)
}

func (f *shadowFlags) renew(ctx context.Context) error {
	if inUse := os.Getenv("CIB_shadow"); inUse != "" && inUse != f.reset && !f.force {
		return compat.Usage("The supplied shadow instance (%s) is not the same as the active one (%s).\n  To prevent accidental destruction of the cluster, the --force flag is required in order to proceed.", f.reset, inUse)
	}
	if err := exists(f.reset); err != nil {
		return err
	}
	f.force = true
	return f.make(ctx, f.reset, false)
}

// use starts a shell that uses a copy, or says how to use it.
func (f *shadowFlags) use(name, text string) error {
	f.t.Printf("Setting up shadow instance\n")
	shell := os.Getenv("SHELL")
	if f.batch || shell == "" {
		f.t.Printf("%s\n  CIB_shadow=%s ; export CIB_shadow\n", text, name)
		return nil
	}
	f.t.Printf("Type Ctrl-D to exit the crm_shadow shell\n")
	f.t.Flush()
	cmd := exec.Command(shell)
	cmd.Env = append(os.Environ(), "CIB_shadow="+name, "PS1=shadow["+name+"] # ")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return exitcode.Errorf(exitcode.Error, "the shell %s ended: %w", shell, err)
	}
	return nil
}

// upload makes a copy the configuration.
func (f *shadowFlags) upload(ctx context.Context) error {
	if err := exists(f.commit); err != nil {
		return err
	}
	root, _, err := cib.ReadFile(source.ShadowFile(f.commit))
	if err != nil {
		return exitcode.Errorf(exitcode.DataErr, "Could not parse the shadow instance '%s': %w", f.commit, err)
	}
	defer unset("CIB_shadow")()
	op := cib.Op{Verb: cib.VerbReplace, XML: root, KeepStatus: source.Local() == "", Why: "crm_shadow --commit " + f.commit}
	if conf := root.First("configuration"); !f.all && conf != nil {
		op.XML, op.Scope = conf, "configuration"
	}
	if err := source.Edit(ctx, f.env, op); err != nil {
		return exitcode.Errorf(source.ExitCode(err), "Could not commit shadow instance '%s' to the CIB: %w", f.commit, err)
	}
	return nil
}

// query tells of the copy in use.
func (f *shadowFlags) query(ctx context.Context) error {
	name := os.Getenv("CIB_shadow")
	if name == "" {
		return exitcode.Errorf(exitcode.NoSuchObject, "No active shadow configuration defined")
	}
	file := source.ShadowFile(name)
	switch {
	case f.which:
		f.t.Printf("%s\n", name)
		f.t.Add(cib.New("shadow", "instance", name))
		return nil
	case f.file:
		f.t.Printf("%s\n", file)
		f.t.Add(cib.New("shadow", "file", file))
		return nil
	}
	if err := exists(name); err != nil {
		return err
	}
	if f.edit {
		return f.edited(file)
	}
	root, _, err := cib.ReadFile(file)
	if err != nil {
		return exitcode.Errorf(exitcode.DataErr, "Could not parse the shadow instance '%s': %w", name, err)
	}
	if f.display {
		fmt.Fprintf(f.t.Text(), "%s", cib.Print(root))
		f.t.Add(root)
		return nil
	}
	live, err := active(ctx, f.env)
	if err != nil {
		return err
	}
	patch, err := cib.MakePatch(live, root, true)
	if err != nil {
		return exitcode.Errorf(cib.ExitCode(err), "%w", err)
	}
	if patch == nil {
		return nil
	}
	printPatch(f.t.Text(), live, root, patch)
	f.t.Add(patch)
	return &exitcode.Exit{Code: exitcode.Error}
}

func (f *shadowFlags) edited(file string) error {
	editor := os.Getenv("EDITOR")
	if editor == "" {
		return exitcode.Errorf(exitcode.NotConfigured, "No value for EDITOR defined")
	}
	cmd := exec.Command("/bin/sh", "-c", editor+` "$1"`, "sh", file)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return exitcode.Errorf(exitcode.Error, "%s ended: %w", editor, err)
	}
	return nil
}
