package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/rollout"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/edit/clusterfile"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/plain"
)

// survey is what the running cluster tells of its voters' files.
type survey struct {
	cluster *rollout.Cluster
	clusterfile.Running
	// denied is why only names and timers are known, or nil.
	denied error
}

// Resolving returns a cluster of which nothing is known yet, with resolvers of host names.
func Resolving(ctx context.Context) clusterfile.Running {
	known := map[string][]string{}
	return clusterfile.Running{
		Resolve: func(host string) (netip.Addr, error) { return rollout.Resolve(ctx, host) },
		Lookup: func(host string) []string {
			if _, asked := known[host]; !asked && host != "" {
				ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
				defer cancel()
				known[host], _ = net.DefaultResolver.LookupHost(ctx, host) // an unknown name equals no address
			}
			return known[host]
		}}
}

// newSurvey has the voters describe their ha.cf. It notes those that cannot, and what follows from that.
func newSurvey(ctx context.Context, env *cli.Env, consequence string) (*survey, error) {
	c := &rollout.Cluster{Env: env}
	if err := c.Look(ctx); err != nil {
		return nil, err
	}
	s := &survey{cluster: c, Running: Resolving(ctx)}
	s.Voters = c.Voters()
	if s.denied = c.Survey(ctx); exitcode.Of(s.denied) == exitcode.NoPerm {
		s.note("only root may read ha.cf and authkeys, so the addresses, links, further lines and the key are %s", consequence)
		return s, nil
	} else if s.denied != nil {
		return nil, s.denied
	}
	s.Hosts, s.Pending, s.LinesApplied = c.Hosts, map[string][]adminapi.Part{}, len(c.Reports) > 0
	for name, r := range c.Reports {
		s.Pending[name], s.LinesApplied = r.Pending, s.LinesApplied && r.Edition[adminapi.PartLines].Change.Lines != nil
	}
	s.Replaced, s.TimersApplied = c.Edition().Replaced(), slices.DeleteFunc(slices.Clone(adminapi.TimerNames), func(timer string) bool {
		return len(c.Reports) == 0 || slices.ContainsFunc(slices.Collect(maps.Values(c.Reports)), func(r *adminapi.Report) bool {
			return r.Edition[adminapi.PartTimers].Change.Timers[timer] == 0
		})
	})
	for _, name := range s.Voters.Names() {
		if !slices.ContainsFunc(s.Hosts, func(h adminapi.Host) bool { return h.Name == name }) {
			s.note("%s is not a member now, so its ha.cf is %s", name, consequence)
		}
	}
	return s, nil
}

func (s *survey) note(format string, a ...any) {
	fmt.Fprintln(s.cluster.Env.Stderr, "note:", plain.Line(fmt.Sprintf(format, a...)))
}

// askTimers describes the members by what every administrator may ask them.
func (s *survey) askTimers(ctx context.Context) error {
	answer, err := s.cluster.Do(ctx, client.Request{Verb: client.VerbMembers})
	if err != nil {
		return err
	}
	var others []*client.Status
	if err := json.Unmarshal(answer.Data, &others); err != nil {
		return err
	}
	for _, status := range append(others, s.cluster.Status) {
		if status == nil {
			continue
		}
		var text string
		for _, name := range adminapi.TimerNames {
			if value := status.Parameters[name]; value != "" {
				text += name + " " + value + "\n"
			}
		}
		if text, err = (adminapi.Host{}).Rewrite(text, adminapi.Change{Voters: s.Voters}); err != nil {
			return err
		}
		s.Hosts = append(s.Hosts, adminapi.Host{Name: status.Node, Lines: strings.Split(text, "\n")})
	}
	return nil
}

// presentMembership returns the nodes, timers and links of the running cluster.
func presentMembership(ctx context.Context, env *cli.Env) (clusterfile.Membership, error) {
	s, err := newSurvey(ctx, env, "not in the export")
	if err != nil {
		return clusterfile.Membership{}, err
	}
	m := s.Membership()
	for _, h := range s.Hosts {
		if len(h.Withheld) > 0 {
			s.note("lines of ha.cf on %s may hold a secret, and are not in the export: %s", h.Name, strings.Join(h.Withheld, ", "))
		}
	}
	wanted, _ := m.Wanted("", s.Running)
	_, lines := s.Unmet(wanted)
	for _, l := range lines {
		s.note("the nodes differ, so applying the export would change: %s %s", l.Sign, l.Text)
	}
	return m, nil
}

