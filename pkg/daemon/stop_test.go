package daemon

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func TestSimultaneousStopsLeaveAQuorum(t *testing.T) {
	for nodes, want := range map[int]int32{2: 2, 3: 1, 4: 1, 5: 2, 9: 4} {
		synctest.Test(t, func(t *testing.T) {
			common := client.Status{View: ccm.View{Quorum: true}}
			turns, begin := make([]stopTurn, nodes), make([]context.CancelFunc, nodes)
			for i := range nodes {
				var life context.Context
				life, begin[i] = context.WithCancel(t.Context())
				turns[i].begun = life.Done()
				common.View.Members = append(common.View.Members, ccm.Member{Name: fmt.Sprint("n", i)})
				common.Electorate = append(common.Electorate, agree.Elector{Name: fmt.Sprint("n", i), Votes: 100, Counts: true})
			}
			var stopped atomic.Int32
			var wg sync.WaitGroup
			for self := range nodes {
				look := func() (health.Input, []string) {
					in := health.Input{Root: cib.New("cib")}
					for i := range nodes {
						st := common
						st.Node, st.Observed = fmt.Sprint("n", i), &client.Observed{Stop: turns[i].state()}
						if i == self {
							in.Local = &st
						} else {
							in.Members = append(in.Members, &st)
						}
					}
					time.Sleep(5 * time.Millisecond) // the answers are out of date when they arrive
					return in, nil
				}
				wg.Go(func() {
					switch err := turns[self].decide(t.Context(), look, begin[self]); exitcode.Of(err) {
					case 0:
						stopped.Add(1)
					case exitcode.Unsafe:
					default:
						t.Error(err)
					}
				})
			}
			if wg.Wait(); stopped.Load() != want {
				t.Errorf("%d of %d nodes have stopped, want %d", stopped.Load(), nodes, want)
			}
		})
	}
}
