package crm

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/compat/standin"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// timeout bounds one command.
const timeout = 30 * time.Second

// verb is what is done to a value; of several the last counts.
type verb uint8

const (
	query verb = iota
	update
	remove
)

// call is one call of crm_attribute, or of a command that is a short form of it.
type call struct {
	t    *compat.Tool
	verb verb
	pick
	// section is what -t or -l said last.
	section, node, value string
	fallback             *string
	utilization          bool
}

// newCall makes a command with the options that crm_attribute shares with its short forms.
func newCall(env *cli.Env, use, short, long string, run func(*call, context.Context) error) (*cobra.Command, *call) {
	c := new(call)
	name, _, _ := strings.Cut(use, " ")
	cmd, t := compat.Command(env, name, use, short, long, func(ctx context.Context, _ *compat.Tool, args []string) error {
		if len(args) > 0 { // most likely a value with a blank and without quotes
			return compat.Extra(args)
		}
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		return run(c, ctx)
	})
	c.t = t
	f := cmd.Flags()
	f.BoolFuncP("query", "G", "print the value", func(string) error { c.verb = query; return nil })
	f.FuncP("update", "v", "give it this `VALUE`", func(v string) error { c.verb, c.value = update, v; return nil })
	f.BoolFuncP("delete", "D", "delete it", func(string) error { c.verb = remove; return nil })
	f.StringVarP(&c.node, "node", "N", "", "`NAME` of the node")
	f.StringVarP(&c.section, "lifetime", "l", "", "`LIFETIME`: forever, or reboot for until the node leaves")
	f.StringVarP(&c.id, "id", "i", "", "`ID` of the nvpair, where several have the name")
	f.BoolVarP(&t.Quiet, "quiet", "q", false, "print the value only")
	for _, x := range [][3]string{{"query", "get-value"}, {"update", "attr-value"}, {"delete", "delete-attr"}, {"id", "attr-id"},
		{"node", "uname", "U"}, {"node", "node-uname"}, {"quiet", "old-quiet", "Q"}} {
		cli.Alias(f, x[0], x[1], x[2])
	}
	return cmd, c
}

// NewCrmAttribute returns the command crm_attribute.
func NewCrmAttribute(env *cli.Env) *cobra.Command {
	var promotion, list *string
	var all bool
	cmd, c := newCall(env, "crm_attribute [-N NODE] [-t SECTION] -n NAME {-G | -v VALUE | -D}", "query and change options of the cluster and attributes of nodes",
		`crm_attribute queries (-G), sets (-v) or deletes (-D) an option of the cluster or,
with -N, an attribute of a node: a permanent one, or with -l reboot one that
vanishes when the node leaves. -p means the promotion score of a resource and is
what agents use. With CIB_file in the environment it works on that file.`,
		func(c *call, ctx context.Context) error {
			if list != nil {
				return standin.ListOptions(c.t, *list, all, "cluster")
			}
			if promotion != nil {
				return c.score(ctx, *promotion, "reboot")
			}
			return c.run(ctx)
		})
	f := cmd.Flags()
	f.StringVarP(&c.name, "name", "n", "", "`NAME` of the option or attribute")
	cli.Alias(f, "name", "attr-name", "")
	f.StringVarP(&c.set, "set-name", "s", "", "`ID` of the set")
	f.FuncP("pattern", "P", "all whose name matches this `REGEXP` (with -G, or -l reboot)", func(v string) (err error) {
		if v != "" {
			c.pattern, err = regexp.Compile(v)
		}
		return err
	})
	f.FuncP("promotion", "p", "the promotion score of a `RESOURCE`", func(v string) error { promotion = &v; return nil })
	cli.Optional(f, "promotion", ownInstance)
	f.FuncP("default", "d", "with -G: the `VALUE` to print if it is not set", func(v string) error { c.fallback = &v; return nil })
	f.StringVarP(&c.section, "type", "t", "", "`SECTION`: crm_config, rsc_defaults, op_defaults, tickets, nodes, status")
	f.BoolVarP(&c.utilization, "utilization", "z", false, "a utilization attribute of the node; transient with -l reboot")
	f.Func("list-options", "describe the options of this `TYPE`: cluster", func(v string) error { list = &v; return nil })
	f.BoolVar(&all, "all", false, "--list-options: advanced and deprecated ones too")
	return cmd
}

