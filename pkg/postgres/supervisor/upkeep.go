package supervisor

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/datadir"
	"github.com/quorate/quorate/pkg/postgres/server"
)

const surveyInterval = 5 * time.Second

// upkeep is the state of the work that a running server needs besides the core's actions.
type upkeep struct {
	configured, surveyed, mirrored time.Time
	survey                         server.Survey
	// applied is the digest of the definition that the last survey has found loaded.
	applied                                          string
	slots                                            datadir.Slots
	mirroredFor                                      []string
	lostSlots, holdingSlots, invalidSlots, keptAside []string
	// prepared means that this primary has its replication role, and its first checkpoint has been asked for.
	prepared bool

	// comparing is the primary of the last comparison that was begun.
	comparing  postgres.Upstream
	comparison postgres.Comparison
	// flowing is when a standby last streamed, or had no reason to.
	compared, flowing, nudged time.Time
	// outgrown means that the primary has higher limits, so the next start must raise them.
	outgrown bool
	// created lasts from initdb until the first survey of the primary.
	created bool
}

// forgetRun drops what was true of a server that is ending or changing its role.
func (s *supervisor) forgetRun() {
	s.abandon(observing, surveying, mirroring, binding, restarting, replicating, configuring, task(postgres.Compare))
	s.surveyed, s.mirrored, s.prepared, s.comparison, s.flowing = time.Time{}, time.Time{}, false, postgres.Comparison{}, time.Now()
	s.applied, s.survey.Mistake, s.survey.PendingRestart = "", "", nil
}

func (s *supervisor) maintain(ctx context.Context) {
	if s.view == nil {
		return
	}
	primary := postgres.Upstream{Node: s.record.Primary, Timeline: s.record.Timeline}
	if s.comparing != primary || s.record.Candidate != "" {
		s.abandon(task(postgres.Compare))
	}
	if s.job != nil {
		if s.job.upstream.Node != "" && s.job.upstream != primary {
			s.job.cancel()
		}
		return
	}
	state := s.seen.State
	up := state == postgres.Primary || state == postgres.Standby
	// The access rules may be why a server does not answer.
	if (up || s.troubles[observing] != nil) && time.Since(s.configured) > surveyInterval && s.due(configuring) {
		s.note(configuring, s.server.Configure(ctx))
		if s.configured = time.Now(); s.applied != s.view.spec.Digest() {
			s.stir()
		}
		return
	}
	if !up {
		if !s.silentSince.IsZero() && time.Since(s.surveyed) > surveyInterval && s.due(surveying) {
			s.check(ctx)
		}
		return
	}
	if state == postgres.Primary && s.promoted() || s.seen.Streaming && s.seen.Upstream.Timeline != 0 {
		s.mirror(ctx)
	}
	if state == postgres.Standby {
		s.keepReplaying()
	} else if bind := s.server.Bind(); bind != nil && !slices.Equal(s.seen.WaitsFor, s.record.Standbys) && s.due(binding) {
		s.spawn(ctx, binding, bind)
	}
	// A survey waits until a start or a promotion is over, so as not to slow it down.
	fresh := s.seen.Loaded && s.applied != s.view.spec.Digest() && time.Since(s.stirred) > 100*time.Millisecond
	if (fresh || !s.surveyed.IsZero() && time.Since(s.surveyed) > surveyInterval || s.surveyed.IsZero() && time.Since(s.stirred) > time.Second) && s.due(surveying) {
		s.check(ctx)
	}
}

