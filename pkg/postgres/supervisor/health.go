package supervisor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/control"
)

const (
	// crashMemory is the time within which a second crash of a primary is a failure.
	crashMemory = time.Minute
	// deafSurveys is how many surveys in a row a server may leave unanswered.
	deafSurveys = 3
	// stallTime is how long one write of WAL may take.
	stallTime = time.Minute
	// electionPatience is how long a promotion waits for a server that it needs.
	electionPatience = 3 * time.Second
)

// health is what tells a server that has failed from one that will recover.
type health struct {
	// failure ends the promoted role, and keeps the server stopped until the cluster has taken that away.
	failure string
	// known is the last state of the server that was certain.
	known postgres.State
	// starting is the start that has yet to succeed.
	starting         postgres.Verb
	started, crashed time.Time
	// silentSince is when the server stopped answering. deaf counts the surveys in a row that got no answer.
	silentSince time.Time
	deaf        int
	// written is when a survey last found the WAL's disk working.
	written time.Time
	// eligible is when the server last could be promoted, or did not have to be.
	eligible time.Time
}

func (s *supervisor) fail(format string, args ...any) {
	if s.promoted() && s.view != nil && !s.view.unmanaged {
		s.failure = fmt.Sprintf(format, args...)
		s.server.Log("failed: %s", s.failure)
	}
}

func (s *supervisor) startFailed(verb postgres.Verb, err error) {
	s.note(task(verb), err)
	if s.inspected = (time.Time{}); verb == postgres.StartPrimary {
		s.fail("%s", s.troubles[task(verb)].text)
	}
}

// noteState reacts to a new state of the server that no job has caused. It skips an uncertain
// observation, because a server that is ending refuses connections while its process still exists.
func (s *supervisor) noteState(certain bool) {
	before, now := s.known, s.seen.State
	if !certain || now == before {
		return
	}
	s.known = now
	if before == postgres.Primary || before == postgres.Standby || now == postgres.Stopped {
		s.forgetRun()
	}
	switch {
	case now == postgres.Primary || now == postgres.Standby:
		s.starting = postgres.Wait
		s.abandon(task(postgres.StartStandby), task(postgres.StartPrimary), inspecting)
	case now == postgres.Stopped && s.starting != postgres.Wait:
		s.startFailed(s.starting, errors.New(s.server.LastWords(s.started)))
		s.starting = postgres.Wait
	case before == postgres.Primary:
		if time.Since(s.crashed) < crashMemory {
			s.fail("the server has ended twice within a minute: %s", s.server.LastWords(s.crashed))
		}
		s.crashed = time.Now()
	}
	if now == postgres.Stopped {
		s.inspected, s.deaf = time.Time{}, 0
	}
}

// hung goes by the patient surveys only, because an overloaded server also misses the quick observations.
func (s *supervisor) hung() bool {
	return s.deaf >= deafSurveys ||
		s.seen.State == postgres.Primary && s.survey.Writing != 0 && s.surveyed.Sub(s.written) > stallTime
}

// judge ends a server that hangs, and a promotion that cannot succeed.
func (s *supervisor) judge(ctx context.Context) {
	reports := s.view.Reports()
	reports[s.self] = postgres.Report{State: s.local.State, System: s.local.System, Position: s.local.Position}
	if s.role != control.Promoted || s.local.State == postgres.Primary || s.eligible.IsZero() || reports.Eligible(s.record, s.self) {
		s.eligible = time.Now()
	} else if time.Since(s.eligible) > electionPatience && s.job == nil && s.local.State != postgres.Starting {
		s.fail("this server cannot be the primary, because it may lack commits that no running server has")
	}
	if s.job == nil && s.hung() && !s.view.unmanaged {
		s.server.Log("the server hangs, and is killed")
		s.fail("the server hangs")
		s.stop(ctx)
		s.silentSince, s.deaf, s.survey.Writing = time.Time{}, 0, 0
		s.local = postgres.Local{State: postgres.Stopping}
	}
}