// run does what is asked.
func (c *call) run(ctx context.Context) error {
	doc, err := source.Load(ctx, c.t.Env, source.Source{NoHistory: true})
	if err != nil {
		return err
	}
	return c.runOn(ctx, doc)
}

func (c *call) runOn(ctx context.Context, doc *source.Document) error {
	p, err := c.place(ctx, doc)
	if err != nil {
		return err
	}
	if c.pattern != nil {
		c.name = ""
	}
	switch {
	case c.verb == query:
		return c.print(ctx, doc, p)
	case c.pattern != nil && p.scope != "status":
		return compat.Usage("Error: pattern can only be used with query, or with till-reboot update or delete")
	case c.verb == update:
		return c.update(ctx, doc, p)
	}
	return c.remove(ctx, doc, p)
}

// place finds out what the options mean.
func (c *call) place(ctx context.Context, doc *source.Document) (place, error) {
	section := c.section
	switch {
	case section == "reboot":
		section = "status"
	case section == "forever", section == "" && (c.node != "" || c.utilization):
		section = "nodes"
	case section == "":
		section = "crm_config"
	}
	p, options := optionPlaces[section]
	if options && !p.asksNode {
		return p, nil
	}
	if !options && section != "nodes" && section != "status" {
		return place{}, compat.Usage("%q is no lifetime (forever, reboot) and no section (crm_config, rsc_defaults, op_defaults, tickets, nodes, status)", section)
	}
	name, err := nodeName(ctx, c.t.Env, c.node)
	if err != nil {
		return place{}, err
	}
	id, uname := nodeID(doc.Root, name)
	switch {
	case id == "":
		return place{}, c.t.Refuse(exitcode.NoSuchObject, "crm_attribute: Could not map name=%s to a UUID", name)
	case options:
		return p, nil
	case section == "status":
		return statusPlace(doc.Root, id, uname, c.utilization), nil
	}
	return nodePlace(id, uname, c.utilization), nil
}

// values returns those that are meant. The attribute manager knows more than the
// document, which follows it a moment later.
func (c *call) values(ctx context.Context, doc *source.Document, p place) (out []client.AttrValue) {
	if managed(doc, p) && c.id == "" && c.set == "" {
		if all, err := attrsOf(ctx, c.t.Env, p.node, c.utilization); err == nil {
			return slices.DeleteFunc(all, func(a client.AttrValue) bool { return !c.means(a.Name) })
		}
	}
	found := p.find(doc.Root, c.pick)
	for _, v := range found {
		if c.name != "" && bothNames(found) && v.nvpair.Get("name") == cib.OptionName(c.name) {
			continue // the new name overrides it
		}
		out = append(out, client.AttrValue{Name: v.nvpair.Get("name"), Value: v.nvpair.Get("value")})
	}
	return out
}

// print answers a query.
func (c *call) print(ctx context.Context, doc *source.Document, p place) error {
	found := c.values(ctx, doc, p)
	switch {
	case len(found) > 0, c.pattern != nil && len(p.find(doc.Root, pick{set: c.set})) > 0:
	case c.fallback != nil:
		found = []client.AttrValue{{Name: c.name, Value: *c.fallback}}
	default:
		return c.t.Refuse(exitcode.NoSuchObject, "crm_attribute: Error performing operation: No such device or address")
	}
	for _, a := range found {
		c.show(p, a.Name, a.Value)
	}
	return nil
}

// show tells one value.
func (c *call) show(p place, name, value string) {
	e, id := cib.New("attribute", "name", name, "value", value, "scope", p.scope), ""
	if c.id != "" {
		e, id = e.WithAttr("id", c.id), "id="+c.id
	}
	if c.t.Format == compat.JSON && p.node != "" {
		e = e.WithAttr("node", p.node)
	}
	c.t.Add(e)
	c.t.Infof("scope=%s %s name=%s value=", p.scope, id, name)
	c.t.Printf("%s\n", value)
}
