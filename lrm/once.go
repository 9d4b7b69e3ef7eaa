package lrm

import (
	"context"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// printedLimit bounds each of the two outputs that Once returns, in bytes: enough
// for the trace of a script.
const printedLimit = 8 << 20

// Once carries one operation out without a resource manager around it: nothing
// is queued, no gate is asked and no history is kept. It is for commands that
// act beside the cluster, and returns what the agent has printed, too.
func Once(ctx context.Context, cfg Config, op lrmcore.Op) (r lrmcore.Result, stdout, stderr string) {
	l := bare(cfg)
	l.scripts.Stdout, l.scripts.Stderr = &proc.Tail{Limit: printedLimit}, &proc.Tail{Limit: printedLimit}
	r = l.execute(ctx, lrmcore.Unqueued(op, 0))
	return r, l.scripts.Stdout.Untrimmed(), l.scripts.Stderr.Untrimmed()
}

// AgentMetaData returns the OCF meta-data of an agent, as [LRM.MetaData] does.
func AgentMetaData(ctx context.Context, cfg Config, class, provider, typ string) (string, error) {
	return bare(cfg).MetaData(ctx, class, provider, typ)
}

// bare is a resource manager that does nothing by itself and has no journal.
func bare(cfg Config) *LRM {
	l := &LRM{cfg: cfg.withDefaults(), known: newTraitsCache()}
	l.attach(new(journal.Journal))
	return l
}

// CgroupOf returns the cgroup in which a manager with this configuration runs the script of a resource.
func CgroupOf(cfg Config, resource string) cgroup.Group { return bare(cfg).scripts.CgroupOf(resource) }

// InsideService reports whether this process descends from a service that an agent has started.
// The stop of that service would end it too.
func InsideService() bool { return cgroup.Own().InResource() }
