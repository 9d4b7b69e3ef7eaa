package campaign

import (
	"context"
	"fmt"

	"github.com/quorate/quorate/pkg/test/released"
)

// compareLimit bounds the ratio of the two medians. A fault falls anywhere between
// two heartbeats, so the medians of one binary differ by a few percent too.
const compareLimit = 1.05

// compare measures the address failover of two binaries. Their clusters take
// turns, fault by fault, so that both see the same load on this computer.
func (c *campaign) compare(ctx context.Context, p *Part) (err error) {
	baseline := *c
	if baseline.Binary = c.Baseline; baseline.Binary == "" {
		if baseline.Binary, err = released.Last.Binary(ctx); err != nil {
			return err
		}
	}
	sides := []*struct {
		name    string
		c       *campaign
		k       *cluster
		outages []float64
	}{{name: "baseline", c: &baseline}, {name: "current", c: c}}
	p.Setting = fmt.Sprintf("%v; %d crashes and %d partitions of the owner each; baseline %s", fast(), c.Crashes, c.Cuts, baseline.Binary)
	for _, s := range sides {
		if s.k, err = s.c.newCluster(ctx, fast()); err != nil {
			return err
		}
		defer s.k.finish(p, &err)
		if _, err := s.k.whole(ctx, s.k.names...); err != nil {
			return err
		}
	}
	double := 0.0
	for i, f := range plan(max(1, c.Crashes), c.Cuts, 0) {
		for _, s := range sides {
			r, err := s.k.round(ctx, f)
			if err != nil {
				return fmt.Errorf("%s, round %d (%s): %w", s.name, i+1, f.kind, err)
			}
			fmt.Fprintf(c.Out, "%3d %-8s %-5s dc=%-5v outage %7.1f ms  %s\n", i+1, s.name, r.Kind, r.DC, r.OutageMS, phaseText(r.Phases))
			r.Kind = s.name + "/" + r.Kind
			p.Rounds, s.outages, double = append(p.Rounds, r), append(s.outages, r.OutageMS), double+r.DoubleMS
		}
	}
	var medians []float64
	for _, s := range sides {
		d := distributionOf(s.outages)
		p.add(fmt.Sprintf("outage, %s, median of %d", s.name, d.n), d.median, "ms")
		p.add(fmt.Sprintf("outage, %s, p95", s.name), d.p95, "ms")
		medians = append(medians, d.median)
	}
	p.below("median outage, current / baseline", medians[1]/medians[0], "", compareLimit)
	p.zero("double ownership, sampled on all nodes, sum", double, "ms")
	return nil
}
