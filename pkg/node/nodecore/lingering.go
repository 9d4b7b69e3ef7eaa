package nodecore

import "github.com/quorate/quorate/pkg/node/exclusion"

// Lingering returns the reason, if there is one, why exclusion is not guaranteed for addresses
// without a lifetime. Unlike those of [Node.Unguarded], it concerns no other resource.
func (n *Node) Lingering() []string {
	if ids := n.rules.Lingering(); len(ids) > 0 {
		return []string{exclusion.Lingers(brief(ids))}
	}
	return nil
}

// StorageFenced returns the reason, if there is one, why fencing this node would not stop its services.
func (n *Node) StorageFenced() []string {
	if n.rules.Fencing && n.rules.StorageOnly && !n.OnlyAddresses() {
		return []string{"a fence device only cuts a node off from its storage, so a service that writes elsewhere may run twice"}
	}
	return nil
}
