package source

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"uuid"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// Edit makes a change of the document that [Load] returns when it is given no
// other source: of the file that [Local] names, otherwise of the running cluster,
// where it is on the disks of a quorum of nodes when Edit returns. Errors carry
// an exit code: a *exitcode.Exit or a sentinel of package cib.
func Edit(ctx context.Context, env *cli.Env, op cib.Op) error { return edit(ctx, env, op, false) }

// ForceEdit is Edit which, on a node without quorum, writes on that node alone;
// it says so on standard error.
func ForceEdit(ctx context.Context, env *cli.Env, op cib.Op) error { return edit(ctx, env, op, true) }

func edit(ctx context.Context, env *cli.Env, op cib.Op, force bool) error {
	if path := Local(); path != "" {
		return EditFile(env, path, op, cib.ApplyOp)
	}
	op, err := sendable(op)
	if err != nil {
		return err
	}
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return err
	}
	defer c.Close()
	resp, err := c.Do(ctx, &client.Request{Verb: client.VerbEdit, Edit: cib.EncodeOp(op), RequestID: uuid.New().String(), Force: force})
	if err == nil && resp.Text != "" {
		fmt.Fprintln(env.Stderr, resp.Text)
	}
	return err
}

// unknownFeatureSet is the first crm_feature_set after those of Pacemaker 3.0.
const unknownFeatureSet = "3.21"

// EditFile makes a change of a file by cib.ApplyOp or cib.ApplyToFile.
func EditFile(env *cli.Env, path string, op cib.Op, apply func(*cib.Element, cib.Op) (*cib.Element, error)) error {
	// Why a change is impossible says more than that its directory is read-only, so an
	// error of the lock is told last.
	unlock, lockErr := lock(path)
	defer unlock()
	doc, err := local(env, path)
	if err != nil {
		return err
	}
	root, err := apply(doc.Root, asTrialAccount(op))
	if err != nil {
		ListRefused(env, err)
		return err
	}
	if set := root.Get("crm_feature_set"); cib.CompareDotted(set, unknownFeatureSet) >= 0 {
		return exitcode.Errorf(exitcode.Protocol, "%s is not changed: its crm_feature_set %s is newer than that of Pacemaker 3.0, so this program may misunderstand it", path, set)
	}
	if lockErr != nil {
		return exitcode.Errorf(exitcode.IOErr, "%w", lockErr)
	}
	if len(doc.Report) > 0 && path != "-" {
		kept, err := cib.KeepOriginal(path)
		if err != nil {
			return exitcode.Errorf(exitcode.IOErr, "%s is in the dialect of Heartbeat 2 and is not changed, since the original cannot be kept: %w", path, err)
		}
		fmt.Fprintf(env.Stderr, "%s was in the dialect of Heartbeat 2 and is now in that of %s; the original is kept as %s\n", path, root.Get("validate-with"), kept)
	}
	if err := cib.SaveFile(path, root); err != nil {
		return exitcode.Errorf(exitcode.IOErr, "%w", err)
	}
	tellMistakes(env, doc.Root, root)
	return nil
}

// ListRefused prints what the schema refuses as Pacemaker's tools do: the document
// with numbered lines. A reader who is told what is wrong needs none.
func ListRefused(env *cli.Env, err error) {
	var refused *cib.RefusedError
	if env.Explains() || !errors.As(err, &refused) {
		return
	}
	n := 0
	for line := range strings.SplitSeq(string(cib.Print(refused.Result)), "\n") {
		n++
		fmt.Fprintf(env.Stderr, "%4d %s\n", n, line)
	}
}

// ExitCode returns that of an error of [Edit].
func ExitCode(err error) int {
	if x := (*exitcode.Exit)(nil); errors.As(err, &x) {
		return x.Code
	}
	return cib.ExitCode(err)
}