// ReadClusterKey returns the keys that the flag --authkey refers to, or else those of a file in dir, or nil.
// A reference leads to one key, or to a whole authkeys.
func ReadClusterKey(f *clusterfile.File, flag, dir string) (*link.Keys, error) {
	reference := flag
	switch {
	case flag != "" && !clusterfile.IsKeyReference(flag):
		return nil, exitcode.Errorf(exitcode.Usage, "--authkey takes a reference, file:///PATH or env://NAME, and never the key")
	case flag != "":
		dir = "."
	case f == nil || f.Membership().Key == "":
		return nil, nil
	default:
		reference = f.Membership().Key
	}
	var keys *link.Keys
	text, err := clusterfile.ReadReference(reference, dir)
	switch {
	case err != nil:
		err = unreadKey{err, err}
	case strings.Contains(text, "\n"):
		keys, _, err = authkeys.Parse(strings.NewReader(text), reference)
	case strings.ContainsAny(text, " \t\r#"):
		err = errors.New("the key is not one word")
	default:
		keys, _, err = authkeys.Parse(strings.NewReader("auth 1\n1 aes-gcm "+text), reference)
	}
	switch {
	case err == nil:
		return keys, nil
	case flag != "":
		return nil, exitcode.Errorf(exitcode.DataErr, "--authkey: %v", err)
	}
	d := diag.New(f.Name, f.Line("authkey"), diag.Error, "all nodes need the same key; make one with: head -c 32 /dev/urandom | base64", "authkey: "+err.Error())
	if unread, ok := errors.AsType[unreadKey](err); ok {
		return nil, refused(unreadKey{diag.Errors{d}, unread.cause})
	}
	return nil, refused(diag.Errors{d})
}

// unreadKey is the error of a key that is not on this machine.
type unreadKey struct {
	error
	cause error
}

// checkMembership finds the mistakes in the part of a file that lives in ha.cf. It needs no cluster.
func checkMembership(f *clusterfile.File) []diag.Diagnostic { return f.CheckMembership() }

// hostChange is what a file changes in the voters, ha.cf and authkeys.
type hostChange struct {
	// lines is the difference; there is none if nothing changes.
	lines []edit.DiffLine
	// removes names the machines that go, and stops those of them that run.
	removes, stops []string
	// make carries the change out. It restarts the daemons, which ends the connections to them.
	make func(context.Context) error
}

// planMembership compares that part of the file with the running cluster. It fails for a change that cannot be made.
func (a *applier) planMembership(ctx context.Context) (change hostChange, err error) {
	m := a.file.Membership()
	if len(m.Voters())+len(m.Timers) == 0 && !m.NamesLinks() && cmp.Or(a.authkey, m.Key) == "" {
		return change, nil
	}
	s, err := newSurvey(ctx, a.Env, "not compared with "+a.file.Name)
	if err != nil {
		return change, err
	}
	c, p := s.cluster, rollout.Plan{Title: "Apply " + a.file.Name, Stop: true}
	c.Force = a.Force
	wanted, ds := m.Wanted(a.file.Name, s.Running)
	if s.denied != nil {
		if wanted, ds = (adminapi.Change{Voters: wanted.Voters, Timers: wanted.Timers}), nil; wanted.Timers != nil {
			err = s.askTimers(ctx)
		}
	}
	if err := cmp.Or(err, diag.Refusal(ds)); err != nil {
		return change, exitcode.Errorf(exitcode.Config, "%w\nNothing was changed.", err)
	}
	a.warn(ds)
	p.Change, change.lines = s.Unmet(wanted)
	if p.Voters != nil {
		p.Remove = s.Unlisted(p.Voters)
		for _, name := range p.Remove {
			if change.removes = append(change.removes, "node "+name); c.Status.View.Has(name) {
				change.stops = append(change.stops, name)
			}
		}
	}
	if s.denied == nil {
		if err := a.planKey(s, &p); err != nil {
			return change, err
		}
	}
	if p.NewKey != nil || p.Finish {
		change.lines = append(change.lines, edit.DiffLine{Sign: "~", Text: "authkey: a new key"})
	}
	change.make = func(ctx context.Context) error {
		if err := cmp.Or(s.denied, ctx.Err()); err != nil {
			return err
		}
		if err := c.Carry(ctx, p); err != nil {
			return err
		}
		for _, name := range slices.Sorted(maps.Keys(p.Voters)) {
			if _, voted := s.Voters[name]; !voted && !c.Running(name) {
				c.Say("%s has a vote. Run quorate init --file there, and start it.", name)
			}
		}
		c.WarnOfAbsent()
		return nil
	}
	if len(change.lines) == 0 {
		c.WarnOfAbsent()
	}
	if len(change.lines) == 0 || s.denied != nil { // any administrator may see the plan
		return change, nil
	}
	return change, c.Check(ctx, p)
}

// planKey adds the rotation to the file's key. A rotation that only waits for a node is no change.
func (a *applier) planKey(s *survey, p *rollout.Plan) error {
	c := s.cluster
	keys, err := ReadClusterKey(a.file, a.authkey, a.dir)
	switch unread, isUnread := errors.AsType[unreadKey](err); {
	case isUnread: // often only the machines that were set up had it
		fmt.Fprintf(a.Env.Stderr, "warning: the key is not compared: %s:%d: authkey: %s\n", a.file.Name, a.file.Line("authkey"), plain.Line(unread.cause.Error()))
		a.keyUnread = true
		return nil
	case keys == nil:
		return err
	case len(c.Reports) == 0:
		s.note("the key is not compared, because the daemon here runs version 0.3.0")
		return nil
	}
	if p.NewKey, p.Finish = c.KeyChange(*keys); p.Finish && len(c.Awaited(slices.Concat(c.Rotating().Without, p.Remove))) > 0 {
		p.Finish = false
		c.WarnOfRotation(*c.Rotating())
	}
	return nil
}
