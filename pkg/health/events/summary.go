package events

import (
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/health"
)

// summary is what entries need of a snapshot. It is far smaller than the policy engine's
// result, so the one that ends an incident is kept for the beginning of the next.
type summary struct {
	resources []health.Resource
	starts    map[[2]string]string
	failures  map[string][]health.Failure
	online    []nodeSummary
}

type nodeSummary struct {
	name  string
	state health.NodeState
	attrs map[string]string
}

// summarize gives the snapshot its summary, unless it has one.
func (s *Snapshot) summarize(showPending bool) error {
	if s.summary != nil {
		return nil
	}
	res, err := pengine.Schedule(s.Root, s.Time, pengine.Options{StatusOnly: true, ShowPending: showPending})
	if err != nil {
		return err
	}
	sum := &summary{starts: startKeys(res), failures: health.Failures(res)}
	for _, instances := range health.Primitives(res) {
		sum.resources = append(sum.resources, health.Describe(instances))
	}
	for _, n := range res.Nodes() {
		if n.Online() {
			sum.online = append(sum.online, nodeSummary{n.Name(), health.StateOf(n), n.Attrs()})
		}
	}
	s.summary = sum
	return nil
}

// node returns an online node, or nil.
func (s *summary) node(name string) *nodeSummary {
	for i := range s.online {
		if s.online[i].name == name {
			return &s.online[i]
		}
	}
	return nil
}

// startKeys identifies the last successful start of each resource on each node. One without a call
// only stands for a resource that a restarted daemon has kept.
func startKeys(res *pengine.Result) map[[2]string]string {
	out := map[[2]string]string{}
	for _, n := range res.Nodes() {
		for _, r := range n.History().First("lrm_resources").All("lrm_resource") {
			for _, op := range r.Children {
				if op.Get("operation") == "start" && op.Get("rc-code") == "0" && op.Get("call-id") != "0" {
					out[[2]string{r.ID(), n.Name()}] = op.Get("transition-key")
				}
			}
		}
	}
	return out
}
