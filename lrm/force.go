package lrm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// force takes a resource away without its agent, and returns what can be observed afterwards.
// For most services that is nothing: their stop has to succeed.
func (l *LRM) force(ctx context.Context, op lrmcore.Op) lrmcore.Result {
	r := lrmcore.Result{Op: op, LastRun: time.Now()}
	rel, can := l.releaser(&op)
	if can && l.cfg.Forcing != nil {
		l.cfg.Forcing(op)
	}
	switch _, located := agents.AddressOf(op.Class, op.Provider, op.Type, op.Params); {
	case !can:
		l.mounts.ThawBriefly(ctx, op)
		l.mounts.ThawIfStuck(op.Resource)
		if l.kill(ctx, &r.Op); l.scripts.DatabaseGone(&r.Op) {
			r.Seen = lrmcore.ServerGone
			return r
		}
	case lrmcore.IsMount(&op):
		l.mounts.BeforeUnmount(&op)
		l.mounts.ThawBriefly(ctx, op)
		l.units.RecordWrapperStops(ctx)
		if err := l.mounts.Force(&op, rel); err != nil {
			r.Seen, r.ExitReason = lrmcore.Present, fmt.Sprintf("taking it away by force: %v", err)
			return r
		}
	case !agents.IsAddress(op.Class, op.Provider, op.Type) || agents.Understood(op.Class, op.Provider, op.Type, op.Params):
		r.Seen, r.ExitReason = l.removeAddress(&op)
		return r
	case located: // that helps, but there may be more to the resource
		_, r.ExitReason = l.removeAddress(&op)
		fallthrough
	default:
		l.kill(ctx, &r.Op)
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, 4*lrmcore.ProofPause)
	defer cancel()
	r.Seen, r.ExitReason = l.awaitGone(ctx, &r.Op)
	return r
}

func (l *LRM) releaser(op *lrmcore.Op) (agents.Releaser, bool) {
	agent, _ := l.cfg.Registry(op.Class, op.Provider, op.Type)
	if rel, can := agent.(agents.Releaser); can {
		return rel, true
	}
	return agents.LookupReleaser(op.Class, op.Provider, op.Type)
}

// removeAddress takes an address off its interface, or calls the Releaser of a program's own agent.
func (l *LRM) removeAddress(op *lrmcore.Op) (lrmcore.Observation, string) {
	rel, _ := l.releaser(op) // the caller knows that there is one
	if err := rel.Release(l.forceEnv(op)); err != nil {
		return lrmcore.Present, fmt.Sprintf("taking it away by force: %v", err)
	}
	return lrmcore.AddressGone, ""
}

func (l *LRM) forceEnv(op *lrmcore.Op) agents.Env {
	env := l.agentEnv(op)
	env.Stderr = &proc.Lines{Each: func(line string) {
		l.cfg.Logger.Warn(fmt.Sprintf("%s: forced release: %s", op.Resource, line))
	}}
	return env
}

// Force takes a resource away that a manager with this configuration has started. It returns nil
// if that alone proves the release. It changes no journal.
func Force(ctx context.Context, cfg Config, op lrmcore.Op) error {
	if r := bare(cfg).force(ctx, op); !lrmcore.Proves(&lrmcore.Result{Seen: r.Seen}, false) {
		return errors.New(cmp.Or(r.ExitReason, "only its stop can prove its release"))
	}
	return nil
}

// Kill kills the processes of a resource that a manager with this configuration has
// started. It changes no journal.
func Kill(ctx context.Context, cfg Config, op lrmcore.Op) { bare(cfg).kill(ctx, &op) }

// kill kills the processes of a resource, and waits briefly until they are gone.
func (l *LRM) kill(ctx context.Context, op *lrmcore.Op) {
	short, cancel := context.WithTimeout(ctx, proc.KillWait)
	l.units.Find(short, op)
	cancel()
	if l.units.Of(op) != "" {
		l.units.Force(ctx, op)
	}
	l.scripts.Force(ctx, op)
}
