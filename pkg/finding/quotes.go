package finding

const rootSees = "root sees the details"

func (o Obstacle) withoutQuotes() Obstacle {
	if o.Cause.has(public) {
		return o
	}
	return Obstacle{Resource: o.Resource, Cause: o.Cause, Starts: o.Starts, Traps: o.Traps, Text: o.Cause.summary() + "; " + rootSees}
}

// WithoutQuotes returns a copy that has nothing of what a service's files, test or server have said.
// Fields are copied by name, so that a new one is hidden.
func (r Readiness) WithoutQuotes() *Readiness {
	out := &Readiness{At: r.At, Network: r.Network.withoutQuotes()}
	for _, o := range r.Obstacles {
		out.Obstacles = append(out.Obstacles, o.withoutQuotes())
	}
	for _, o := range r.Unchecked {
		out.Unchecked = append(out.Unchecked, o.withoutQuotes())
	}
	for _, s := range r.Setups {
		shown := Setup{Resource: s.Resource, Active: s.Active, Basis: s.Basis, Files: s.Files, Owners: s.Owners, Version: s.Version, UUID: s.UUID, Open: s.Open, Blocked: map[uint16]string{}}
		for port := range s.Blocked {
			shown.Blocked[port] = rootSees
		}
		shown.Running, shown.Listening = s.Running, s.Listening
		shown.LocalOnly, shown.Access, shown.DataShared = s.LocalOnly, s.Access, s.DataShared
		shown.Binds, shown.BindsKnown, shown.Restricted = s.Binds, s.BindsKnown, s.Restricted
		shown.Usable, shown.Unusable = s.Usable, map[string]Obstacle{}
		for key, o := range s.Unusable {
			shown.Unusable[key] = o.withoutQuotes()
		}
		out.Setups = append(out.Setups, shown)
	}
	return out
}

// WithoutQuotes does the same for a Problem that the readiness checks have found, and leaves any other alone.
func (f Finding) WithoutQuotes() Finding {
	if f.FromCheck && !f.Cause.has(public) {
		f.Operations = nil
		f.Text, f.Remedy, f.Found = f.Object+" on "+f.Subject+": "+Obstacle{Cause: f.Cause}.withoutQuotes().Text, "", ""
	}
	return f
}
