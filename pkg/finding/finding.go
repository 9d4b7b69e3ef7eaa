// Package finding is the one form in which something wrong travels from where it is found
// to the status, the doctor, the events, the metrics and the console. Programs decide by
// the level, code and cause of a [Finding], never by its text.
//
// Each [Kind] of finding is declared once, in the files table_*.go.
package finding

import (
	"cmp"
	"slices"
)

// Level is the severity of a finding, or the state of the cluster.
type Level string

// The levels, from best to worst.
const (
	Healthy Level = "healthy"
	// Warning is a risk or a leftover. A cluster with only warnings is healthy.
	Warning Level = "warning"
	// Degraded means that clients are served, but redundancy is reduced.
	Degraded Level = "degraded"
	// Down means that clients are not served.
	Down Level = "down"
)

// rank takes a level that only a later version knows for Degraded.
func (l Level) rank() int {
	if i := slices.Index([]Level{Healthy, Warning, Degraded, Down}, l); i >= 0 {
		return i
	}
	return Degraded.rank()
}

// ExitCode is 0, 1 or 2, as monitoring plug-ins use them.
func (l Level) ExitCode() int { return max(0, l.rank()-1) }

// Finding is one thing that is wrong.
type Finding struct {
	Level Level `json:"level"`
	// Code names the kind of finding, for programs; docs/findings.md lists the codes and causes.
	Code  string `json:"code"`
	Cause Cause  `json:"cause,omitempty"`
	// Subject is the node, resource or device concerned. For a [Problem] it is the node that
	// reports it, and Object is what the report is about, if that is known.
	Subject string `json:"subject,omitempty"`
	Object  string `json:"object,omitempty"`
	// Text and Remedy are for people. Remedy is empty if Text includes it.
	Text   string `json:"text"`
	Remedy string `json:"remedy,omitempty"`
	// Operations carry out the remedy, where a request to the cluster can.
	Operations []Operation `json:"operations,omitempty"`
	// FromCheck tells that the readiness checks have found it, so that it may quote a service's files.
	FromCheck bool `json:"from_check,omitempty"`
	// Planned tells that an administrator's own work has reduced the redundancy, so nobody is alerted.
	Planned bool `json:"planned,omitempty"`
	// Found is Text as the check gave it, if something was put before it since.
	Found string `json:"-"`
}

// OnSpare returns the finding about an instance that clients can do without.
func (f Finding) OnSpare() Finding {
	if f.Level == Down {
		f.Level = Degraded
	}
	return f
}

// IsFault reports whether somebody is to be told of it.
func (f Finding) IsFault() bool { return f.Level.ExitCode() > 0 && !f.Planned }

// Key identifies what is wrong. It leaves out the texts, which have ages in them, and which node
// has reported a problem, which depends on who asks.
func (f Finding) Key() [5]string {
	if f.Is(Problem) {
		f.Subject = ""
	}
	return [5]string{string(f.Level), f.Code, string(f.Cause), f.Subject, f.Object}
}

// Same reports whether two findings are one, wherever each was reported.
func (f Finding) Same(g Finding) bool { return cmp.Or(f.Found, f.Text) == cmp.Or(g.Found, g.Text) }

// List is a list that checks append to.
type List []Finding

// Add appends a finding of a kind, unless one with the same text is there; see [Kind.New].
func (fs *List) Add(k *Kind, args ...string) { fs.Put(k.New(args...)) }

// Report appends a [Problem] for each text.
func (fs *List) Report(k *Kind, object string, texts ...string) {
	for _, text := range texts {
		*fs = append(*fs, k.New(object, text))
	}
}

// Put is [List.Add] for a whole finding.
func (fs *List) Put(f Finding) {
	if !slices.ContainsFunc(*fs, func(x Finding) bool { return x.Text == f.Text }) {
		*fs = append(*fs, f)
	}
}

// Sort puts the worst first. One unfit node matters less than anything else of its level, such as a failover that would not work.
func (fs List) Sort() {
	weight := func(f Finding) int {
		if f.Is(Unfit) {
			return 2*f.Level.rank() - 1
		}
		return 2 * f.Level.rank()
	}
	slices.SortStableFunc(fs, func(a, b Finding) int { return cmp.Compare(weight(b), weight(a)) })
}

// State is the state of a cluster with these findings.
func (fs List) State() Level {
	state := Healthy
	for _, f := range fs {
		if code := f.Level.ExitCode(); code > state.ExitCode() {
			state = []Level{Healthy, Degraded, Down}[code]
		}
	}
	return state
}
