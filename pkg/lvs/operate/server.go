package operate

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// editServer edits a real server of one service, or of all for "".
func editServer(setup *lvs.Setup, name, server string, f func(*lvs.Real) (keep bool)) error {
	if _, err := Find(setup, name); name != "" && err != nil {
		return err
	}
	at, err := lvs.ParseHost(server)
	if err != nil {
		return err
	}
	found := false
	for i := range setup.Services {
		if s := &setup.Services[i]; name == "" || s.Name == name {
			found = s.EditReals(at, f) || found
		}
	}
	if !found {
		return exitcode.Errorf(exitcode.NoSuchObject, "%s is not a real server of %s; see quorate lvs show", server, cmp.Or(name, "any service in the CIB"))
	}
	return nil
}

// Target is a real server in one service, or in all if Service is "".
type Target struct{ Service, Server string }

func (t Target) String() string { return t.Server + " in " + cmp.Or(t.Service, "all services") }

func (t Target) selects(r lvs.ServerReport) bool {
	server, _ := lvs.ParseHost(t.Server)
	at, err := netip.ParseAddrPort(r.Address)
	return err == nil && server.Selects(r.Name, at)
}

// last objects to taking out the last working server of a service. Drains count as
// setup has them: the reports may not show one yet that was made a moment ago.
func (t Target) last(setup *lvs.Setup, reports []lvs.Report) string {
	for _, views := range lvs.ByService(lvs.Only(t.Service, reports)) {
		s := setup.Find(views[0].Name)
		if s == nil {
			continue
		}
		v, _ := s.Compile() // Write reports a wrong definition
		usable := map[string]bool{}
		for _, r := range v.Reals {
			usable[r.Addr.String()] = r.Weight > 0 && !v.Drained[r.Addr]
		}
		serving, another := false, false
		for _, view := range views {
			for _, r := range view.Servers {
				serving = serving || t.selects(r) && r.Weight > 0
				another = another || r.State == lvs.Up && usable[r.Address]
			}
		}
		if serving && !another {
			return fmt.Sprintf("%s is the last working real server of %s", t.Server, s.Name)
		}
	}
	return ""
}

// standbyPatience is how long the directors without the address may take to agree that a server is up.
// One that cannot reach it must not hold up a deployment.
const standbyPatience = 5 * time.Second

// returned waits for a server to be in service; see [Await].
func (t Target) returned() func([]lvs.Report) string {
	var lastAbsent time.Time
	return func(reports []lvs.Report) string {
		what := t.absent(reports, lvs.Deciding)
		if what != "" || lastAbsent.IsZero() {
			lastAbsent = time.Now()
		}
		if what == "" && time.Since(lastAbsent) < standbyPatience {
			what = t.absent(reports, func(all []lvs.View) []lvs.View { return all })
		}
		return what
	}
}

// absent says why one of the chosen directors gives the server no connections, or returns "".
func (t Target) absent(reports []lvs.Report, choose func([]lvs.View) []lvs.View) string {
	for _, views := range lvs.ByService(lvs.Only(t.Service, reports)) {
		for _, v := range choose(views) {
			for _, r := range v.Servers {
				switch {
				case !t.selects(r):
				case r.Drained:
					return t.Server + ", which somebody has drained again"
				case r.State != lvs.Up:
					return fmt.Sprintf("%s to pass the check of %s (%s)", r.Address, v.Name, plain.Line(r.Reason))
				}
			}
		}
	}
	return ""
}

// Undrained says what a drain still waits for, or returns "". The holder of the address
// has the connections; other directors only have copies, which may outlast them.
func (t Target) Undrained(reports []lvs.Report) string {
	var open uint32
	for _, views := range lvs.ByService(lvs.Only(t.Service, reports)) {
		for _, v := range lvs.Deciding(views) {
			for _, r := range v.Servers {
				switch {
				case !t.selects(r):
				case !r.Drained:
					return t.Server + ", which somebody has enabled again"
				case v.Protocol == "udp":
					open += r.Active + r.Inactive
				default:
					open += r.Active
				}
			}
		}
	}
	if open == 0 {
		return ""
	}
	return fmt.Sprintf("connections to end (%d left)", open)
}

func (t Target) operation(title string, f func(*lvs.Real)) *Operation {
	return &Operation{Title: title, Service: t.Service, edit: func(_ context.Context, setup *lvs.Setup) error {
		return editServer(setup, t.Service, t.Server, func(r *lvs.Real) bool { f(r); return true })
	}}
}

// Drain keeps new connections away from the server.
func (t Target) Drain() *Operation {
	o := t.operation("Drain "+t.String(), func(r *lvs.Real) { r.Drained = true })
	o.takesOut = &t
	return o
}

// Enable ends a drain.
func (t Target) Enable() *Operation {
	o := t.operation("Enable "+t.String(), func(r *lvs.Real) { r.Drained = false })
	o.Missing = t.returned()
	return o
}

// Weigh sets the server's share of new connections.
func (t Target) Weigh(weight string) (o *Operation, _ error) {
	n, err := strconv.Atoi(weight)
	if err != nil || n < 0 || n > lvs.MaxWeight {
		return nil, exitcode.Errorf(exitcode.Usage, "weight %q is not a number from 0 to %d", weight, lvs.MaxWeight)
	}
	o = t.operation(fmt.Sprintf("Set the weight of %s to %d", t, n), func(r *lvs.Real) {
		if r.Weight == 0 && n > 0 && !r.Drained {
			o.Missing = t.returned()
		}
		r.Weight = n
	})
	if n == 0 {
		o.takesOut = &t
	}
	return o, nil
}
