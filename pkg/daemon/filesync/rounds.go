package filesync

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/finding"
)

// The pauses between two rounds: while a change is under way, while it waits for a voter or there is none, and after a failure.
const (
	busyPause   = 200 * time.Millisecond
	idlePause   = time.Second
	failedPause = 3 * time.Second
)

// round is what a voter has learned by asking the others once.
type round struct {
	self string
	view ccm.View
	record
	// reports are from the others that have answered.
	reports map[string]*adminapi.Report
	// outside tells that this voter has had no quorum for a deadtime.
	outside bool
}

// Run passes the edition on and follows it, until ctx ends or the daemon restarts.
func (k *Keeper) Run(ctx context.Context) {
	var reports map[string]*adminapi.Report
	var seen ccm.Instance
	quorate := time.Now()
	for {
		view, changed := k.Cluster.View()
		k.mu.Lock()
		k.noteRemoval(view)
		err := k.update(nil)
		r := round{self: k.Self, view: view, record: k.record}
		k.mu.Unlock()
		if view.Quorum || len(r.pending()) == 0 {
			quorate = time.Now()
		}
		r.outside = time.Since(quorate) > k.Deadtime
		if view.Instance != seen || len(r.pending()) > 0 {
			seen, reports = view.Instance, nil
		}
		var next <-chan time.Time
		if len(r.Edition) > 0 { // a cluster that has never had a change stays asleep
			reports = k.askAll(ctx, r.Edition, reports)
			r.reports = reports
			pause, restarted := k.follow(ctx, r, err)
			if restarted {
				return
			}
			next = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-k.wake:
		case <-next:
		}
	}
}

// askAll exchanges editions with the voters that are heard, unless an earlier report shows that they have this one.
func (k *Keeper) askAll(ctx context.Context, e adminapi.Edition, earlier map[string]*adminapi.Report) map[string]*adminapi.Report {
	peers := k.Cluster.Peers()
	answers := make([]*adminapi.Report, len(peers))
	var asking sync.WaitGroup
	for i, p := range peers {
		switch known := earlier[p.Name]; {
		case p.Name == k.Self || p.Status != "active":
		case known != nil && known.Edition.Covers(e):
			answers[i] = known
		default:
			asking.Go(func() { answers[i], _ = k.Ask(ctx, p.Name, &adminapi.Sync{Edition: e}) }) // the next round asks again
		}
	}
	asking.Wait()
	reports := map[string]*adminapi.Report{}
	for i, r := range answers {
		if r != nil {
			reports[peers[i].Name] = r
		}
	}
	return reports
}

// follow takes the next step, if there is one, and returns the pause before the next round.
func (k *Keeper) follow(ctx context.Context, r round, err error) (pause time.Duration, restarted bool) {
	var found finding.List
	pause = idlePause
	if slices.Contains(r.pending(), adminapi.PartKey) && err == nil {
		var awaited []string
		if awaited, err = k.rotate(ctx, r); len(awaited) == 0 {
			pause = busyPause
		}
		for _, name := range awaited {
			found.Add(finding.OldKeyAccepted, name)
		}
	}
	own := adminapi.Report{Pending: r.pending()}
	if own.Restarts() {
		pause = busyPause
	}
	turn := own.Restarts() && r.isTurn() && (r.outside || k.Machine.Settled())

	k.mu.Lock()
	defer k.mu.Unlock()
	for _, theirs := range r.reports {
		if err == nil {
			err = k.update(theirs.Edition)
		}
	}
	// A voter that has brought a newer edition meanwhile may have taken this one for not restarting.
	if turn && err == nil && r.Edition.Covers(k.Edition) {
		k.restarting = true
		k.mu.Unlock()
		err = k.Machine.Restart(ctx, r.Edition.HACF(own.Pending...))
		k.mu.Lock()
		if k.restarting = err == nil; k.restarting {
			return 0, true
		}
	}
	if err != nil {
		if k.failure != err.Error() {
			k.Log.Error(fmt.Sprintf("a change of ha.cf or authkeys is not in force here, and is tried again: %v", err))
		}
		k.failure, k.failures, pause = err.Error(), k.failures+1, failedPause
	}
	if k.failure != "" {
		found.Add(finding.ChangeFails, k.Self, k.failure)
	}
	k.findings.Store(&found)
	return pause, false
}

// isTurn reports whether this voter may restart. Until some voter runs with the change, only the
// first may, so that a change which ends a daemon ends no second one. Then members go by their names.
func (r round) isTurn() bool {
	var newest adminapi.Entry
	for part, entry := range r.Edition {
		if part != adminapi.PartKey && entry.Serial > newest.Serial {
			newest = entry
		}
	}
	tried := slices.ContainsFunc(slices.Collect(maps.Values(r.reports)), func(theirs *adminapi.Report) bool { return !theirs.Restarts() })
	if !r.view.Quorum { // its old file may be what keeps it out
		return tried && r.outside
	}
	for _, m := range slices.Concat(r.view.Members, r.view.PresentArbiters) {
		if theirs := r.reports[m.Name]; m.Name != r.self && (theirs == nil || !theirs.Ready || tried && m.Name < r.self && theirs.Restarts() && theirs.Failures == 0) {
			return false
		}
	}
	return tried || newest.First == r.self
}
