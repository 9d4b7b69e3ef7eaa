package admin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// printImportDifference shows what a new version of a file changes of its earlier import.
func printImportDifference(ctx context.Context, ch *changer, live, want *cib.Element) {
	if want == live {
		fmt.Fprintln(ch.Env.Stdout, "The file was imported before, and the cluster is as it describes it.")
		return
	}
	fmt.Fprintln(ch.Env.Stdout, "The file was imported before. This is the difference:")
	clusterfile.WriteDiff(ctx, ch.Env.Stdout, live, want, &ch.Catalog)
}

// confirmImport asks before a new import removes what the file no longer has.
func confirmImport(env *cli.Env, file string, live, want *cib.Element) error {
	names := removed(&edit.Change{Live: live, Want: want})
	names = slices.DeleteFunc(names, func(name string) bool {
		e, _ := edit.Find(live, strings.TrimPrefix(name, "resource ")) // nil for a virtual service
		return e.Get("type") == "Track"
	})
	switch {
	case len(names) == 0:
		return nil
	case !cli.CanPrompt(env):
		return exitcode.Errorf(exitcode.Config, "%s lacks %s, of an earlier import. Nothing was changed. Add that to the file, or remove it with --yes.", file, strings.Join(names, ", "))
	}
	return cli.Confirm(env, "Remove "+strings.Join(names, ", ")+"?")
}

// startTrackers starts the checks that only want has: a running group would have to leave a node that has no result yet.
// undo removes those again that nothing has come to need.
func startTrackers(ctx context.Context, ch *changer, live, want *cib.Element) (undo func(), err error) {
	clones := slices.DeleteFunc(want.Path("configuration", "resources").All("clone"), func(e *cib.Element) bool {
		_, unknown := edit.Find(live, e.ID())
		return unknown == nil || e.First("primitive").Get("type") != "Track" || edit.Value(e.First("primitive"), "instance_attributes", "check") == "steady"
	})
	if len(clones) == 0 {
		return func() {}, nil
	}
	first := ch.Copy()
	step := func(ctx context.Context, title string, f func(e *lvs.Editor, clone *cib.Element)) error {
		_, err := first.Run(ctx, func(root *cib.Element) (*edit.Change, error) {
			e := lvs.NewEditor(root)
			for _, clone := range clones {
				f(e, clone)
			}
			return &edit.Change{Title: title, Live: root, Want: e.Root()}, nil
		})
		return err
	}
	undo = func() {
		first.NoWait = true
		err := step(context.WithoutCancel(ctx), "Remove the new checks again", func(e *lvs.Editor, clone *cib.Element) {
			if old, err := edit.Find(e.Root(), clone.ID()); err == nil && e.Constraints.Walk(func(x *cib.Element) bool { return x.Get("attribute") != clone.First("primitive").ID() }) {
				e.Resources = e.Resources.WithReplaced(old, nil)
			}
		})
		if err != nil {
			fmt.Fprintln(ch.Env.Stderr, "warning: the new checks stay, although nothing needs them:", err)
		}
	}
	first.NoWait = false
	return undo, step(ctx, "Start the new checks", func(e *lvs.Editor, clone *cib.Element) { e.Resources = e.Resources.WithChild(clone) })
}
