package health

import (
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// Database is a database of ocf:quorate:postgres as its record and its servers describe it.
type Database struct {
	Name string
	definition.State
	// servers are the nodes that should have one.
	servers []string
	// unreadable is an error in the record, and misdefined one in the definition.
	unreadable, misdefined error
}

// readDatabases leaves out what this node cannot know or this account may not see.
func (a *assessment) readDatabases() {
	if !a.Quorum || a.partial() {
		return
	}
	for _, name := range definition.Names(a.Root) {
		d := Database{Name: name}
		spec, err := definition.Read(a.Root, name)
		d.servers, d.misdefined = definition.Servers(a.Root, spec), err
		d.State, d.unreadable = definition.ReadState(a.Root, name)
		a.Databases = append(a.Databases, d)
	}
}

func (a *assessment) database(id string) *Database {
	if i := slices.IndexFunc(a.Databases, func(d Database) bool { return d.Name == id }); i >= 0 {
		return &a.Databases[i]
	}
	return nil
}

// Serves reports whether the record's primary accepts writes.
func (d *Database) Serves() bool { return d.Statuses[d.Record.Primary].State == postgres.Primary }

// isNew reports whether the first server is on its way to its first promotion.
func (d *Database) isNew() bool {
	first, reported := d.Statuses[d.Record.Primary]
	return d.Record.Exists() && d.Record.System == "" && reported && first.Error == ""
}

// busy says what a server does that ends by itself, or returns "".
func busy(s definition.Status) string {
	if s.Error != "" || s.Problem != "" {
		return ""
	}
	return map[postgres.State]string{postgres.Starting: "starting", postgres.Stopping: "stopping", postgres.Empty: "waiting for its copy",
		postgres.Creating: "being created", postgres.Copying: "being copied", postgres.Rewinding: "being rewound"}[s.State]
}

// unpromoted explains why no server can be promoted. If one can, or d is nil, the scheduler has the reason.
func (d *Database) unpromoted() (_ finding.Finding, explained bool) {
	if d == nil {
		return finding.Finding{}, false
	}
	r, reports := d.Record, d.Reports()
	switch {
	case d.unreadable != nil:
		return finding.NoPrimary.New(d.Name, d.unreadable.Error()), true
	case !r.Exists():
		_, obstacles := reports.Founder(d.servers)
		why := "it has no record yet, so it waits for all servers, and lacks "
		if len(obstacles) > 0 && reports[obstacles[0]].Complete {
			why = "it has no record yet, and there are different databases on "
		}
		return finding.NoPrimary.New(d.Name, why+strings.Join(obstacles, ", ")), len(obstacles) > 0
	case slices.ContainsFunc(d.servers, func(node string) bool { return reports.Eligible(r, node) }):
		return finding.Finding{}, false
	case len(r.Standbys) == 0:
		return finding.AwaitsLastCommits.New(d.Name, "it waits for "+r.Primary+", which alone has the last commits", r.Primary), true
	}
	standbys := strings.Join(r.Standbys, " and ")
	return finding.AwaitsLastCommits.New(d.Name, "it waits for "+r.Primary+", or for "+standbys+", to have the last commits", r.Primary+", or on "+standbys), true
}

// databases adds the findings about their servers.
func (a *assessment) databases() {
	resources := a.resourcesByID()
	for _, d := range a.Databases {
		r := resources[d.Name]
		if r == nil || r.State == Disabled {
			continue
		}
		if d.misdefined != nil {
			a.Findings.Add(finding.BadDefinition, d.Name, strings.ReplaceAll(d.misdefined.Error(), "\n", "; "))
		}
		for _, node := range slices.Sorted(maps.Keys(d.Statuses)) {
			a.server(&d, node)
		}
		// Until a promotion has ended, and from the start of a demotion, the resource has the finding.
		if len(r.Promoted) > 0 && r.Action != demoting {
			a.primary(&d, r.Promoted[0])
		}
	}
}

func (a *assessment) server(d *Database, node string) {
	s := d.Statuses[node]
	switch {
	case s.Problem == postgres.ForeignData:
		a.Findings.Add(finding.ServerDataUnfit, d.Name, node, "has the data of another database")
	case s.Problem != "":
		a.Findings.Add(finding.ServerDataUnfit, d.Name, node, "cannot follow the primary, and may have commits that the primary lacks")
	case s.Error != "":
		a.Findings.Add(finding.ServerFault, d.Name, node, "reports: "+s.Error)
	case busy(s) != "":
		a.Findings.Add(finding.ServerBusy, d.Name, node, busy(s))
	case d.Serves() && node != d.Record.Primary && !s.Streaming:
		a.Findings.Add(finding.ServerFault, d.Name, node, "does not replicate")
	}
	if len(s.LostSlots) > 0 {
		a.Findings.Add(finding.SlotNotCarried, d.Name, node, few(s.LostSlots))
	}
	if len(s.HoldingSlots) > 0 {
		a.Findings.Add(finding.SlotHoldsWAL, d.Name, node, few(s.HoldingSlots))
	}
	if len(s.InvalidSlots) > 0 {
		a.Findings.Add(finding.SlotLostWAL, d.Name, node, few(s.InvalidSlots))
	}
	if len(s.PendingRestart) > 0 {
		a.Findings.Add(finding.PendingRestart, d.Name, node, few(s.PendingRestart))
	}
	if len(s.KeptAside) > 0 {
		a.Findings.Add(finding.KeptAside, d.Name, node, few(s.KeptAside))
	}
}

// primary judges the server that the cluster has promoted.
func (a *assessment) primary(d *Database, node string) {
	s, reported := d.Statuses[node]
	switch {
	case !reported:
		a.Findings.Add(finding.ServerFault, d.Name, node, "has not reported its state")
		return
	case s.State != postgres.Primary:
		if busy(s) == "" { // or it restarts
			a.Findings.Add(finding.NoPrimary, d.Name, "the server on "+node+" does not run as one")
		}
		return
	}
	// A standby that restarts or rejoins is back by itself.
	returns := false
	for other, standby := range d.Statuses {
		returns = returns || other != node && (busy(standby) != "" || standby.Streaming)
	}
	if len(s.WaitsFor) > 0 && !slices.ContainsFunc(s.WaitsFor, func(standby string) bool { _, streams := s.Lags[standby]; return streams }) {
		a.Findings.Add(finding.CommitsWait, d.Name, node)
	}
	if len(d.Record.Standbys) == 0 && len(d.servers) > 1 {
		a.Findings.Add(finding.NoSyncStandby.Mild(returns), d.Name, node)
	}
}
