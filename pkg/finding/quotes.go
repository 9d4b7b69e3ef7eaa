package finding

import (
	"cmp"
	"slices"
)

// quotesNothing are the causes whose texts the readiness checks make only of the CIB, the kernel's
// state and the names of programs. Any other may quote a service's files or data, and so a password.
var quotesNothing = []Cause{AgentMissing, SecretMissing, ProgramMissing, NoNetwork, CannotMount, PortTaken, WrongPort, ReadOnlyDefault,
	NotYetChecked, CheckHangs, RunsOutside, AddressTaken, ServiceHangs, OutlivesStop, ForeignSubnet}

// summaries stand in for the texts that are hidden. A cause without one is shown by its name.
var summaries = map[Cause]string{
	BackendMissing: "nothing listens where it passes requests to", NameUnresolved: "the name of another node cannot be resolved",
	NotReloaded: "its configuration has changed since it was loaded", ConfigDiffers: "its configuration differs",
	ConfigTest: "its configuration test fails", NotValid: "it is not valid there", NotReplicating: "it does not replicate",
	FileMissing: "a file or directory is missing", UserMissing: "a user or group is missing", Permissions: "a file has the wrong owner or mode",
	NotWritable: "a file system is full or read-only", ImageMissing: "its image is missing", KeyMismatch: "a TLS key does not match its certificate",
	ContentMissing: "a file that it uses is missing or unreadable", CertificateExpired: "a TLS certificate has expired",
	NeedsPredecessor: "it cannot be checked before another resource has started", NotCheckable: "it cannot be checked",
	AdmitsNoPeers: "after a promotion no standby could connect", WouldRefuseWrites: "after a promotion it would refuse writes",
	TooFewStandbys: "after a promotion commits may wait for missing standbys", WritesBlocked: "it refuses writes, or its commits hang", WALPilesUp: "its WAL piles up",
}

const rootSees = "root sees the details"

func (o Obstacle) withoutQuotes() Obstacle {
	if slices.Contains(quotesNothing, o.Cause) {
		return o
	}
	return Obstacle{Resource: o.Resource, Cause: o.Cause, Starts: o.Starts, Traps: o.Traps, Text: cmp.Or(summaries[o.Cause], "a check reports "+string(o.Cause)) + "; " + rootSees}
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
		shown.Admitted, shown.Shut, shown.Unreachable = s.Admitted, s.Shut, s.Unreachable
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
	if f.FromCheck && !slices.Contains(quotesNothing, f.Cause) {
		f.Text, f.Remedy, f.Found = f.Object+" on "+f.Subject+": "+Obstacle{Cause: f.Cause}.withoutQuotes().Text, "", ""
	}
	return f
}
