package heartbeat

import (
	"context"
	"slices"
	"strconv"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/auth/mask"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/migrate/importfile"
)

// printFile prints the converted document and the text of ha.cf as a cluster file.
func printFile(ctx context.Context, env *cli.Env, root *cib.Element, hacf string) error {
	members := importfile.Membership(env, hacf)
	if len(members.Nodes) == 0 {
		importfile.Note(env, `add "nodes:" with the names and addresses of the machines`)
	}
	return importfile.Print(ctx, env, withoutUnnamedSecrets(root, false), nil, members)
}

// withoutUnnamedSecrets hides the numbered parameters of fence devices: any of them may be the password.
func withoutUnnamedSecrets(e *cib.Element, inDevice bool) *cib.Element {
	if _, err := strconv.Atoi(e.Get("name")); err == nil && inDevice {
		return e.WithAttr("value", mask.Hidden)
	}
	children := slices.Clone(e.Children)
	for i, child := range children {
		children[i] = withoutUnnamedSecrets(child, inDevice || e.Get("class") == "stonith")
	}
	return e.WithChildren(children...)
}
