package e2e

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

var steadyTime = flag.Duration("steady", 30*time.Minute, "how long TestFalseTakeovers watches under each load")

// TestFalseTakeovers runs keepalived and Quorate side by side, without any fault, at their shortest
// timers and at those near 300 ms. It logs how often the address did not stay as it was.
func TestFalseTakeovers(t *testing.T) {
	needKeepalived(t)
	for _, loops := range []int{0, 2} {
		t.Run(fmt.Sprint(loops, " busy loops"), func(t *testing.T) {
			type watched struct {
				product string
				set     timers
				g       *guideLab
				sampler *lab.Sampler
			}
			var all []watched
			for _, set := range []timers{shortestTimers, shortTimers} {
				for _, product := range []string{"keepalived", "quorate"} {
					all = append(all, watched{product: product, set: set, g: startProduct(t, product == "keepalived", set, false)})
				}
			}
			for range loops {
				loop := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
				must(t, loop.Start())
				t.Cleanup(func() { _ = loop.Wait() }) // it reports the kill
			}
			for i, w := range all {
				w.g.ownedByOther(virtualAddress, "")
				all[i].sampler = w.g.lab.NewSampler(virtualAddress, w.set.advert/4)
				defer all[i].sampler.Stop()
			}
			begin := time.Now()
			time.Sleep(*steadyTime)
			load, _ := os.ReadFile("/proc/loadavg")
			for _, w := range all {
				double := w.sampler.Double(begin, time.Now())
				_, pause := w.sampler.Quality()
				t.Logf("%s at deadtime %v: %d false takeovers in %v, two owners for %v (longest pause of the observer %v, load %.4s)",
					w.product, w.set.deadtime, disturbances(w.sampler.History()), *steadyTime, double, pause, load)
				if w.product == "quorate" && double > 0 {
					t.Errorf("two nodes had the address for %v at deadtime %v", double, w.set.deadtime)
				}
			}
		})
	}
}

// disturbances counts how often a sole owner lost the address or got a rival.
func disturbances(history []lab.Change) (n int) {
	for i := 1; i < len(history); i++ {
		if len(history[i-1].Owners) == 1 {
			n++
		}
	}
	return n
}
