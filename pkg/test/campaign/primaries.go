package campaign

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/workload"
)

// loopback is where a node's own server answers, also during a partition.
var loopback = netip.MustParseAddr("127.0.0.1")

// primaries asks the server on each node for its role.
type primaries struct {
	cancel    context.CancelFunc
	observers sync.WaitGroup

	mu   sync.Mutex
	seen []workload.Run
}

func watchPrimaries(nodes []*lab.Node) *primaries {
	ctx, cancel := context.WithCancel(context.Background())
	p := &primaries{cancel: cancel}
	for _, n := range nodes {
		p.observers.Go(func() { p.observe(ctx, n) })
	}
	return p
}

func (p *primaries) stop() {
	p.cancel()
	p.observers.Wait()
}

func (p *primaries) observe(ctx context.Context, n *lab.Node) {
	db := workload.OpenPostgres(n, loopback, 5*time.Second)
	defer db.Close()
	// A primary stays one until it exits, so its start time identifies the run.
	runOf := map[string]int{}
	every(ctx, chaosInterval, func() {
		asked, started := time.Now(), ""
		if db.QueryRow("select pg_postmaster_start_time()::text where not pg_is_in_recovery()").Scan(&started) != nil {
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		if _, known := runOf[started]; !known {
			runOf[started] = len(p.seen)
			p.seen = append(p.seen, workload.Run{Node: n.Name(), First: time.Now(), Phase: workload.Running})
		}
		p.seen[runOf[started]].Last = asked
	})
}

func (p *primaries) runs() []workload.Run {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.seen)
}
