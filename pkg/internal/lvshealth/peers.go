package lvshealth

import (
	"net/netip"
	"slices"

	"github.com/quorate/quorate/cib"
)

// Port is an interface of a director that leads to the clients.
type Port struct {
	Interface string `json:"interface"`
	// Address is the director's own there, and Router that of its default route.
	Address netip.Addr `json:"address"`
	Router  netip.Addr `json:"router,omitzero"`
	// Virtual are the floating addresses that belong there.
	Virtual []netip.Addr `json:"virtual"`
	// Silent are the neighbours that do not answer. With Hears they are only the routers.
	Silent []netip.Addr `json:"silent,omitempty"`
	Hears  bool         `json:"hears,omitempty"`
	// Challenge is a new word for each silence. Another director repeats it in Meets if it
	// gets the missing answers after it has read the word.
	Challenge string   `json:"challenge,omitempty"`
	Meets     []string `json:"meets,omitempty"`
}

// Virtual returns the service's address; it is invalid for a firewall mark.
func (s Service) Virtual() netip.Addr {
	a, _ := netip.ParseAddrPort(s.Address)
	return a.Addr()
}

// Holds reports whether the director has a virtual address.
func (r Report) Holds() bool {
	return slices.ContainsFunc(r.Services, func(s Service) bool { return s.Holder })
}

// Peers follows the reports of the other directors of one source. It decodes only what has changed.
type Peers struct {
	values  map[string]string
	reports []Report
}

// Read returns the reports of the nodes besides self, sorted, and whether they are news.
func (p *Peers) Read(root *cib.Element, self, source string) (reports []Report, changed bool) {
	values := map[string]string{}
	for node, attrs := range attributes(root) {
		value := attrs[Prefix+source]
		if node == self || value == "" {
			continue
		}
		values[node] = value
		if p.values[node] == value {
			reports = append(reports, p.reports[slices.IndexFunc(p.reports, func(r Report) bool { return r.Node == node })])
		} else {
			reports, changed = append(reports, reportOf(node, source, value)), true
		}
	}
	slices.SortFunc(reports, compareReports)
	changed = changed || len(values) != len(p.values)
	p.values, p.reports = values, reports
	return reports, changed
}

// Attribute returns a transient attribute of a node that is online.
func Attribute(root *cib.Element, node, name string) string { return attributes(root)[node][name] }
