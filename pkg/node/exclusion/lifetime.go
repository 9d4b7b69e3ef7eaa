package exclusion

import (
	"slices"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
)

// AddressLifetime is the meta attribute that, set to false, leaves an address without a
// lifetime in the kernel.
const AddressLifetime = "address-lifetime"

// WithoutLifetime reports whether the lifetime of an address is turned off.
func WithoutLifetime(r pengine.Resource) bool {
	on, err := cib.ParseBool(r.Meta()[AddressLifetime])
	return err == nil && !on
}

// Lingering returns the addresses that nothing takes from this node if daemon and guard fail
// together. A fence device does not count, because an address moves without waiting for it.
func (r *Rules) Lingering() (ids []string) {
	for id, rule := range r.Resources {
		if rule.NoLifetime && !r.Watchdog {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Lingers says why exclusion is not guaranteed for those addresses.
func Lingers(names string) string {
	return names + " would stay on a node whose daemon and guard both fail (" + AddressLifetime + "=false); remove that or use a watchdog"
}
