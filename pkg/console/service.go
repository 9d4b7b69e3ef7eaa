package console

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/operate"
)

// service is a virtual service as it is shown.
type service struct {
	// ID is its name, or the key of one that ldirectord has from a file.
	ID, Name, Address string
	// Defined tells that the CIB has it, so that it can be changed.
	Defined bool
	Holders []string
	State   string
	Tone    Tone
	Notes   []string
	Servers []realServer
	// Brief leaves the table out.
	Brief bool
	// Active and Inactive are sums over the servers.
	Active, Inactive uint32
}

// realServer is a row of a service: a server as the director with the address sees it.
type realServer struct {
	lvs.ServerReport
	// Real is its definition, or nil. The buttons follow that, because reports come later.
	Real *lvs.Real
	// Dissent is how other directors see it.
	Dissent []lvs.Row
	Graph   graph
}

func (r realServer) serves() bool {
	return r.State == lvs.Up && r.Weight > 0 && !r.Drained && !r.Stalled
}

// Tone is that of its mark.
func (r realServer) Tone() Tone {
	switch {
	case r.serves():
		return Good
	case r.Drained, r.State == lvs.Up && !r.Stalled:
		return Idle
	case r.State == lvs.Unknown:
		return Busy
	}
	return Bad
}

// servicesOf returns the services of the CIB, followed by those that directors have from files.
func servicesOf(setup lvs.Setup, reports []lvs.Report) (out []service) {
	from := func(cluster bool) [][]lvs.View {
		return lvs.ByService(slices.DeleteFunc(slices.Clone(reports), func(r lvs.Report) bool { return (r.Source == lvs.Source) != cluster }))
	}
	reported := map[string][]lvs.View{}
	for _, views := range from(true) {
		reported[views[0].Name] = views
	}
	for _, d := range setup.Services {
		s := service{ID: d.Name, Name: d.Name, Address: d.Get("protocol") + " " + d.Get("address"), Defined: true}
		s.see(reported[d.Name])
		s.define(d)
		virtual, _ := d.Floating()
		s.judge(reported[d.Name], virtual.IsValid() || d.Anycast().IsValid())
		out = append(out, s)
	}
	for _, views := range from(false) {
		s := service{ID: views[0].Key(), Name: views[0].Name}
		s.see(views)
		s.judge(views, false)
		out = append(out, s)
	}
	return out
}

// see takes over what the directors report.
func (s *service) see(views []lvs.View) {
	for _, v := range views {
		if s.Address = v.Title(); v.Holder {
			s.Holders = append(s.Holders, v.Node)
		}
		if why := cmp.Or(v.Yields, v.Fault); why != "" {
			s.Notes = append(s.Notes, v.Node+": "+why)
		}
	}
	for _, row := range lvs.Rows(views) {
		row.Reason = edit.Masker().Text(row.Reason)
		if last := len(s.Servers) - 1; last >= 0 && s.Servers[last].Address == row.Address {
			s.Servers[last].Dissent = append(s.Servers[last].Dissent, row)
			continue
		}
		s.Servers = append(s.Servers, realServer{ServerReport: row.ServerReport})
		s.Active, s.Inactive = s.Active+row.Active, s.Inactive+row.Inactive
	}
}

// define adds the definitions of the servers, and a row for each that no director reports.
func (s *service) define(d lvs.Service) {
	for _, text := range d.Reals {
		r, err := lvs.ParseReal(text)
		if err != nil {
			continue // the directors report a wrong definition
		}
		at := d.Endpoint(r).String()
		if i := slices.IndexFunc(s.Servers, func(x realServer) bool { return x.Address == at }); i >= 0 {
			s.Servers[i].Real = &r
		} else {
			s.Servers = append(s.Servers, realServer{ServerReport: lvs.ServerReport{Address: at, Name: r.Name, State: lvs.Unknown, Drained: r.Drained}, Real: &r})
		}
	}
}

// judge sums the service up. With floating, the cluster is to give its address to a director.
func (s *service) judge(views []lvs.View, floating bool) {
	serving := 0
	s.Tone = Good
	for _, r := range s.Servers {
		if r.serves() {
			serving++
		}
		if r.Tone() == Bad || r.Tone() == Busy || len(r.Dissent) > 0 || len(s.Notes) > 0 {
			s.Tone = Busy
		}
	}
	s.State = fmt.Sprintf("%d of %d in service", serving, len(s.Servers))
	switch deciding := lvs.Deciding(views); {
	case len(views) == 0:
		s.State, s.Tone = "no director reports it", Bad
	case floating && len(s.Holders) == 0:
		s.State, s.Tone = "no director has the address", Bad
	case !slices.ContainsFunc(deciding, func(v lvs.View) bool { return v.Fault == "" }):
		s.State, s.Tone = "cannot be forwarded", Bad
	case deciding[0].Fallback != "":
		s.State, s.Tone = "only the fallback "+deciding[0].Fallback+" serves", Bad
	case serving == 0 && !deciding[0].Pending():
		s.Tone = Bad
	}
}

// frontRows is how many real servers the front page lists. With more, it has a line for each
// service, and a table is drawn only for the one that somebody opens.
const frontRows = 40

// frontServices returns the services for the front page, whose connections it records.
func frontServices(root *cib.Element, reports []lvs.Report, h *connectionHistory) []service {
	list, rows := servicesOf(lvs.Stored(root), reports), 0
	h.record(list, time.Now())
	for _, s := range list {
		rows += len(s.Servers)
	}
	for i := range list {
		if list[i].Brief = rows > frontRows; !list[i].Brief {
			h.draw(&list[i])
		}
	}
	return list
}

// serviceDetails is the view of one service.
type serviceDetails struct {
	service
	Settings []edit.Pair
	// Advice is what the real servers need.
	Advice string
}

func serviceView(ctx context.Context, q *question) (*serviceDetails, error) {
	root, err := q.document(ctx)
	if err != nil {
		return nil, err
	}
	setup, reports := lvs.Stored(root), lvs.ReadReports(root)
	list := servicesOf(setup, reports)
	i := slices.IndexFunc(list, func(s service) bool { return s.ID == q.text("id") })
	if i < 0 {
		return nil, fmt.Errorf("there is no virtual service %q", q.text("id"))
	}
	v := &serviceDetails{service: list[i]}
	q.server.feeds.connections(q.visitor).draw(&v.service)
	if v.Defined {
		d := *setup.Find(v.Name)
		v.Notes = append(v.Notes, operate.Deviations(d, reports)...)
		v.Settings, v.Advice = settingsOf(d), advice(setup, v.Name, reports)
	}
	return v, nil
}

// settingsOf returns the checks, and the settings that are not the default, with secrets masked.
func settingsOf(d lvs.Service) (out []edit.Pair) {
	for _, x := range lvs.Settings {
		if value := d.Get(x.Name); value != x.Default {
			out = append(out, edit.Pair{Name: x.Name, Value: edit.Masker().Value(x.Name, value)})
		}
	}
	for _, c := range d.Checks {
		out = append(out, edit.Pair{Name: "check", Value: edit.Masker().Text(c)})
	}
	return out
}

func advice(setup lvs.Setup, name string, reports []lvs.Report) string {
	var text strings.Builder
	operate.Advise(&text, setup, name, reports)
	return strings.TrimSpace(text.String())
}
