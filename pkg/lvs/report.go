package lvs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/sys/packed"
)

// This file is the health of real servers as cluster state. Each director
// publishes a [Report] in a transient node attribute, and [ReadReports] collects the reports from
// the status section of the CIB.

// ReportPrefix begins the name of every attribute that holds a report.
const ReportPrefix = "#lvs-"

// IsReport reports whether an attribute holds a report. Placement never depends on one,
// so a change needs neither a run of the policy engine nor an alert.
func IsReport(attribute string) bool { return strings.HasPrefix(attribute, ReportPrefix) }

// ServerState is the verdict of a server's checks.
type ServerState string

// States of a real server.
const (
	Up      ServerState = "up"
	Down    ServerState = "down"
	Unknown ServerState = "unknown" // the first check has not finished
)

// Report is what one director daemon sees.
type Report struct {
	// Node and Source (the name of the configuration) come from the attribute.
	Node   string `json:"node,omitempty"`
	Source string `json:"source,omitempty"`
	// Revision identifies the definitions from the CIB that are in force; "" for a file.
	Revision string `json:"revision,omitempty"`
	// Backend is "IPVS" or "nftables".
	Backend string `json:"backend"`
	// Sync is the interface that connections are synchronised over; "" is none.
	Sync string `json:"sync,omitempty"`
	// Problems are faults of the director as a whole.
	Problems []string        `json:"problems,omitempty"`
	Services []ServiceReport `json:"services"`
	Ports    []PeerPort      `json:"ports,omitempty"`
	// NotReady says why planned moves do not come to this director yet.
	NotReady string `json:"not_ready,omitempty"`
	// Request is a word by which it asks the holders of addresses for their connections.
	// Sent has the number of connections that it has sent for such words.
	Request string         `json:"request,omitempty"`
	Sent    map[string]int `json:"sent,omitempty"`
}

// ServiceReport is a virtual service as one director sees it.
type ServiceReport struct {
	// Name is the address where a file gives the service no name.
	Name string `json:"name"`
	// Address is ADDRESS:PORT or a firewall mark; Protocol is tcp, udp, sctp, fwm or fwm6.
	Address  string `json:"address"`
	Protocol string `json:"protocol"`
	// Ports lists the ports of a service that has several. Address has the first of them.
	Ports string `json:"ports,omitempty"`
	// Holder is set on the director that has the address.
	Holder bool `json:"holder,omitempty"`
	// Fault says why this director cannot forward the service's packets.
	Fault string `json:"fault,omitempty"`
	// Yields says why this director leaves the address to another.
	Yields  string         `json:"yields,omitempty"`
	Servers []ServerReport `json:"servers"`
	// Fallback is the address of the fallback server while it is in use.
	Fallback string `json:"fallback,omitempty"`
	// Substitute is the scheduler that is in force instead of the configured one.
	Substitute string `json:"substitute,omitempty"`
}

// ServerReport is a real server as one director sees it.
type ServerReport struct {
	Address string `json:"address"`
	// Name is the host name that it was given by, if any.
	Name  string      `json:"name,omitempty"`
	State ServerState `json:"state"`
	// Drained is set while an administrator keeps new connections away from it.
	Drained bool `json:"drained,omitempty"`
	// Stalled is set by the holder of the address while the server is in service and completes no connection.
	Stalled bool `json:"stalled,omitempty"`
	// Reason is the error of the last check.
	Reason string `json:"reason,omitempty"`
	// Since is when State last changed, in Unix seconds.
	Since int64 `json:"since,omitempty"`
	// Weight is the weight in the kernel: 0 while the server is down or drained.
	Weight int `json:"weight"`
	// Active counts established TCP connections, Inactive all others.
	Active   uint32 `json:"active"`
	Inactive uint32 `json:"inactive"`
}

// Key identifies a service across directors.
func (s ServiceReport) Key() string { return s.Protocol + " " + s.Address }

// Serves reports whether the director can pass new connections to a real server.
func (s ServiceReport) Serves() bool {
	return s.Fault == "" && slices.ContainsFunc(s.Servers, func(r ServerReport) bool { return r.State == Up && r.Weight > 0 })
}

// Pending reports whether a server still waits for its first check.
func (s ServiceReport) Pending() bool {
	return slices.ContainsFunc(s.Servers, func(r ServerReport) bool { return r.State == Unknown })
}

// Encode returns the value of the attribute.
func (r Report) Encode() string {
	r.Node, r.Source = "", ""
	return packed.Encode(r)
}

// attributes returns the transient attributes of the nodes that are online, by node.
func attributes(root *cib.Element) map[string]map[string]string {
	out := map[string]map[string]string{}
	for _, n := range root.First("status").All("node_state") {
		if n.Get("crmd") == "offline" {
			continue
		}
		attrs := map[string]string{}
		for _, set := range n.First("transient_attributes").All("instance_attributes") {
			for _, p := range set.All("nvpair") {
				attrs[p.Get("name")] = p.Get("value")
			}
		}
		out[n.Get("uname")] = attrs
	}
	return out
}

// ReadReports returns the reports of all directors that are online, sorted by node and source.
func ReadReports(root *cib.Element) []Report {
	var out []Report
	for node, attrs := range attributes(root) {
		for name, value := range attrs {
			if IsReport(name) && attrs[pengine.ReleasedAttribute] == "" {
				out = append(out, reportOf(node, strings.TrimPrefix(name, ReportPrefix), value))
			}
		}
	}
	slices.SortFunc(out, compareReports)
	return out
}

func reportOf(node, source, value string) Report {
	r, err := packed.Decode[Report](value)
	if err != nil {
		r = Report{Problems: []string{"its report cannot be read: " + err.Error()}}
	}
	r.Node, r.Source = node, source
	return r
}

func compareReports(a, b Report) int {
	return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Source, b.Source))
}
