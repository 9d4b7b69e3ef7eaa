package crm

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// updater is one call of attrd_updater.
type updater struct {
	t *compat.Tool
	// command is the one given last, as its short option.
	command                       byte
	name, value, delay, set, node string
	all, private, utilization     bool
}

// NewAttrdUpdater returns the command attrd_updater.
func NewAttrdUpdater(env *cli.Env) *cobra.Command {
	u := &updater{command: 'Q'}
	cmd, t := compat.Command(env, "attrd_updater", "attrd_updater -n NAME {-U VALUE [-d SECONDS] | -D | -Q [-A]}", "query and change transient attributes of nodes",
		`attrd_updater hands a transient attribute to the attribute manager of a node (-N,
this one by default). With -d the value is written when it has been quiet for
that long, and then those of all nodes together.`,
		func(ctx context.Context, _ *compat.Tool, args []string) error {
			if len(args) > 0 {
				return compat.Extra(args)
			}
			return u.run(ctx)
		})
	u.t = t
	f := cmd.Flags()
	command := func(letter byte) func(string) error {
		return func(v string) error { u.command, u.value = letter, v; return nil }
	}
	f.StringVarP(&u.name, "name", "n", "", "`NAME` of the attribute")
	f.FuncP("update", "U", "give it this `VALUE`", command('U'))
	cli.Alias(f, "update", "value", "v")
	f.FuncP("update-both", "B", "give it this `VALUE` and the dampening of -d", command('U'))
	f.BoolFuncP("update-delay", "Y", "change the dampening only, to that of -d", command('Y'))
	f.BoolFuncP("query", "Q", "print the value", command('Q'))
	f.BoolFuncP("delete", "D", "delete it", command('D'))
	f.BoolFuncP("refresh", "R", "write all attributes again", command('R'))
	f.StringVarP(&u.delay, "delay", "d", "", "dampening: a `TIME` as 5, 5s or 500ms")
	f.StringVarP(&u.set, "set", "s", "", "`ID` of the set")
	f.StringVarP(&u.node, "node", "N", "", "`NAME` of the node")
	f.BoolVarP(&u.all, "all", "A", false, "with -Q: of all nodes")
	f.BoolVarP(&u.private, "private", "p", false, "never write a new attribute to the CIB")
	f.BoolVarP(&u.utilization, "utilization", "z", false, "a capacity of the node instead of an attribute")
	f.StringP("lifetime", "l", "", "accepted and ignored: they vanish when the node leaves")
	cli.Alias(f, "lifetime", "section", "S")
	f.BoolP("quiet", "q", false, "accepted and ignored")
	return cmd
}

func (u *updater) run(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch {
	case u.name == "" && u.command != 'R':
		return compat.Usage("Command requires --name argument")
	case u.command == 'Y' && u.delay == "":
		return compat.Usage("-Y needs -d")
	case u.command == 'Q':
		return u.print(ctx)
	}
	req := &client.AttrUpdate{Name: managedName(u.name, u.utilization), Keep: u.command == 'Y', Private: u.private, Set: u.set, Refresh: u.command == 'R'}
	if u.command == 'U' {
		req.Value = &u.value
	}
	if u.delay != "" {
		d, err := cib.ParseInterval(u.delay)
		if err != nil {
			return compat.Usage("-d %q is no time: 5, 5s, 500ms or 1min are", u.delay)
		}
		req.DampenMS = new(d.Milliseconds())
	}
	node, err := nodeName(ctx, u.t.Env, u.node)
	if err != nil {
		return err
	}
	return updateManaged(ctx, u.t.Env, node, req)
}

// print asks the attribute manager of one node, or those of all: an agent that names
// none means its own. What only other nodes have is empty on a node, and no error:
// agents ask so for what their peers have not set yet.
func (u *updater) print(ctx context.Context) error {
	st, err := client.StatusAt(ctx, u.t.Env.RunDir)
	if err != nil {
		return err
	}
	nodes := []string{st.Node}
	for _, m := range st.View.Members {
		nodes = append(nodes, m.Name)
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	one := ""
	if !u.all && u.node+os.Getenv("OCF_RESKEY_CRM_meta_on_node") != "" {
		if one, err = nodeName(ctx, u.t.Env, u.node); err != nil {
			return err
		}
		if i := slices.Index(nodes, strings.ToLower(one)); i > 0 {
			nodes[0], nodes[i] = nodes[i], nodes[0]
		}
	}
	found := false
	for _, n := range nodes {
		attrs, err := attrsOf(ctx, u.t.Env, n, u.utilization)
		if err != nil && (one == "" || strings.EqualFold(n, one)) {
			return err
		}
		switch i := slices.IndexFunc(attrs, func(a client.AttrValue) bool { return a.Name == u.name }); {
		case i < 0:
			continue
		case one == "" || strings.EqualFold(n, one):
			u.show(n, attrs[i].Value)
		default:
			u.show(one, "")
		}
		if found = true; one != "" {
			break
		}
	}
	if !found {
		return exitcode.Errorf(exitcode.Config, "Could not query value of %s: attribute does not exist", u.name)
	}
	return nil
}

func (u *updater) show(node, value string) {
	u.t.Add(cib.New("attribute", "name", u.name, "value", value, "host", node))
	u.t.Printf("name=\"%s\" host=\"%s\" value=\"%s\"\n", u.name, node, value)
}
