package lvs

import (
	"cmp"
	"net/netip"
	"slices"
)

// Row is a real server as the directors on Nodes see it.
type Row struct {
	ServerReport
	Nodes []string
}

// Rows returns a row for each real server of a service, as those directors see it that decide what clients
// get. Directors that disagree get a further row, without connections: they only have copies of those.
func Rows(views []View) (out []Row) {
	deciding := Deciding(views)
	for _, g := range groupServers(views) {
		row := Row{ServerReport: g.ServerReport}
		row.Active, row.Inactive = 0, 0
		for _, v := range deciding {
			i := slices.IndexFunc(v.Servers, func(r ServerReport) bool { return r.Address == g.Address })
			if i < 0 || !slices.Contains(g.nodes, v.Node) {
				continue
			}
			// Directors that sync count the same connections.
			row.Nodes, row.Active, row.Inactive = append(row.Nodes, v.Node), max(row.Active, v.Servers[i].Active), max(row.Inactive, v.Servers[i].Inactive)
		}
		if row.Nodes == nil {
			row.Nodes = g.nodes
		}
		out = append(out, row)
	}
	rank := func(r Row) int {
		if slices.ContainsFunc(deciding, func(v View) bool { return v.Node == r.Nodes[0] }) {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(out, func(a, b Row) int {
		x, _ := netip.ParseAddrPort(a.Address) // directors write them
		y, _ := netip.ParseAddrPort(b.Address)
		return cmp.Or(x.Compare(y), rank(a)-rank(b))
	})
	return out
}
