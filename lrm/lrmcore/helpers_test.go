package lrmcore

import (
	"slices"
	"time"

	"github.com/quorate/quorate/cib"
)

func act(resource, name string) Op {
	return Op{Resource: resource, Class: "ocf", Provider: "quorate", Type: "actor", Name: name, Timeout: time.Minute}
}

func every(resource, name string, interval time.Duration) Op {
	o := act(resource, name)
	o.Interval = interval
	return o
}

func op(typ, name string) Op {
	return Op{Resource: "r1", Class: "ocf", Provider: "test", Type: typ, Name: name, Timeout: 10 * time.Second}
}

// stopRules describe a [StopPlan] by the names of the resources.
type stopRules struct {
	requires      map[string][]string
	keep, demotes []string
}

// plan has one deadline for everything.
func (r stopRules) plan(now time.Time, limit time.Duration) StopPlan {
	timeout := limit + 3*time.Second
	plan := StopPlan{Rule: func(op *Op, _ bool) StopRule {
		return StopRule{Begin: now, Force: now.Add(limit), StopTimeout: timeout, DemoteTimeout: timeout,
			Keep: slices.Contains(r.keep, cib.BaseID(op.Resource)), Demote: slices.Contains(r.demotes, cib.BaseID(op.Resource))}
	}}
	if r.requires != nil {
		plan.Requires = func(name string) []string { return r.requires[name] }
	}
	return plan
}
