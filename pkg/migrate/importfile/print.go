// Package importfile prints the result of an import as a cluster file. Unlike that of an export,
// the file is for a cluster that has none of its secrets yet.
package importfile

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// Print writes the file to standard output, and what the user has to add to standard error.
// live is the document of the running cluster that root extends, or nil.
func Print(ctx context.Context, env *cli.Env, root, live *cib.Element, members clusterfile.Membership) error {
	catalog := new(agentmeta.Catalog)
	out, err := clusterfile.Export(ctx, root, catalog, members)
	if err != nil {
		return &exitcode.Exit{Code: exitcode.Config, Err: err}
	}
	for _, note := range out.State {
		Note(env, "set at run time, and not in the file: %s", note)
	}
	text := string(out.Text)
	if len(out.Hidden) > 0 {
		var notes []string
		text, notes = referToFiles(ctx, text, live, catalog)
		for _, note := range notes {
			Note(env, "%s", note)
		}
	}
	if _, err := fmt.Fprint(env.Stdout, text); err != nil {
		return exitcode.Errorf(exitcode.IOErr, "cannot print: %w", err)
	}
	return nil
}

// Note tells the user something about the file.
func Note(env *cli.Env, format string, a ...any) {
	fmt.Fprintln(env.Stderr, "note:", plain.Line(fmt.Sprintf(format, a...)))
}
