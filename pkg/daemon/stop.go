package daemon

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// stopTurn lets one node at a time decide whether the others can do without it. A node shows its wish
// before it asks the members for theirs, so of two that decide at once at least one sees the other.
type stopTurn struct {
	// one is held by the request that decides for this node.
	one    sync.Mutex
	wished atomic.Bool
	// begun is closed when this daemon begins to shut down, for whatever reason.
	begun <-chan struct{}
}

func (t *stopTurn) state() client.StopState {
	wished := t.wished.Load() // a wish ends only after the stop has begun, so it is read first
	select {
	case <-t.begun:
		return client.StopBegun
	default:
	}
	if wished {
		return client.StopWished
	}
	return ""
}

// decide calls stop unless the others would lose quorum. look returns the cluster as it is now,
// and the members that did not answer.
func (t *stopTurn) decide(ctx context.Context, look func() (in health.Input, silent []string), stop func()) error {
	t.one.Lock()
	defer t.one.Unlock()
	defer t.wished.Store(false)
	for round := 1; ; round++ {
		t.wished.Store(true)
		in, silent := look()
		if in.Local == nil {
			return nil // the daemon has ended
		}
		rival := slices.ContainsFunc(in.Members, func(m *client.Status) bool { return m.Observed != nil && m.Observed.Stop == client.StopWished })
		if !rival && in.Local.View.Event != agree.EventNotPrimary { // between two views, quorum is undecided
			err := in.StopRefusal(silent)
			if err == nil {
				stop()
			}
			return err
		}
		t.wished.Store(false)
		select {
		case <-time.After(rand.N(time.Duration(min(round, 20)) * 50 * time.Millisecond)):
		case <-ctx.Done():
			return exitcode.Errorf(exitcode.TempFail, "nothing was stopped: the members kept changing or asking to stop; try again")
		}
	}
}

// stopIfSpared begins the stop of this node unless the others would lose quorum. Not for the owner goroutine.
func (o *observer) stopIfSpared(ctx context.Context, user string) error {
	d := o.d
	turn, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return o.stop.decide(turn, func() (in health.Input, silent []string) {
		for _, text := range o.members(ctx) {
			if s := new(client.Status); json.Unmarshal(text, s) == nil {
				in.Members = append(in.Members, s)
			}
		}
		local, ok := snapshot(d, func() health.Input { return health.Input{Local: d.status(), Root: d.document()} })
		if !ok {
			return in, nil
		}
		in.Local, in.Root = local.Local, local.Root
		for _, m := range in.Local.View.Members {
			if m.Name != d.opts.Self && !d.slow(m.Name) && !slices.ContainsFunc(in.Members, func(s *client.Status) bool { return s.Node == m.Name }) {
				silent = append(silent, m.Name)
			}
		}
		return in, silent
	}, func() { d.askNode(context.WithoutCancel(ctx), d.opts.Self, askStop, user) })
}
