package agents

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// A stray server is one that somebody has made writable behind the cluster's back. It lacks the commits
// of the real primary, but the script reports it as promoted, and its timeline may win an election.

// strayFile marks data that must not take part in an election. A rebuild does not copy it.
func (s pgServer) strayFile() string { return s.data("pg_wal", "quorate_stray") }

// refuseStray fails if the data has the mark.
func (s pgServer) refuseStray() error {
	if !exists(s.strayFile()) {
		return nil
	}
	return fmt.Errorf("this server was made a primary by hand and may lack commits: rebuild it, or delete %s if its data is right", s.strayFile())
}

func (s pgServer) markStray() error {
	if err := s.asOwner(func() error { return atomicfile.Durable(s.strayFile(), nil, 0o600) }); err != nil {
		return fmt.Errorf("this server was made a primary by hand, and must be rebuilt: %w", err)
	}
	return s.refuseStray()
}

// pgWriter is a server that is not in recovery. The time of its start tells it from others.
type pgWriter struct {
	system, started string
	timeline        uint64
	// followed tells that a standby replicates from it.
	followed bool
}

func (s pgServer) writer(ctx context.Context, server []string) (w pgWriter, found bool) {
	ctx, cancel := context.WithTimeout(ctx, s.opTimeout(20*time.Second)/4)
	defer cancel()
	f, err := s.query(ctx, server, 7, "select pg_is_in_recovery(), extract(epoch from pg_postmaster_start_time()), exists (select from pg_stat_replication where replay_lsn is not null)", "IDENTIFY_SYSTEM")
	if err != nil || f[0] != "f" {
		return w, false
	}
	timeline, err := strconv.ParseUint(f[4], 10, 32)
	return pgWriter{f[3], f[1], timeline, f[2] == "t"}, err == nil
}

// addressed returns the primary that primary_conninfo leads to, which is the one that the clients use.
func (s pgServer) addressed(ctx context.Context) (pgWriter, bool) {
	server, err := s.source(ctx, queryOptions)
	if err != nil {
		return pgWriter{}, false
	}
	return s.writer(ctx, server)
}

// vetPrimary fails if the local server is a stray one. unexpected tells that the cluster has it as a
// standby. The only primary is then accepted only if it may have commits of its own.
func (s pgServer) vetPrimary(ctx context.Context, unexpected bool) error {
	local, found := s.writer(ctx, s.local())
	if !found {
		return nil // it is a standby, or unknown: a failure here could stop the only primary
	}
	taken, err := s.reservations(ctx, local.system)
	if err != nil {
		s.info("the timelines of the other servers are unknown: %v", err)
	}
	other, answers := s.addressed(ctx)
	second := answers && other.started != local.started
	// Without any reservation the script alone may have promoted it, and a reload repeats a promotion.
	unused := !answers && !local.followed && len(taken) > 0
	switch latest := slices.Max(append(taken, other.timeline)); {
	case latest > local.timeline: // it loses every election, and rejoins as after a crash
		return errors.Join(fmt.Errorf("this server runs as a primary on timeline %d, which timeline %d has replaced; only the cluster may start it", local.timeline, latest), s.lowerScore(ctx))
	case (second || unexpected && unused) && !s.hasBegun(local.timeline):
		return errors.Join(s.markStray(), s.lowerScore(ctx))
	}
	return nil
}

// vetMonitored looks for a stray server before a monitor, unless the cluster has this one as its primary.
func (s pgServer) vetMonitored(ctx context.Context) error {
	if s.monitors("Promoted", "Master") {
		return nil
	}
	return s.vetPrimary(ctx, s.monitorsStandby())
}

func (s pgServer) monitorsStandby() bool { return s.monitors("Unpromoted", "Slave") }

func (s pgServer) monitors(roles ...string) bool {
	return !s.isProbe() && slices.Contains(roles, s.Params["CRM_meta_role"])
}
