package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/fencing/devices"
)

func (a *assessment) fencing() {
	conf := devices.Read(a.Root, a.res)
	a.FencingEnabled = conf.Enabled
	notListed := map[[2]string]bool{}
	a.FenceTests = slices.DeleteFunc(a.FenceTests, func(t client.FenceTest) bool {
		notListed[[2]string{t.Device, t.Target}] = t.NotListed
		d := conf.Device(t.Device)
		return t.NotListed || d == nil || d.Disabled || !conf.Enabled
	})
	slices.SortFunc(a.FenceTests, func(x, y client.FenceTest) int {
		return cmp.Or(cmp.Compare(x.Target, y.Target), cmp.Compare(x.Device, y.Device), y.At.Compare(x.At))
	})
	// For a minute after a test has passed to another node, both report it.
	a.FenceTests = slices.CompactFunc(a.FenceTests, func(x, y client.FenceTest) bool { return x.Target == y.Target && x.Device == y.Device })
	switch {
	case !conf.Enabled:
		if slices.ContainsFunc(conf.Devices, func(d *devices.Device) bool { return !d.Disabled }) {
			a.Findings.Add(Warning, "fencing-off", "", "fence devices are configured, but fencing is disabled", "quorate fence enable")
		}
		return
	case a.Root.Path("configuration", "crm_config") == nil: // hidden from this account
		return
	case len(conf.Devices) == 0 && conf.Watchdog == "":
		level := Warning
		if len(a.res.Top()) > 0 {
			level = Degraded
		}
		a.Findings.Add(level, "no-fence-device", "", "fencing is enabled and there is no fence device, so no resource is started or moved", "quorate fence add, or quorate fence disable if the nodes share no data")
		return
	}
	for _, text := range conf.Problems {
		a.Findings.Add(Warning, "fence-config", "", text, "correct the device with quorate resource set")
	}
	for _, n := range clusterNodes(a.res) {
		name := n.Name()
		usable := slices.ContainsFunc(conf.Plan(name).Steps, func(s devices.Step) bool {
			return !slices.ContainsFunc(s.Uses, func(u devices.Use) bool { return notListed[[2]string{u.Device, name}] })
		})
		if !usable && conf.Watchdog == "" {
			a.Findings.Add(Degraded, "unfenceable", name, fmt.Sprintf("no fence device can fence %s: if it fails, nothing takes over", name), fmt.Sprintf("quorate fence add NAME AGENT --node %s; quorate why %[1]s shows the details", name))
		}
	}
	for _, t := range a.FenceTests {
		if t.Error != "" {
			a.Findings.Add(Degraded, "fence-test-failed", t.Device, fmt.Sprintf("fence device %s failed its test for %s from %s (%s): %s", t.Device, t.Target, t.From, LastSuccess(t, a.Now), t.Error),
				"check the device and its parameters, then run: quorate fence test "+t.Device)
		}
	}
}

// LastSuccess says how long ago a fence test last passed.
func LastSuccess(t client.FenceTest, now time.Time) string {
	if t.LastSuccess.IsZero() {
		return "no success on record"
	}
	return "last success " + Age(now.Sub(t.LastSuccess)) + " ago"
}
