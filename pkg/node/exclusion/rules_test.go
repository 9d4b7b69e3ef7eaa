package exclusion

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
)

const sample = `<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9"><configuration>
<crm_config><cluster_property_set id="o"><nvpair id="o1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
<nodes><node id="1" uname="n1"/><node id="2" uname="n2"/></nodes><resources>
<primitive id="fs" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
<meta_attributes id="m"><nvpair id="m1" name="release-timeout" value="%s"/></meta_attributes></primitive>
<primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/>
<primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
<primitive id="db-ip" class="ocf" provider="heartbeat" type="IPaddr2"/>
<clone id="caches"><primitive id="cache" class="ocf" provider="heartbeat" type="Dummy"/></clone>
</resources><constraints><rsc_colocation id="c" rsc="db-ip" with-rsc="db" score="INFINITY"/></constraints></configuration><status/></cib>`

var means = Means{Reset: true, Timing: agree.Timing{Beat: 2 * time.Second, Deadtime: 10 * time.Second, Lease: 6 * time.Second,
	StopBound: 3 * time.Second, Takeover: 10 * time.Second, Watchdog: 9 * time.Second}}

func sampleRules(t *testing.T, release string) *Rules {
	t.Helper()
	root, err := cib.Parse(fmt.Appendf(nil, sample, release), "sample")
	if err != nil {
		t.Fatal(err)
	}
	r, err := Read(root, "n1", map[string][]string{"db": {"fs"}}, time.Unix(0, 0))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func exclusive() []string { return []string{"fs", "db", "web", "ip", "db-ip"} }

func TestWhatWaitsForALostNode(t *testing.T) {
	for _, c := range []struct {
		name    string
		change  func(*Rules, *Situation)
		waiting string
		longest time.Duration
	}{
		{"release-timeout", func(*Rules, *Situation) {}, "fs db db-ip", 57 * time.Second},
		{"stonith-watchdog-timeout", func(r *Rules, _ *Situation) { r.Release = 90 * time.Second }, "fs db web db-ip", 87 * time.Second},
		{"device", func(r *Rules, _ *Situation) { r.Fencing, r.Device = true, true }, "fs db web db-ip", Unbounded},
		{"watchdog behind a device", func(r *Rules, s *Situation) { r.Fencing, r.Device, s.Watchdog = true, true, true }, "fs db db-ip", 57 * time.Second},
		{"fencing without any means", func(r *Rules, s *Situation) { r.Fencing, s.Reset = true, false }, "fs db web db-ip", Unbounded},
		{"freeze", func(r *Rules, _ *Situation) { r.Policy = "freeze" }, "fs db web ip db-ip", Kept},
		{"maintenance", func(_ *Rules, s *Situation) { s.Maintenance = true }, "fs db web ip db-ip", Kept},
	} {
		r, s := sampleRules(t, "60s"), Situation{Means: means}
		c.change(r, &s)
		terms := r.Want(s, exclusive)
		var waiting []string
		for _, id := range append(exclusive(), "cache") {
			if r.Waits(terms, id, false) {
				waiting = append(waiting, id)
			}
		}
		if got := strings.Join(waiting, " "); got != c.waiting || terms.Longest() != c.longest {
			t.Errorf("%s: %q wait for up to %v, want %q and %v", c.name, got, terms.Longest(), c.waiting, c.longest)
		}
	}
}

func TestBadReleaseTimeoutIsReported(t *testing.T) {
	for _, value := range []string{"soon", "-5s", "25h"} {
		r := sampleRules(t, value)
		if len(r.Problems) != 1 || !strings.Contains(r.Problems[0], "release-timeout of db") || r.Resources["db"].Release != 0 {
			t.Errorf("%q: %v, %q", value, r.Resources["db"].Release, r.Problems)
		}
	}
}

// While a publication is not committed, others may go by the old terms or by the new.
func TestStricterSatisfiesBoth(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	holds, modes := []time.Duration{0, time.Second, time.Minute, Unbounded, Ignored, Kept}, []Mode{"", ByDevice, ByDeadline}
	draw := func() Terms {
		return Terms{Mode: modes[rng.IntN(len(modes))], Holds: map[string]time.Duration{exclusive()[rng.IntN(2)]: holds[rng.IntN(len(holds))]},
			ByStop: []map[string]bool{nil, {"fs": true}, {"fs": true, "web": true}}[rng.IntN(3)]}
	}
	for range 2000 {
		a, b, id, address := draw(), draw(), exclusive()[rng.IntN(3)], rng.IntN(2) == 0
		if got, want := Stricter(a, b).Hold(id, address), min(a.Hold(id, address), b.Hold(id, address)); got != want {
			t.Fatalf("%s of %+v and %+v: %v, want %v", id, a, b, got, want)
		}
	}
}

func TestPassedAllowsForClockDrift(t *testing.T) {
	if Passed(time.Minute, time.Minute) || !Passed(time.Minute, 62*time.Second) || Passed(Unbounded, Kept) {
		t.Error("a hold must end after its time plus the drift, and an unbounded one never")
	}
}

func TestIgnoredStopFailureWaivesExclusion(t *testing.T) {
	text := strings.Replace(fmt.Sprintf(sample, "1s"), `<meta_attributes id="m">`,
		`<operations><op id="s" name="stop" interval="0" on-fail="ignore"/></operations><meta_attributes id="m">`, 1)
	root, err := cib.Parse([]byte(text), "sample")
	if err != nil {
		t.Fatal(err)
	}
	if r, err := Read(root, "n1", nil, time.Unix(0, 0)); err != nil || strings.Join(r.Waived, " ") != "db" {
		t.Errorf("%+v, %v", r, err)
	}
}
