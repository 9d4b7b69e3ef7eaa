package daemon

import (
	"log/slog"
	"net/netip"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/lrm/lrmcore"
)

// An address never outlasts the takeover where whole seconds allow it, and from
// 5 s on never ends before the lease that nobody confirms any more.
func TestAddressLifetime(t *testing.T) {
	for d := 100 * time.Millisecond; d <= 60*time.Second; d += 100 * time.Millisecond {
		timing, err := agree.NewTiming(agree.TimingOptions{Keepalive: d / 3, Deadtime: d})
		if err != nil {
			t.Fatal(err)
		}
		life := time.Duration(addressLifetime(timing, 0)) * time.Second
		if over := life + kernelSlack + timing.Margin - timing.Takeover; over > 0 && life > time.Second {
			t.Errorf("deadtime %v: an address lasts %v longer than the takeover %v", d, over, timing.Takeover)
		}
		rest := max(0, life-timing.Lease-timing.EchoAge) // confirmed renews when this is over
		if last := life - rest; d >= 5*time.Second && last < timing.Lease {
			t.Errorf("deadtime %v: an address ends after %v, its lease after %v", d, last, timing.Lease)
		}
		if life >= 16*time.Second && life+2048*time.Millisecond+kernelSlack > timing.Takeover {
			t.Errorf("deadtime %v: a lifetime of %v does not allow for timer steps of 2 s", d, life)
		}
		if timing.Slack() <= 0 {
			t.Errorf("deadtime %v: rule 31 leaves %v", d, timing.Slack())
		}
	}
	ten, err := agree.NewTiming(agree.TimingOptions{Keepalive: 3 * time.Second, Deadtime: 10 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		age  time.Duration
		want int
	}{{0, 9}, {30 * time.Millisecond, 9}, {time.Second, 8}, {2 * time.Second, 7}, {6 * time.Second, 3}, {time.Minute, 1}} {
		if got := addressLifetime(ten, c.age); got != c.want {
			t.Errorf("base %v ago: %d s, want %d", c.age, got, c.want)
		}
	}
	if over := lifetimeOver(ten); over != 0 {
		t.Errorf("deadtime 10 s: over by %v", over)
	}
}

// Between two renewals more is left of a lifetime than of a lease, or a renewal
// is due: the confirmation asks for one.
func TestRenewalIsAskedFor(t *testing.T) {
	timing, err := agree.NewTiming(agree.TimingOptions{Keepalive: 75 * time.Millisecond, Deadtime: 300 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	a := newAddresses(nil, timing, slog.New(slog.DiscardHandler))
	asked := func() bool {
		a.confirmed()
		select {
		case <-a.wake:
			return true
		default:
			return false
		}
	}
	if asked() {
		t.Error("a renewal although there is no address")
	}
	a.any.Store(true)
	for _, c := range []struct {
		ago  time.Duration
		want bool
	}{{100 * time.Millisecond, false}, {800 * time.Millisecond, true}} {
		a.renewed.Store(ccm.Boottime() - int64(c.ago))
		if got := asked(); got != c.want {
			t.Errorf("renewed %v ago: asked %v", c.ago, got)
		}
	}
}

// An address whose lifetime ended because this process was late costs the node all it
// has; one that an agent or an administrator removed does not.
func TestExpiredAddress(t *testing.T) {
	ip, other := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	one, both, none := map[netip.Addr]bool{ip: true}, map[netip.Addr]bool{ip: true, other: true}, map[netip.Addr]bool{}
	at := func(s float64) int64 { return int64(s * float64(time.Second)) }
	a := newAddresses(nil, agree.Timing{}, slog.New(slog.DiscardHandler))
	a.held["ip"] = ip
	for i, c := range []struct {
		leased, found map[netip.Addr]bool
		now           float64
		want          bool
	}{
		{one, one, 1, false},
		{one, none, 3, true},     // it had ended at 2
		{one, none, 9, false},    // that is known
		{both, both, 10, false},  //
		{both, one, 10.5, false}, // somebody removed the other one
		{both, one, 20, false},   // and this process is late for nothing that it had
		{both, none, 30, true},
		{one, one, 40, false},
	} {
		if got := a.expired(c.leased, c.found, at(c.now), at(c.now+1)); got != c.want {
			t.Errorf("look %d: %v", i, got)
		}
	}
	// A stop that fails after it has removed the address.
	a.before(lrmcore.Op{Resource: "ip", Name: "stop"})
	if a.expired(one, none, at(60), at(61)) {
		t.Error("a failed stop counts as an end of the lifetime")
	}
}
