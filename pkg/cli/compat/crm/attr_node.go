package crm

import (
	"context"
	"os"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/source"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// nodeName returns the node that is meant: the one of an option, the one of
// the environment of an agent, or this one.
func nodeName(ctx context.Context, env *cli.Env, given string) (string, error) {
	if given != "" && given != "localhost" && given != "auto" {
		return given, nil
	}
	if n := os.Getenv("OCF_RESKEY_CRM_meta_on_node"); n != "" {
		return n, nil
	}
	if source.Local() != "" {
		n, err := os.Hostname()
		if err != nil {
			return "", exitcode.Errorf(exitcode.Error, "the name of this node is not known: %w; name it with -N", err)
		}
		return n, nil
	}
	st, err := client.StatusAt(ctx, env.RunDir)
	if err != nil {
		return "", err
	}
	return st.Node, nil
}

// nodeID returns the id and the name, as the configuration has it, of a node.
func nodeID(root *cib.Element, name string) (id, uname string) {
	for _, e := range root.Path("configuration", "nodes").All("node") {
		if u := e.Get("uname"); strings.EqualFold(u, name) {
			return e.ID(), u
		}
	}
	// Remote and guest nodes need no entry there.
	for _, e := range root.First("status").All("node_state") {
		if e.Get("remote_node") == "true" && strings.EqualFold(e.ID(), name) {
			return e.ID(), e.ID()
		}
	}
	return "", ""
}

// managed tells whether the attribute manager of a node has these values.
func managed(doc *source.Document, p place) bool {
	return doc.Live && p.scope == "status" && p.node != ""
}

// updateManaged hands a change to the attribute manager of a node.
func updateManaged(ctx context.Context, env *cli.Env, node string, u *client.AttrUpdate) error {
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = c.Do(ctx, &client.Request{Verb: client.VerbAttr, Node: node, Attr: u})
	return err
}

// managedName returns the name under which the attribute manager keeps a value.
func managedName(name string, utilization bool) string {
	if utilization {
		return cib.UtilizationPrefix + name
	}
	return name
}

// attrsOf returns the attributes or the capacities that the attribute manager of a node has.
func attrsOf(ctx context.Context, env *cli.Env, node string, utilization bool) ([]client.AttrValue, error) {
	c, err := client.Dial(env.RunDir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	r, err := c.Do(ctx, &client.Request{Verb: client.VerbAttrs, Node: node})
	if err != nil {
		return nil, err
	}
	var out []client.AttrValue
	for _, a := range r.Attrs {
		var capacity bool
		if a.Name, capacity = strings.CutPrefix(a.Name, cib.UtilizationPrefix); capacity == utilization {
			out = append(out, a)
		}
	}
	return out, nil
}
