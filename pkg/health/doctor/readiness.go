package doctor

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/readiness"
)

const (
	// freshFor is the age up to which a result may be that of the round which the doctor asked for.
	freshFor = 25 * time.Second
	// offlinePatience bounds the checks of a node without a daemon.
	offlinePatience = 20 * time.Second
)

// readiness takes the result of the round that the daemon has just run, or runs one if it is down.
func (in inspector) readiness(ctx context.Context) {
	var ready *finding.Readiness
	if in.Status == nil {
		round := readiness.Round{Node: in.Name, HeartbeatDir: filepath.Join(in.ConfigDir, "resource.d"), Asked: true, Offline: true, Patience: offlinePatience}
		if result, err := round.Run(ctx, in.Root); err == nil {
			ready = &result.Readiness
		}
	} else if in.Status.Observed != nil {
		ready = in.Status.Observed.Readiness
	}
	if ready == nil || time.Since(ready.At) > freshFor {
		in.Findings.Add(finding.RoundUnfinished, in.Name)
	}
	if ready == nil {
		return
	}
	for _, o := range ready.Obstacles {
		kind := finding.Unfit.Mild(true) // the health model knows whether the node is needed
		switch o.Cause {
		case finding.AgentMissing:
			kind = finding.LacksAgent
		case finding.SecretMissing:
			kind = finding.LacksSecret
		}
		in.Findings.Add(kind.Because(o.Cause), o.Resource, in.Name, o.Text, o.Remedy)
	}
	in.Unchecked = ready.Unchecked
	for _, o := range ready.Unchecked {
		if o.Cause == finding.CheckHangs {
			in.Findings.Add(finding.Hanging, in.Name, o.Resource, o.Text, o.Remedy)
		}
	}
}

func refuted(all []*Inspection, f finding.Finding) bool {
	return slices.ContainsFunc(all, func(in *Inspection) bool {
		return (&finding.Readiness{Unchecked: in.Unchecked}).Refutes(finding.Obstacle{Resource: f.Subject, Cause: f.Cause})
	})
}

// mergeObstacle reports whether a list has the obstacle of a node already, from the health model.
// If the doctor has a code of its own for it, the entry there gets that code and its level.
func mergeObstacle(list finding.List, f finding.Finding) (found bool) {
	for i, g := range list {
		if f.Cause != "" && g.Is(finding.Unfit) && g.Cause == f.Cause && g.Subject == f.Subject && g.Object == f.Object {
			if found = true; !f.Is(finding.Unfit) {
				list[i].Level, list[i].Code = f.Level, f.Code
			}
		}
	}
	return found
}

// withoutEchoes drops the report that another machine has an address, if that is a node which says so itself.
func withoutEchoes(list finding.List) finding.List {
	outside := map[string]bool{}
	for _, f := range list {
		outside[f.Object] = outside[f.Object] || f.Is(finding.RunsOutside)
	}
	return slices.DeleteFunc(list, func(f finding.Finding) bool { return f.Is(finding.AddressTaken) && outside[f.Object] })
}
