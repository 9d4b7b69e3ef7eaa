package crm

import (
	"cmp"
	"context"
	"fmt"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/compat"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// names are those that a change is about: one, or with a pattern all that match.
func (c *call) names(ctx context.Context, doc *source.Document, p place) (out []string) {
	if c.name != "" {
		return []string{c.name}
	}
	for _, v := range c.values(ctx, doc, p) {
		out = append(out, v.Name)
	}
	return out
}

// update gives what is meant its value.
func (c *call) update(ctx context.Context, doc *source.Document, p place) error {
	if c.name == "" && c.pattern == nil && (c.id == "" || len(p.find(doc.Root, c.pick)) == 0) {
		return compat.Usage("no name given: use -n NAME")
	}
	for _, name := range c.names(ctx, doc, p) {
		if err := c.updateOne(ctx, doc, p, name); err != nil {
			return err
		}
	}
	return nil
}

func (c *call) updateOne(ctx context.Context, doc *source.Document, p place, name string) error {
	if managed(doc, p) {
		return updateManaged(ctx, c.t.Env, p.node, &client.AttrUpdate{Name: managedName(name, c.utilization), Value: &c.value, Set: c.set})
	}
	if p.scope == "status" && stateOf(doc.Root, p) == nil {
		return c.notSet(p, name, fmt.Errorf("%w: there is no state of node %s", cib.ErrNoSuchObject, p.node))
	}
	which := pick{name: name, id: c.id, set: c.set}
	found := p.find(doc.Root, which)
	if bothNames(found) {
		if err := source.Edit(ctx, c.t.Env, p.update(found[1:], which, c.value)); err != nil {
			return c.notSet(p, name, err)
		}
	} else if len(found) > 1 {
		return c.ambiguous(name, found)
	}
	op := p.update(found, which, c.value)
	if n := op.XML.Path("configuration", "nodes", "node"); n != nil && p.parent(doc.Root) == nil {
		n.Attrs = cib.New("node", "type", "remote", "id", n.ID(), "uname", p.node).Attrs // it gets its entry now
	}
	if err := c.store(ctx, name, op); err != nil {
		return c.notSet(p, name, err)
	}
	return nil
}

// bothNames reports whether what was found for one name is a cluster option under
// its old and its new name.
func bothNames(found []value) bool {
	return len(found) == 2 && found[0].nvpair.Get("name") != found[1].nvpair.Get("name")
}

// editWords are the tool's for the exit codes of a change that failed: what it says
// itself, and what the closing line has.
var editWords = map[int][2]string{
	exitcode.Config:       {"Update does not conform to the configured schema", "Unknown error 1016"},
	exitcode.NoSuchObject: {"No such device or address", "No such device or address"},
	exitcode.Protocol:     {"Protocol not supported", "Protocol not supported"},
}

// notSet is the error of a value that could not be set.
func (c *call) notSet(p place, name string, err error) error {
	code := source.ExitCode(err)
	what := fmt.Sprintf("Error setting %s=%s (section=%s, set=%s)", name, c.value, p.scope, cmp.Or(c.set, p.setID))
	w, ok := editWords[code]
	if !ok {
		return c.t.Refuse(code, "%s: %v", what, err)
	}
	c.t.Say("%s: %s", what, w[0])
	return cli.Explain(code, "Error performing operation: "+w[1], err)
}

// remove deletes what is meant; nothing to delete is no error.
func (c *call) remove(ctx context.Context, doc *source.Document, p place) error {
	if c.name == "" && c.pattern == nil {
		return compat.Usage("Error: must specify attribute name or pattern to delete")
	}
	if managed(doc, p) {
		for _, name := range c.names(ctx, doc, p) {
			if err := updateManaged(ctx, c.t.Env, p.node, &client.AttrUpdate{Name: managedName(name, c.utilization), Set: c.set}); err != nil {
				return err
			}
		}
		return nil
	}
	found := p.find(doc.Root, c.pick)
	if len(found) > 1 && c.pattern == nil && !bothNames(found) {
		return c.ambiguous(c.name, found)
	}
	what, set := "attribute", ""
	if p.scope == "crm_config" {
		what = "option"
	}
	if c.set != "" {
		set = " set=" + c.set
	}
	for _, v := range found {
		if err := source.Edit(ctx, c.t.Env, p.remove(v)); err != nil {
			return &exitcode.Exit{Code: source.ExitCode(err), Err: err}
		}
		c.t.Infof("Deleted %s %s: id=%s%s name=%s\n", p.scope, what, v.nvpair.ID(), set, v.nvpair.Get("name"))
	}
	return nil
}

// ambiguous prints what there is to choose from where more than one value matches,
// and returns the error.
func (c *call) ambiguous(name string, found []value) error {
	c.t.Infof("Multiple attributes match name=%s\n", name)
	for _, v := range found {
		c.t.Infof("  Value: %s \t(id=%s)\n", v.nvpair.Get("value"), v.nvpair.ID())
	}
	return exitcode.Errorf(exitcode.Multiple, "Please choose from one of the matches below and supply the 'id' with --attr-id")
}
