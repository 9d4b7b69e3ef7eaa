package outcome

import (
	"context"
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

// probePatience bounds the wait for probes. One that takes longer is the status's to report.
const probePatience = 20 * time.Second

// AwaitProbes returns when the status shows again what the members run, after a daemon has restarted or joined.
func AwaitProbes(ctx context.Context, runDir string) {
	ctx, cancel := context.WithTimeout(ctx, probePatience)
	defer cancel()
	c, err := client.Dial(runDir)
	if err != nil {
		return
	}
	defer c.Close()
	for quiet := 0; ; {
		look := time.Now()
		st, err := c.Status(ctx)
		if err != nil || !st.View.Quorum {
			return
		}
		root, err := c.Document(ctx)
		if err != nil {
			return
		}
		res, err := pengine.Schedule(root, look, pengine.Options{LocalOnly: true})
		if err != nil {
			return
		}
		joining := slices.ContainsFunc(res.Nodes(), func(n pengine.Node) bool { return st.View.Has(n.Name()) && !n.Online() })
		if quiet++; joining || len(unjoined(st))+len(dueProbes(res, st.View.Has)) > 0 {
			quiet = 0
		}
		if quiet == settleLooks {
			return
		}
		time.Sleep(max(pollEvery, 2*time.Since(look)))
	}
}

// directorNews bounds the wait for directors to report what has just started or stopped.
const directorNews = 5 * time.Second

// outdatedReports names the directors whose reports do not show yet where these primitives run.
func outdatedReports(root *cib.Element, res *pengine.Result, ids map[string]bool) (ops []string) {
	reports := lvs.ReadReports(root)
	for _, instances := range health.Primitives(res) {
		if !ids[instances[0].XMLID()] {
			continue
		}
		r := health.Describe(instances)
		for _, node := range r.Nodes {
			complete := func(x lvs.Report) bool {
				return x.Node == node && x.Source == lvs.Source && !slices.ContainsFunc(x.Services, lvs.ServiceReport.Pending)
			}
			if r.ID == lvs.DirectorID && !slices.ContainsFunc(reports, complete) {
				ops = append(ops, "the director on "+node)
			}
		}
		for _, x := range reports {
			if slices.ContainsFunc(x.Services, func(s lvs.ServiceReport) bool {
				return s.Virtual().String() == r.Address && s.Holder != slices.Contains(r.Nodes, x.Node)
			}) {
				ops = append(ops, "the director on "+x.Node)
			}
		}
	}
	return ops
}
