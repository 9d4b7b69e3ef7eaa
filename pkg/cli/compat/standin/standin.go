// Package standin holds the programs that clients of the cluster look for
// beside the commands: pacemaker-based, pacemaker-controld, pacemaker-fenced and
// pacemaker-schedulerd, as far as clients call them. They tell the version and the
// cluster options; the daemon itself is "quorate run".
package standin

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/config/options"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// Compatible is the version of Pacemaker whose interfaces clients find here.
const Compatible = "2.1.5"

// titles say what the options of each program are about.
var titles = map[string]string{
	"based":      "Options of the configuration",
	"controld":   "Options of the cluster's control",
	"fenced":     "Parameters that all fencing devices have",
	"schedulerd": "Options of the policy engine",
}

// New returns the constructor of the stand-in "pacemaker-" and a name.
func New(name string) func(env *cli.Env) *cobra.Command {
	return func(env *cli.Env) *cobra.Command {
		full := "pacemaker-" + name
		c := &cobra.Command{
			Use:   full + " metadata | version",
			Short: "the options of the cluster that clients ask " + full + " for, and the version",
			Args:  cobra.MaximumNArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				ver, _ := cmd.Flags().GetBool("version")
				switch {
				case ver || len(args) == 1 && args[0] == "version":
					fmt.Fprintf(env.Stdout, "CRM Version: %s (quorate %s)\n", Compatible, version.Version)
					return nil
				case len(args) == 1 && args[0] == "metadata":
					fmt.Fprintln(env.Stdout, `<?xml version="1.0"?>`)
					_, err := env.Stdout.Write(cib.Print(MetaData(name)))
					return err
				}
				return exitcode.Errorf(exitcode.Usage, "%s: metadata or version is expected; the daemon of the cluster is \"quorate run\"", full)
			},
		}
		c.Flags().BoolP("version", "$", false, "print the version")
		return c
	}
}

// MetaData returns what a program says of its options, as a resource agent does.
func MetaData(name string) *cib.Element {
	var params []*cib.Element
	for _, o := range options.Of(name) {
		params = append(params, parameter(o, name == "fenced"))
	}
	return agent("pacemaker-"+name, titles[name], params)
}

func english(tag, text string) *cib.Element { return compat.Texts(tag, text).WithAttr("lang", "en") }

// parameter describes an option in the form of OCF. emptyDefault writes a default even if there is none.
func parameter(o options.Option, emptyDefault bool) *cib.Element {
	content := cib.New("content", "type", o.Type)
	if o.Default != "" || emptyDefault {
		content = content.WithAttr("default", o.Default)
	}
	long := o.Meaning
	if o.Allowed != nil {
		long += "  Allowed values: " + strings.Join(o.Allowed, ", ")
	}
	for _, v := range o.Allowed {
		content = content.WithChild(cib.New("option", "value", v))
	}
	return cib.New("parameter", "name", o.Name).WithChildren(english("longdesc", long), english("shortdesc", o.Meaning), content)
}

func agent(name, title string, params []*cib.Element) *cib.Element {
	return cib.New("resource-agent", "name", name, "version", Compatible).WithChildren(
		compat.Texts("version", "1.1"), english("longdesc", title), english("shortdesc", title), cib.New("parameters").WithChildren(params...))
}

// NewPacemakerd returns the stand-in of pacemakerd, which agents ask for the version.
func NewPacemakerd(env *cli.Env) *cobra.Command {
	var ver, features bool
	var out *compat.Tool
	c := &cobra.Command{
		Use:   "pacemakerd --version | --features",
		Short: "the version of Pacemaker whose interfaces agents find here",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			switch {
			case features:
				list := cib.New("features")
				for name := range strings.FieldsSeq(version.Features) {
					list = list.WithChild(compat.Texts("feature", name))
				}
				out.Schemaless = false
				out.Add(cib.New("pacemakerd", "version", Compatible, "build", "quorate-"+version.Version, "feature_set", version.FeatureSet).WithChild(list))
				fmt.Fprintf(env.Stdout, "Pacemaker %s (Build: quorate-%s)\n Supporting v%s: %s\n", Compatible, version.Version, version.FeatureSet, version.Features)
			case ver:
				fmt.Fprintf(env.Stdout, "Pacemaker %s\nImplemented by %s\n", Compatible, cli.Version())
			default:
				return exitcode.Errorf(exitcode.Usage, "pacemakerd: --version or --features is expected; the daemon of the cluster is \"quorate run\"")
			}
			return nil
		},
	}
	out = compat.Forms(c, env)
	c.Flags().BoolVarP(&ver, "version", "$", false, "print the version")
	c.Flags().BoolVarP(&features, "features", "F", false, "print the version and the features")
	return c
}
