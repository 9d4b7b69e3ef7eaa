package e2e

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/workload"
)

const watchEvery = 20 * time.Millisecond

// writerHistory returns when which nodes are known to have been writers of one thing.
type writerHistory func() []workload.Run

// records is the history that a workload writer has written itself.
func (c *tableCluster) records(id string) writerHistory {
	return func() []workload.Run {
		runs, err := c.disk.Runs(id)
		must(c.t, err)
		return runs
	}
}

// watch asks each node until the test ends whether it is a writer. A node has one run,
// from its first yes to its last, so a pause hides nothing.
func (c *tableCluster) watch(writes func(context.Context, *lab.Node) bool) writerHistory {
	var (
		mu       sync.Mutex
		runs     []workload.Run
		watchers sync.WaitGroup
	)
	note := func(node string, asked time.Time) {
		mu.Lock()
		defer mu.Unlock()
		// The answer was true at some moment since the question; only that is claimed.
		if i := slices.IndexFunc(runs, func(r workload.Run) bool { return r.Node == node }); i >= 0 {
			runs[i].Last = asked
		} else {
			now := time.Now()
			runs = append(runs, workload.Run{Node: node, First: now, Last: now, Phase: workload.Running})
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	c.t.Cleanup(func() { cancel(); watchers.Wait() })
	for name, n := range c.nodes {
		watchers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(watchEvery) {
				question, done := context.WithTimeout(ctx, time.Second)
				if asked := time.Now(); writes(question, n) {
					note(name, asked)
				}
				done()
			}
		})
	}
	return func() []workload.Run {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(runs)
	}
}
