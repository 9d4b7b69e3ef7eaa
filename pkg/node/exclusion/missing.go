package exclusion

import (
	"slices"

	"github.com/quorate/quorate/cib"
)

// HasResources reports whether a CIB defines any.
func HasResources(root *cib.Element) bool {
	resources := root.Path("configuration", "resources")
	return resources != nil && slices.ContainsFunc(resources.Children, (*cib.Element).IsElement)
}

// ListsNode reports whether a CIB has an entry for a node.
func ListsNode(root *cib.Element, node string) bool {
	return slices.ContainsFunc(root.Path("configuration", "nodes").All("node"), func(e *cib.Element) bool { return e.Get("uname") == node })
}

// WithNodes returns a CIB that lists these nodes. One that is listed, and has been missing since
// the cluster was founded, is taken to run the resources.
func WithNodes(root *cib.Element, names []string) *cib.Element {
	for _, name := range names {
		config := root.First("configuration")
		if nodes := config.First("nodes"); nodes != nil && !ListsNode(root, name) {
			root = root.WithReplaced(config, config.WithReplaced(nodes, nodes.WithChild(cib.New("node", "id", "node:"+name, "uname", name))))
		}
	}
	return root
}
