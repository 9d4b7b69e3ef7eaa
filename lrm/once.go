package lrm

import (
	"context"
	"io"

	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/lrm/journal"
)

// printedLimit bounds each of the two outputs that Once returns, in bytes: enough
// for the trace of a script.
const printedLimit = 8 << 20

// Once carries one operation out without a resource manager around it: nothing
// is queued, no gate is asked and no history is kept. It is for commands that
// act beside the cluster, and returns what the agent has printed, too.
func Once(ctx context.Context, cfg Config, op Op) (r Result, stdout, stderr string) {
	l := bare(cfg)
	l.stdout, l.stderr = &tail{limit: printedLimit}, &tail{limit: printedLimit}
	r = l.execute(ctx, core.Unqueued(op, 0))
	return r, l.stdout.untrimmed(), l.stderr.untrimmed()
}

// outputs returns where an agent prints to: both into out, and messages into errs too.
func (l *LRM) outputs(op *Op, out, errs io.Writer) (stdout, stderr io.Writer) {
	if l.stdout == nil || op.Name == "meta-data" { // which is asked for beside a start
		return out, io.MultiWriter(out, errs)
	}
	return io.MultiWriter(out, l.stdout), io.MultiWriter(out, errs, l.stderr)
}

// AgentMetaData returns the OCF meta-data of an agent, as [LRM.MetaData] does.
func AgentMetaData(ctx context.Context, cfg Config, class, provider, typ string) (string, error) {
	return bare(cfg).MetaData(ctx, class, provider, typ)
}

// bare is a resource manager that does nothing by itself and has no journal.
func bare(cfg Config) *LRM {
	return &LRM{cfg: cfg.withDefaults(), journal: &journal.Journal{},
		known: newTraitsCache()}
}
