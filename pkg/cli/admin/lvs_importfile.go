package admin

import (
	"context"
	"fmt"
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/alert"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/migrate/importfile"
)

// printFile prints want, which is doc with the import added, as a cluster file.
func printFile(ctx context.Context, env *cli.Env, doc *source.Document, want *cib.Element, mail *alert.Target) error {
	if doc.Partial {
		return fmt.Errorf("%w: this account may read only a part of the configuration, and the cluster file is all of it", cib.ErrDenied)
	}
	if mail != nil {
		want = withAlert(want, *mail)
	}
	var live *cib.Element
	if doc.Live {
		live = doc.Root
		importfile.Note(env, "the file also has what the cluster runs now, because quorate apply removes what a file lacks")
	} else if len(want.Path("configuration", "nodes").All("node")) == 0 {
		importfile.Note(env, `add "nodes:" with the names and addresses of the machines, and "fence: disable" or fence devices; nothing starts until fencing is decided`)
	}
	return importfile.Print(ctx, env, want, live, clusterfile.Membership{})
}

// withAlert adds an alert, in place of that of an earlier import.
func withAlert(root *cib.Element, t alert.Target) *cib.Element {
	conf := root.First("configuration")
	old := conf.First("alerts")
	if old == nil {
		return root.WithReplaced(conf, conf.WithChild(cib.New("alerts").WithChild(t.Element())))
	}
	others := slices.DeleteFunc(slices.Clone(old.Children), func(e *cib.Element) bool {
		earlier, ours := alert.TargetOf(e)
		return ours && earlier.Name == t.Name
	})
	return root.WithReplaced(conf, conf.WithReplaced(old, old.WithChildren(append(others, t.Element())...)))
}
