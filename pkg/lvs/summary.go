package lvs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
)

// View is a service as the director on Node sees it.
type View struct {
	Node string `json:"node"`
	ServiceReport
}

// ByService regroups reports: one list of views for each service.
func ByService(reports []Report) [][]View {
	var out [][]View
	index := map[string]int{}
	for _, r := range reports {
		for _, s := range r.Services {
			i, ok := index[s.Key()]
			if !ok {
				i, index[s.Key()] = len(out), len(out)
				out = append(out, nil)
			}
			out[i] = append(out[i], View{r.Node, s})
		}
	}
	return out
}

// Findings lists what is wrong. A drained server is not a fault, up or down.
func Findings(reports []Report) finding.List {
	out := directorFindings(reports)
	for _, views := range ByService(reports) {
		out = append(out, serviceFindings(views)...)
		for _, g := range groupServers(views) {
			if g.State == Down && !g.Drained {
				out = append(out, finding.RealServerDown.New(views[0].Name, g.Address, strings.Join(g.nodes, ", "), g.Reason))
			}
		}
	}
	return out
}

func directorFindings(reports []Report) (out finding.List) {
	for _, r := range reports {
		for _, p := range r.Problems {
			out = append(out, finding.DirectorFault.New(r.Node, p))
		}
	}
	return out
}

// Deciding returns the views that tell what clients get: those of the holders of the address, or else all.
func Deciding(views []View) []View {
	if holders := slices.DeleteFunc(slices.Clone(views), func(v View) bool { return !v.Holder }); len(holders) > 0 {
		return holders
	}
	return views
}

func serviceFindings(views []View) (out finding.List) {
	name, deciding := views[0].Name, Deciding(views)
	if !slices.ContainsFunc(deciding, func(v View) bool { return v.Serves() || v.Pending() }) {
		if v := deciding[0]; v.Fallback != "" && v.Fault == "" {
			out = append(out, finding.OnlyFallback.New(name, v.Fallback))
		} else {
			out = append(out, finding.NoRealServer.New(name))
		}
	}
	for _, v := range views {
		// Draining helps only while another server answers.
		all := !slices.ContainsFunc(v.Servers, func(r ServerReport) bool { return r.State == Up && r.Weight > 0 && !r.Stalled })
		for _, r := range v.Servers {
			if r.Stalled && all {
				out.Add(finding.AllServersStall, name, r.Address, v.Node)
			} else if r.Stalled {
				out.Add(finding.RealServerStalls, name, r.Address)
			}
		}
		switch {
		case v.Yields != "":
			out = append(out, finding.DirectorUnfit.New(name, v.Node, v.Yields))
		case v.Fault != "":
			out = append(out, finding.CannotForward.New(name, v.Node, v.Fault))
		}
	}
	return out
}

// serverGroup is a server as those directors see it that agree about it.
type serverGroup struct {
	ServerReport
	nodes []string
}

// groupServers merges equal verdicts. Reason and connections are those of the holder of
// the address if it is in the group: the others only have copies of its connections.
func groupServers(views []View) (out []serverGroup) {
	var order []string
	groups := map[string][]serverGroup{}
	for _, v := range views {
		for _, r := range v.Servers {
			list := groups[r.Address]
			if list == nil {
				order = append(order, r.Address)
			}
			i := slices.IndexFunc(list, func(g serverGroup) bool { return g.State == r.State && g.Drained == r.Drained && g.Weight == r.Weight })
			if i < 0 {
				i, list = len(list), append(list, serverGroup{ServerReport: r})
			}
			if v.Holder {
				list[i].ServerReport = r
			}
			list[i].nodes = append(list[i].nodes, v.Node)
			groups[r.Address] = list
		}
	}
	for _, address := range order {
		out = append(out, groups[address]...)
	}
	return out
}

// Title is the address of a server, followed by its name if it has one.
func (r ServerReport) Title() string {
	if r.Name == "" {
		return r.Address
	}
	return r.Address + " (" + r.Name + ")"
}

// Condition is the state of a server for people.
func (r ServerReport) Condition() string {
	if r.Drained {
		return string(r.State) + ", drained"
	}
	if r.Stalled {
		return string(r.State) + ", stalled"
	}
	return string(r.State)
}

// ReportLines describes faults and every real server, with one line for directors that agree.
func ReportLines(reports []Report) (out []string) {
	for _, f := range directorFindings(reports) {
		out = append(out, f.Text)
	}
	for _, views := range ByService(reports) {
		for _, f := range serviceFindings(views) {
			out = append(out, f.Text)
		}
		for _, g := range groupServers(views) {
			line := fmt.Sprintf("%s -> %s: %s [ %s ] weight %d, connections %d", views[0].Name, g.Title(), g.Condition(), strings.Join(g.nodes, " "), g.Weight, g.Active)
			if g.Reason != "" {
				line += ": " + g.Reason
			}
			out = append(out, line)
		}
	}
	return out
}

// Only leaves other services out of reports; "" keeps all.
func Only(name string, reports []Report) []Report {
	out := []Report{}
	for _, r := range reports {
		r.Services = slices.DeleteFunc(slices.Clone(r.Services), func(s ServiceReport) bool { return name != "" && s.Name != name })
		out = append(out, r)
	}
	return out
}
