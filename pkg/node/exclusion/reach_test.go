package exclusion

import (
	"strings"
	"testing"
	"time"
)

func TestOutOfReach(t *testing.T) {
	for agent, want := range map[string]bool{
		"ocf:heartbeat:podman": true, "ocf:heartbeat:VirtualDomain": true, "ocf:site:docker": true,
		"ocf:heartbeat:lxd-info": false, "ocf:heartbeat:nginx": false,
		"systemd::docker": false, "lsb::lxc": false, "stonith::vmware": false,
	} {
		if w := strings.Split(agent, ":"); OutOfReach(w[0], w[1], w[2]) != want {
			t.Errorf("%s: want %t", agent, want)
		}
	}
}

func TestReleaseFor(t *testing.T) {
	const s = time.Second
	for stop, want := range map[time.Duration]time.Duration{
		0: 0, s / 2: s, s: 2 * s, 2 * s: 3 * s, 4 * s: 5 * s, 20 * s: 25 * s, 21 * s: 27 * s, 40 * s: 50 * s, 90 * s: 100 * s, 90*s + 1: 101 * s,
	} {
		if got := ReleaseFor(stop); got != want {
			t.Errorf("ReleaseFor(%v) = %v, want %v", stop, got, want)
		}
	}
}

func TestReleaseForFitsThePlan(t *testing.T) {
	for stop := time.Second; stop < 2*time.Minute; stop += 700 * time.Millisecond {
		var p Plan
		p.Bound = time.Second
		p.Terms.Holds = map[string]time.Duration{"vm": ReleaseFor(stop) - p.Bound}
		if allowed := p.Allows("vm"); allowed < stop {
			t.Errorf("a stop of %v is forced after %v", stop, allowed)
		}
	}
}
