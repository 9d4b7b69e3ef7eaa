package lrm

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// removeMissedAddress completes the successful stop of an address by a script. Scripts look for it by
// interface and prefix length, and miss it if the interface was renamed or the routes suggest another prefix.
func (l *LRM) removeMissedAddress(r *lrmcore.Result) {
	op := &r.Op
	if op.Name != "stop" || !r.Succeeded() || op.NeverRan || op.Params["CRM_meta_globally_unique"] == "true" {
		return
	}
	address := servedAddress(op)
	shares := func(other *lrmcore.Op) bool {
		return other.Resource != op.Resource && !other.NeverRan && servedAddress(other) == address
	}
	if !address.IsValid() || slices.ContainsFunc(l.journal.ActiveOps(), shares) {
		return
	}
	if seen, how := l.removeAddress(op); seen == lrmcore.Present {
		r.RC, r.Seen, r.ExitReason = lrmcore.ErrGeneric, seen, how
	}
}

// servedAddress returns the address that a resource offers to the network, or the zero value.
func servedAddress(op *lrmcore.Op) netip.Addr {
	address, ok := agents.AddressKey(op.Class, op.Provider, op.Type, op.Params)
	if !ok || onLoopback(op) {
		return netip.Addr{}
	}
	return address
}

// onLoopback reports whether an address is configured for lo, by its parameter or its argument in haresources.
func onLoopback(op *lrmcore.Op) bool {
	return slices.ContainsFunc(strings.Split(op.Params["nic"]+"/"+op.Params["1"], "/"), func(word string) bool {
		return word == "lo" || strings.HasPrefix(word, "lo:")
	})
}
