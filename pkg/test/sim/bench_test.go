package sim

import (
	"fmt"
	"testing"
)

// The campaign's runs, one simulated hour each.
func BenchmarkCampaign(b *testing.B) {
	for _, nodes := range campaignSizes {
		b.Run(fmt.Sprint(nodes), func(b *testing.B) {
			b.ReportAllocs()
			begun, hours, faults := processorTime(), 0.0, 0
			for i := range b.N {
				sc, err := CampaignPlan(nodes).Scenario(uint64(i+1), runLength)
				if err != nil {
					b.Fatal(err)
				}
				r, err := Run(sc, Options{Seed: uint64(i + 1)})
				if err != nil || r.Violation != nil {
					b.Fatal(err, r.Violation)
				}
				hours += r.Time.Hours()
				faults += r.Faults
			}
			cpu := (processorTime() - begun).Hours()
			b.ReportMetric(hours/cpu, "hours/CPU-h")
			b.ReportMetric(float64(faults)/cpu/3600, "faults/CPU-s")
		})
	}
}
