package lvs

import (
	"net/netip"

	"github.com/quorate/quorate/cib"
)

// HolderOn is [Editor.Holder] for an address on an interface: a link-local IPv6 address on another one is another address.
func (e *Editor) HolderOn(ip netip.Addr, nic string) *cib.Element {
	if !ip.Is6() || !ip.IsLinkLocalUnicast() {
		return e.Holder(ip)
	}
	for _, top := range e.Resources.Children {
		if !top.Walk(func(p *cib.Element) bool {
			return addressOf(p) != ip || attribute(p, "instance_attributes", "nic") != nic
		}) {
			return top
		}
	}
	return nil
}
