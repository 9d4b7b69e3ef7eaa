package agents

import "cmp"

// StackedInterface is a network interface that a resource creates on top of another.
type StackedInterface struct {
	// Kind is its type as "ip link" calls it.
	Kind         string
	Name, Parent string
}

// StackedInterfaceOf returns the interface of a resource, if its type is iface-vlan or iface-macvlan.
func StackedInterfaceOf(typ string, params map[string]string) (StackedInterface, bool) {
	switch typ {
	case "iface-vlan":
		parent := params["vlan_interface"]
		return StackedInterface{Kind: "vlan", Name: cmp.Or(params["vlan_name"], parent+"."+params["vlan_id"]), Parent: parent}, true
	case "iface-macvlan":
		return StackedInterface{Kind: "macvlan", Name: params["name"], Parent: params["device"]}, true
	}
	return StackedInterface{}, false
}
