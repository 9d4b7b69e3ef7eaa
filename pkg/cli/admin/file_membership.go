package admin

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// survey is what the running cluster tells of its members' files.
type survey struct {
	env    *cli.Env
	status *client.Status
	clusterfile.Running
}

// Lookup returns a resolver of host names that asks once for each.
func Lookup(ctx context.Context) func(host string) []string {
	known := map[string][]string{}
	return func(host string) []string {
		if _, asked := known[host]; !asked {
			ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
			defer cancel()
			known[host], _ = net.DefaultResolver.LookupHost(ctx, host) // an unknown name equals no address
		}
		return known[host]
	}
}

// newSurvey learns the names of the voters, which every administrator may.
func newSurvey(ctx context.Context, env *cli.Env, root *cib.Element) (*survey, error) {
	status, err := client.StatusAt(ctx, env.RunDir)
	if err != nil {
		return nil, err
	}
	s := &survey{env: env, status: status, Running: clusterfile.Running{Lookup: Lookup(ctx)}}
	for _, e := range status.Electorate {
		configured := slices.ContainsFunc(root.Path("configuration", "nodes").All("node"), func(n *cib.Element) bool { return strings.EqualFold(n.Get("uname"), e.Name) })
		switch {
		case e.Votes == 0 && !e.Counts && (e.Cause != "" || !configured): // removed, or heard and never added
		case e.Arbiter:
			s.Arbiters = append(s.Arbiters, e.Name)
		default:
			s.Nodes = append(s.Nodes, e.Name)
		}
	}
	return s, nil
}

func (s *survey) note(format string, a ...any) {
	fmt.Fprintln(s.env.Stderr, "note:", plain.Line(fmt.Sprintf(format, a...)))
}

// askHosts has the members describe their ha.cf. It notes those that cannot, and what follows from that.
func (s *survey) askHosts(ctx context.Context, consequence string) error {
	for _, name := range s.Nodes {
		if name != s.status.Node && !s.status.View.Has(name) {
			s.note("%s is not a member now, so its ha.cf is %s", name, consequence)
			continue
		}
		switch r, err := adminapi.Call(ctx, s.env.RunDir, name, adminapi.Request{Action: adminapi.Describe}); {
		case exitcode.Of(err) == exitcode.NoPerm:
			s.note("only root may read ha.cf, so its addresses, links and further lines are %s", consequence)
			return nil
		case err != nil:
			return fmt.Errorf("ha.cf cannot be read on %s: %w", name, err)
		case r.Host != nil:
			s.Hosts = append(s.Hosts, *r.Host)
		}
	}
	return nil
}

// presentMembership returns the nodes, timers and links of the running cluster.
func presentMembership(ctx context.Context, env *cli.Env, root *cib.Element) (clusterfile.Membership, error) {
	s, err := newSurvey(ctx, env, root)
	if err == nil {
		err = s.askHosts(ctx, "not in the export")
	}
	if err != nil {
		return clusterfile.Membership{}, err
	}
	m := s.Membership()
	for _, h := range s.Hosts {
		if len(h.Withheld) > 0 {
			s.note("lines of ha.cf on %s may hold a secret, and are not in the export: %s", h.Name, strings.Join(h.Withheld, ", "))
		}
		if other := m.GivenTimers().Unlike(h.Timers()); len(other) > 0 {
			s.note("the export has the timers of %s; %s does not run with %v", s.Hosts[0].Name, h.Name, other)
		}
	}
	for _, d := range m.Compare("", s.Running) {
		s.note("the nodes differ: %s", d.Text)
	}
	return m, nil
}

// checkMembership finds the mistakes in the part of a file that lives in ha.cf. It needs no cluster.
func checkMembership(f *clusterfile.File) []diag.Diagnostic { return f.CheckMembership() }

// hostChange is what a file changes in ha.cf on the members.
type hostChange struct {
	// lines is the difference; there is none if nothing changes.
	lines []edit.DiffLine
	// make carries the change out. It restarts the daemons, which ends the connections to them.
	make func(context.Context) error
}

// planMembership compares that part of a file with the running cluster. It fails for a difference that apply cannot make.
func planMembership(ctx context.Context, env *cli.Env, f *clusterfile.File, root *cib.Element) (hostChange, error) {
	m := f.Membership()
	if m.Key != "" {
		fmt.Fprintln(env.Stderr, "note: apply neither compares nor changes the authkey; quorate init --file compares it")
	}
	if len(m.Voters())+len(m.Timers) == 0 && !m.NamesLinks() {
		return hostChange{}, nil
	}
	s, err := newSurvey(ctx, env, root)
	if err == nil && m.NamesLinks() {
		err = s.askHosts(ctx, "not compared with "+f.Name)
	}
	if err != nil {
		return hostChange{}, err
	}
	if err := Differences(env, m.Compare(f.Name, s.Running)); err != nil {
		return hostChange{}, exitcode.Errorf(exitcode.Config, "%w\nOf ha.cf, apply changes only the timers. Nothing was changed.", err)
	}
	return s.planTimers(ctx, m.GivenTimers())
}

// Differences returns the errors of a comparison or, if there is none, prints its warnings.
func Differences(env *cli.Env, ds []diag.Diagnostic) error {
	if err := diag.Refusal(ds); err != nil {
		return err
	}
	for _, d := range ds {
		fmt.Fprintln(env.Stderr, plain.Line(d.String()))
	}
	return nil
}
