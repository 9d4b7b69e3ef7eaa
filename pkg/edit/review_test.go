package edit

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func TestSimultaneousChangesAllGetThrough(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const editors = 100
		var version atomic.Int32
		var wg sync.WaitGroup
		for range editors {
			wg.Go(func() {
				change := func() error {
					read := version.Load()
					time.Sleep(300 * time.Millisecond)
					if !version.CompareAndSwap(read, read+1) {
						return exitcode.Errorf(exitcode.Old, "%w", cib.ErrMoved)
					}
					return nil
				}
				for attempts := new(Attempts); attempts.Again(t.Context(), change()); {
				}
			})
		}
		if wg.Wait(); version.Load() != editors {
			t.Errorf("%d of %d changes were made", version.Load(), editors)
		}
	})
}
