package lvs

import (
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

// PeerPort is an interface of a director that leads to the clients.
type PeerPort struct {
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
func (s ServiceReport) Virtual() netip.Addr {
	a, _ := netip.ParseAddrPort(s.Address)
	return a.Addr()
}

// Holds reports whether the director has a virtual address.
func (r Report) Holds() bool {
	return slices.ContainsFunc(r.Services, func(s ServiceReport) bool { return s.Holder })
}

// RegroupTime is how long a change of membership may hide quorum and the reports of members.
const RegroupTime = 2 * time.Second

// Peers follows the reports of the other directors of one source. It decodes only what has changed.
type Peers struct{ byNode map[string]*peer }

type peer struct {
	value  string
	report Report
	// missed is since when the report has been absent.
	missed time.Time
}

// Read returns the reports of the nodes besides self, sorted, and whether they are news.
// One that goes counts for [RegroupTime] more.
func (p *Peers) Read(root *cib.Element, self, source string, now time.Time) (reports []Report, changed bool) {
	if p.byNode == nil {
		p.byNode = map[string]*peer{}
	}
	all := attributes(root)
	for node, attrs := range all {
		if value, known := attrs[ReportPrefix+source], p.byNode[node]; node != self && value != "" && (known == nil || known.value != value) {
			p.byNode[node], changed = &peer{value: value, report: reportOf(node, source, value)}, true
		}
	}
	for node, known := range p.byNode {
		switch {
		case all[node][ReportPrefix+source] != "":
			known.missed = time.Time{}
		case known.missed.IsZero():
			known.missed = now
		case now.Sub(known.missed) >= RegroupTime:
			delete(p.byNode, node)
			changed = true
			continue
		}
		reports = append(reports, known.report)
	}
	slices.SortFunc(reports, compareReports)
	return reports, changed
}

// Attribute returns a transient attribute of a node that is online.
func Attribute(root *cib.Element, node, name string) string { return attributes(root)[node][name] }
