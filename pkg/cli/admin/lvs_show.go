package admin

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/lvs"
	lvsop "github.com/quorate/quorate/pkg/lvs/operate"
	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/shell"
)

func newLVSShow(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:   "show [NAME]",
		Short: "print the definitions as commands, and for one service what its real servers need",
		Args:  cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			doc, err := source.Load(cmd.Context(), env, source.Source{})
			if err != nil {
				return err
			}
			setup, invalid := lvs.Read(doc.Root)
			if len(args) == 0 {
				for _, s := range setup.Services {
					fmt.Fprintln(env.Stdout, commandOf(s, quorumFlag(doc.Root, s)...))
				}
				return invalid
			}
			s, err := lvsop.Find(&setup, args[0])
			if err != nil {
				return err
			}
			fmt.Fprintln(env.Stdout, commandOf(*s, quorumFlag(doc.Root, *s)...))
			reports := lvs.ReadReports(doc.Root)
			printDeviations(env.Stdout, *s, reports)
			lvsop.Advise(env.Stdout, setup, s.Name, reports)
			return invalid
		},
	}
}

// quorumFlag returns the flag that is stored with a service's addresses, not with its definition.
func quorumFlag(root *cib.Element, s lvs.Service) []string {
	if lvs.NewEditor(root).ServesWithoutQuorum(s) {
		return []string{"--without-quorum serve"}
	}
	return nil
}

// commandOf returns the command that creates a service, with passwords masked.
func commandOf(s lvs.Service, flags ...string) string {
	var m mask.Masker
	text := "quorate lvs add " + shell.Quote(s.Name) + " " + shell.Quote(s.Get("address"))
	for _, x := range lvs.Settings {
		if value := s.Get(x.Name); x.Name == "anycast" && s.Anycast().IsValid() {
			text += " --anycast"
		} else if value != x.Default && x.Name != "address" && x.Name != "anycast" {
			text += " --" + x.Name + " " + shell.Quote(m.Value(x.Name, value))
		}
	}
	for _, f := range flags {
		text += " " + f
	}
	for _, c := range s.Checks {
		text += " \\\n    --check " + shell.Quote(m.Text(c))
	}
	for _, r := range s.Reals {
		text += " \\\n    --real " + shell.Quote(m.Text(r))
	}
	return text
}

func printDeviations(w io.Writer, s lvs.Service, reports []lvs.Report) {
	for _, line := range lvsop.Deviations(s, reports) {
		fmt.Fprintln(w, "Note:", plain.Line(line))
	}
}
