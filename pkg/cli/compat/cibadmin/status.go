package cibadmin

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// splitPatch takes what a patch changes of the status of a running cluster out of it, and
// returns it as requests to the attribute managers: of the status the nodes write everything
// but transient attributes themselves. The patch is nil if nothing is left of it.
func splitPatch(ctx context.Context, env *cli.Env, op cib.Op) (patch *cib.Element, attrs []*client.Request, err error) {
	var rest, status []*cib.Element
	for _, c := range op.XML.Children {
		if path := c.Get("path"); path == "/cib/status" || strings.HasPrefix(path, "/cib/status/") {
			status = append(status, c)
		} else {
			rest = append(rest, c)
		}
	}
	version := op.XML.First("version")
	if len(status) == 0 && version == nil {
		return op.XML, nil, nil
	}
	before, err := load(ctx, env)
	if err != nil {
		return nil, nil, err
	}
	if version != nil {
		// Only the live document has the version and the digest that the patch means.
		if _, err := cib.ApplyPatch(before, op.XML); err != nil {
			return nil, nil, err
		}
		rest[slices.Index(rest, version)], op.XML = storedVersions(version), op.XML.WithoutAttr("digest")
	}
	after, err := cib.ApplyPatch(before, op.XML.WithChildren(status...))
	if err != nil {
		return nil, nil, err
	}
	if op.Restricted {
		if err := cib.ACLOf(before, cib.Account{Name: op.User, Groups: op.Groups}).MayChange(before, after); err != nil {
			return nil, nil, err
		}
	}
	if !cib.Equal(withoutAttributes(before), withoutAttributes(after)) {
		return nil, nil, exitcode.Errorf(exitcode.Usage, "the section status is written by the cluster itself, but for transient attributes; to make it look again at a resource use crm_resource --cleanup")
	}
	for _, n := range before.First("status").All("node_state") {
		was, is := attributes(n), map[string]string{}
		for _, a := range after.First("status").All("node_state") {
			if a.ID() == n.ID() {
				is = attributes(a)
			}
		}
		for _, name := range slices.Sorted(maps.Keys(was)) {
			if _, stays := is[name]; !stays {
				attrs = append(attrs, &client.Request{Verb: client.VerbAttr, Node: n.Get("uname"), Attr: &client.AttrUpdate{Name: name}})
			}
		}
		for _, name := range slices.Sorted(maps.Keys(is)) {
			if v, there := was[name]; !there || v != is[name] {
				attrs = append(attrs, &client.Request{Verb: client.VerbAttr, Node: n.Get("uname"), Attr: &client.AttrUpdate{Name: name, Value: new(is[name])}})
			}
		}
	}
	if len(rest) > 0 {
		patch = op.XML.WithChildren(rest...)
	}
	return patch, attrs, nil
}

// storedVersions returns the <version> of a patch as the stored configuration counts, which has no status updates.
func storedVersions(version *cib.Element) *cib.Element {
	for _, v := range slices.Concat(version.All("source"), version.All("target")) {
		version = version.WithReplaced(v, v.WithAttr("num_updates", "0"))
	}
	return version
}

// attributes are the transient attributes of a node_state, by name.
func attributes(node *cib.Element) map[string]string {
	out := map[string]string{}
	for _, set := range node.First("transient_attributes").All("instance_attributes") {
		for _, v := range set.All("nvpair") {
			out[v.Get("name")] = v.Get("value")
		}
	}
	return out
}

// withoutAttributes is the status without transient attributes.
func withoutAttributes(root *cib.Element) *cib.Element {
	status := root.First("status")
	if status == nil {
		return nil
	}
	nodes := slices.Clone(status.Children)
	for i, n := range nodes {
		if a := n.First("transient_attributes"); a != nil {
			nodes[i] = n.WithReplaced(a, nil)
		}
	}
	return status.WithChildren(nodes...)
}

// setAttributes has the attribute managers do their part of a patch.
func setAttributes(ctx context.Context, env *cli.Env, attrs []*client.Request) error {
	if len(attrs) == 0 {
		return nil
	}
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, req := range attrs {
		if _, err := c.Do(ctx, req); err != nil {
			return fmt.Errorf("attribute %s of %s: %w", req.Attr.Name, req.Node, err)
		}
	}
	return nil
}
