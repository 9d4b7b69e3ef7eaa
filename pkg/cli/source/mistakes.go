package source

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/limits"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// sendable leaves out a status that the cluster would ignore, and refuses a change that
// is too large for it.
func sendable(op cib.Op) (cib.Op, error) {
	if op.XML == nil {
		return op, nil
	}
	if op.XML.Name == "cib" && op.Verb == cib.VerbReplace && op.KeepStatus && op.Scope+op.XPath == "" {
		op.XML = cib.WithoutStatus(op.XML)
	}
	if err := limits.AdmitSize(op.XML); err != nil {
		return op, exitcode.Errorf(exitcode.DataErr, "%w; nothing was changed", err)
	}
	return op, nil
}

// Mistakes returns what a cluster would say about the configuration in a file. Only an
// exceeded limit is an error: an agent may well be installed only on the nodes that use it.
func Mistakes(ctx context.Context, root *cib.Element, file string) (ds []diag.Diagnostic) {
	for _, x := range limits.Exceeded(root) {
		ds = append(ds, diag.New(file, x.Line, diag.Error, "", x.Error()))
	}
	if ds != nil {
		return ds
	}
	for _, f := range configcheck.Check(ctx, root, new(agentmeta.Catalog)) {
		if f.Severity != diag.Info {
			f.Severity = diag.Warning
			ds = append(ds, f.In(file))
		}
	}
	return ds
}

// tellMistakes shows a person the mistakes that an edit of a file has brought. Programs
// edit files in many small steps, and get the findings when they send the result.
func tellMistakes(env *cli.Env, before, after *cib.Element) {
	if !env.Terminal() {
		return
	}
	for _, f := range configcheck.Change(context.Background(), before, after, new(agentmeta.Catalog)) {
		fmt.Fprintln(env.Stderr, f)
	}
}