func (s *supervisor) check(ctx context.Context) {
	instance, paused, digest := s.server.Instance, s.seen.Paused, s.applied
	if s.seen.Loaded {
		digest = s.view.spec.Digest()
	}
	s.surveyed = time.Now()
	s.spawn(ctx, surveying, func(work context.Context) (func(), error) {
		v, _, err := instance.Survey(work)
		if err != nil {
			return func() {
				if s.deaf++; !errors.Is(err, server.ErrSilent) {
					s.deaf = 0
				}
			}, err
		}
		outgrown, keptAside := false, instance.KeptAside()
		if paused { // PostgreSQL does that at a record which raises the primary's limits above this server's
			control, _ := instance.Control(work) // the next survey tries again
			for name, limit := range control.Limits {
				outgrown = outgrown || limit > v.Limits[name]
			}
		}
		return func() {
			if v.Writing == 0 || v.Writing != s.survey.Writing {
				s.written = time.Now()
			}
			if v.Mistake != s.survey.Mistake && v.Mistake != "" {
				s.server.Log("the configuration has a mistake: %s", v.Mistake)
			}
			if t := s.troubles[restarting]; t != nil && time.Since(t.since) > time.Minute {
				delete(s.troubles, restarting)
			}
			s.survey, s.applied, s.keptAside, s.deaf = v, digest, keptAside, 0
			// A new database has started as a standby, and so with initdb's limits if those are higher.
			initial := s.created && s.seen.State == postgres.Primary
			if s.created = s.created && !initial; (outgrown || initial && len(v.PendingRestart) > 0) && !s.view.unmanaged && s.due(restarting) {
				s.outgrown = outgrown
				s.restart(ctx)
			}
		}, nil
	})
}

// mirror keeps the replication slots, and on a new primary first makes what the standbys need.
func (s *supervisor) mirror(ctx context.Context) {
	if time.Since(s.mirrored) < surveyInterval && slices.Equal(s.mirroredFor, s.view.servers) && s.troubles[mirroring] == nil || !s.due(mirroring) {
		return
	}
	instance, primary, prepared, servers, source := s.server.Instance, s.seen.State == postgres.Primary, s.prepared, s.view.servers, s.source(s.seen.Upstream.Node)
	s.mirrored, s.mirroredFor = time.Now(), servers
	s.spawn(ctx, mirroring, func(work context.Context) (func(), error) {
		work, cancel := context.WithTimeout(work, server.HangTime)
		defer cancel()
		db, err := instance.Connect(work)
		if err != nil {
			return nil, err
		}
		var lost, holding, invalid []string
		if !primary {
			lost, err = s.slots.OnStandby(work, db, source, servers)
		} else if lost, err = s.slots.OnPrimary(work, db, s.self, servers); !prepared {
			err = errors.Join(err, datadir.EnsureRole(work, db, s.password))
		}
		if primary && err == nil {
			holding, invalid, err = datadir.UnusedSlots(work, db)
		}
		if err != nil {
			return nil, err
		}
		return func() {
			s.holdingSlots, s.invalidSlots = holding, invalid
			if s.lostSlots = lost; primary && !s.prepared {
				s.prepared = true
				go instance.CheckpointTimeline(ctx)
			}
		}, nil
	})
}

// keepReplaying helps a standby where PostgreSQL alone would wait.
func (s *supervisor) keepReplaying() {
	o, now := s.seen, time.Now()
	if s.promoted() && o.ReplayDelay > server.QueryPatience {
		_ = s.server.EndQueries() // it is repeated while the delay lasts
	}
	// An administrator may mend either server by hand.
	if s.comparison.Fit == postgres.Unexplained && now.Sub(s.compared) > time.Minute {
		s.comparison = postgres.Comparison{}
	}
	state := s.view.Statuses[o.Upstream.Node].State
	if o.Streaming || state != postgres.Primary && state != postgres.Standby {
		s.flowing = now
		delete(s.troubles, replicating)
		return
	}
	if now.Sub(s.stirred) < time.Second && now.Sub(s.nudged) > 30*time.Millisecond {
		s.nudged = now
		s.server.Nudge()
	}
	if now.Sub(s.flowing) > surveyInterval && o.ReplayDelay == 0 && now.Sub(s.compared) > surveyInterval {
		s.comparison = postgres.Comparison{} // the primary may have removed WAL
		s.note(replicating, fmt.Errorf("no WAL comes from %s; see the log in %s", o.Upstream.Node, s.server.LogDir))
	}
}
