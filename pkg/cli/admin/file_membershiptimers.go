package admin

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/edit"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// timersInForce returns the timers of each member that answers. Every administrator may ask, and every version tells.
func (s *survey) timersInForce(ctx context.Context) (map[string]adminapi.Timers, error) {
	c, err := client.Dial(s.env.RunDir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	answer, err := c.Do(ctx, &client.Request{Verb: client.VerbMembers})
	if err != nil {
		return nil, err
	}
	var others []*client.Status
	if err := json.Unmarshal(answer.Data, &others); err != nil {
		return nil, err
	}
	all := map[string]adminapi.Timers{}
	for _, status := range append(others, s.status) {
		if status == nil {
			continue
		}
		all[status.Node] = adminapi.Timers{}
		for _, name := range adminapi.TimerNames {
			// Of several values on a line the last counts.
			if words := strings.Fields(strings.ReplaceAll(status.Parameters[name], ",", " ")); len(words) > 0 {
				all[status.Node][name], _ = hacf.Time(words[len(words)-1])
			}
		}
	}
	return all, nil
}

// planTimers works out which members need other timers, and makes sure that all of them can take these.
func (s *survey) planTimers(ctx context.Context, want adminapi.Timers) (change hostChange, err error) {
	if len(want) == 0 {
		return change, nil
	}
	have, err := s.timersInForce(ctx)
	if err != nil {
		return change, err
	}
	var stale, unknown []string
	for _, node := range s.Nodes {
		if have[node] == nil {
			unknown = append(unknown, node)
		} else if len(want.Unlike(have[node])) > 0 {
			stale = append(stale, node)
		}
	}
	if len(stale) == 0 {
		if len(unknown) > 0 {
			s.note("the timers of %s are not known: no answer", strings.Join(unknown, ", "))
		}
		return change, nil
	}
	if err := s.mayRestart(unknown); err != nil {
		return change, exitcode.Errorf(exitcode.Of(err), "the timers cannot change to %v: %w. Nothing was changed.", want.Unlike(have[stale[0]]), err)
	}
	for _, node := range stale {
		_, err := adminapi.Call(ctx, s.env.RunDir, node, adminapi.Request{Action: adminapi.SetTimers, Timers: want, DryRun: true})
		switch exitcode.Of(err) {
		case exitcode.OK, exitcode.NoPerm: // any administrator may see the plan
		default:
			return change, fmt.Errorf("the timers cannot change to %v on %s: %w", want.Unlike(have[node]), node, err)
		}
	}
	return hostChange{timerDiff(want, have, stale), func(ctx context.Context) error { return s.setTimers(ctx, want, stale) }}, nil
}

// mayRestart refuses unless every voter is there, so that the others keep their quorum while one restarts.
func (s *survey) mayRestart(absent []string) error {
	for _, name := range s.Arbiters {
		if !slices.ContainsFunc(s.status.Peers, func(p ccm.PeerStatus) bool { return p.Name == name && p.Status == "active" }) {
			absent = append(absent, name)
		}
	}
	switch view := s.status.View; {
	case len(absent) > 0:
		return exitcode.Errorf(exitcode.Unavailable, "there is no answer from %s; apply the file when all nodes run, or leave the timers as they are", strings.Join(absent, ", "))
	case !view.Quorum:
		return exitcode.Errorf(exitcode.Quorum, "%s", view.Reason)
	}
	return nil
}

func timerDiff(want adminapi.Timers, have map[string]adminapi.Timers, nodes []string) (lines []edit.DiffLine) {
	for _, name := range adminapi.TimerNames {
		byValue := map[string][]string{}
		for _, node := range nodes {
			if _, differs := want.Unlike(have[node])[name]; differs {
				byValue[have[node].Text(name)] = append(byValue[have[node].Text(name)], node)
			}
		}
		for _, old := range slices.Sorted(maps.Keys(byValue)) {
			lines = append(lines, edit.DiffLine{Sign: "~", Text: fmt.Sprintf("timers: %s: %s -> %s in ha.cf on %s", name, old, want.Text(name), strings.Join(byValue[old], ", "))})
		}
	}
	return lines
}

// setTimers changes one node after the other, and stops at the first that fails.
func (s *survey) setTimers(ctx context.Context, want adminapi.Timers, nodes []string) error {
	for i, node := range nodes {
		if err := s.setTimersOn(ctx, node, want); exitcode.Of(err) == exitcode.NoPerm {
			return fmt.Errorf("the timers cannot change: %w", err)
		} else if err != nil {
			return fmt.Errorf("%s: %w\nThe new timers are not known to be in force on %s; apply the file again to finish", node, err, strings.Join(nodes[i:], ", "))
		}
		fmt.Fprintf(s.env.Stdout, "%s: the new timers are in force.\n", node)
	}
	for _, name := range s.Arbiters {
		fmt.Fprintf(s.env.Stderr, "warning: apply does not change the timers of the arbiter %s: if you have not yet, run quorate init --file there and restart it\n", name)
	}
	return nil
}

func (s *survey) setTimersOn(ctx context.Context, node string, want adminapi.Timers) error {
	call := func(ctx context.Context, req adminapi.Request) (*adminapi.Reply, error) {
		return adminapi.Call(ctx, s.env.RunDir, node, req)
	}
	if _, err := call(ctx, adminapi.Request{Action: adminapi.SetTimers, Timers: want}); err != nil {
		return err
	}
	if err := adminapi.RestartMember(ctx, node, call); err != nil {
		return err
	}
	if err := adminapi.Retry(ctx, func() error { return s.allReady(ctx) }, nil); err != nil {
		return err
	}
	runner.AwaitProbes(ctx, s.env.RunDir)
	r, err := call(ctx, adminapi.Request{Action: adminapi.Describe})
	if err == nil && (r.Host == nil || len(want.Unlike(r.Host.Timers())) > 0) {
		err = fmt.Errorf("the daemon has restarted, but not with %v", want)
	}
	return err
}

// allReady fails until every node is a member with a lease.
func (s *survey) allReady(ctx context.Context) error {
	for _, node := range s.Nodes {
		r, err := adminapi.Call(ctx, s.env.RunDir, node, adminapi.Request{Action: adminapi.Inspect})
		if err != nil {
			return err
		}
		if !r.Ready {
			return exitcode.Errorf(exitcode.Timeout, "%s has not rejoined; see its log", node)
		}
	}
	return nil
}
