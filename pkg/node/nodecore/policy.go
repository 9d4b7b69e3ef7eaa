package nodecore

import (
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/node/controller"
)

// KeepsResources reports whether a no-quorum-policy leaves resources running on
// a node without the right to run them.
func KeepsResources(policy string) bool { return policy == "ignore" || policy == "freeze" }

// PolicySuicide is the policy by which a node without quorum ends.
const PolicySuicide = "suicide"

// Policy returns the no-quorum-policy of a configuration, or "".
func Policy(root *cib.Element) string { return controller.Option(root, "no-quorum-policy") }
