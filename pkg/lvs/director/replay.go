package director

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
)

// replayer sends this director's connections to the others: to one that asks, because the
// kernel never repeats an idle connection; and when an address leaves, because the kernel
// holds new ones back for up to two seconds.
type replayer struct {
	done chan replay
	busy bool
	// sent counts the connections that went out for each request that is still published.
	sent map[string]int
	// left are the addresses that have gone since the last replay.
	left []netip.Addr
}

type replay struct {
	requests []string
	count    int
	err      error
}

// replayIfDue starts a replay if one is needed.
func (d *Daemon) replayIfDue(ctx context.Context) {
	p := &d.replayer
	kernel, ok := d.Kernel.(*ipvs.Kernel)
	if !ok || d.last.host.sync == "" {
		p.left = nil
		return
	}
	if p.busy {
		return
	}
	var requests []string
	if d.cluster.sent.Holds() {
		for _, r := range d.cluster.peers {
			if _, sent := p.sent[r.Request]; r.Request != "" && !sent {
				requests = append(requests, r.Request)
			}
		}
	}
	if len(requests)+len(p.left) == 0 {
		return
	}
	table := slices.DeleteFunc(d.m.Table(), func(s ipvs.Service) bool {
		return !slices.Contains(p.left, s.Addr.Addr()) && (requests == nil || !d.holds(s.Addr.Addr()))
	})
	p.busy, p.left = true, nil
	go func() {
		n, err := kernel.Replay(ctx, table)
		p.done <- replay{requests, n, err}
	}()
}

// replayed takes the end of a replay. After a failure the other director waits no longer:
// it would not get more.
func (d *Daemon) replayed(r replay) {
	p := &d.replayer
	if r.err != nil {
		d.Log(fmt.Sprintf("Not all connections were sent to the other directors: %v", r.err))
	}
	sent := map[string]int{} // a new one: the last report has the old
	maps.Copy(sent, p.sent)
	maps.DeleteFunc(sent, func(request string, _ int) bool {
		return !slices.ContainsFunc(d.cluster.peers, func(r lvs.Report) bool { return r.Request == request })
	})
	for _, request := range r.requests {
		sent[request] = r.count
	}
	p.busy, p.sent = false, sent
}
