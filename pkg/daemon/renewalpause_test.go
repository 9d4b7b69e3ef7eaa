package daemon

import (
	"testing"
	"time"

	"github.com/quorate/quorate/ccm/agree"
)

// Through three minutes of confirmations no lifetime is shorter than the lease for having been
// left alone, and from deadtime 10 on ntpd gets its two seconds at once and every minute.
func TestRenewalPause(t *testing.T) {
	for d := time.Second; d <= time.Minute; d += 100 * time.Millisecond {
		for _, o := range []agree.TimingOptions{{Keepalive: 300 * time.Millisecond}, {Keepalive: d / 3}, {Keepalive: d / 10, Watchdog: true}} {
			o.Deadtime = d
			timing, err := agree.NewTiming(o)
			if err != nil {
				t.Fatal(err)
			}
			if renewalGap(timing) < time.Second && d < 10*time.Second {
				continue
			}
			if overdueAge(timing) >= timing.Lease {
				t.Errorf("%+v: a renewal is made up for only after the lease", o)
			}
			life := time.Duration(addressLifetime(timing, 0)) * time.Second
			p := renewalPause{firstEnd: int64(life)}
			p.begin(0)
			var renewed, quiet time.Duration
			for now := timing.Beat; now < 3*time.Minute; now += timing.Beat {
				if p.skips(int64(now), int64(renewed), int64(now+timing.Lease)) {
					if renewed+life < now+timing.Lease {
						t.Fatalf("%+v: at %v the address would go before the lease ends", o, now)
					}
					continue
				}
				if now-renewed > 2*time.Second {
					quiet = now
				}
				if d >= 10*time.Second && (quiet == 0 || now-quiet > pauseEvery+3*longestGap) {
					t.Fatalf("%+v: at %v the last gap for ntpd was at %v", o, now, quiet)
				}
				renewed, p.firstEnd = now, int64(now+life)
			}
		}
	}
}
