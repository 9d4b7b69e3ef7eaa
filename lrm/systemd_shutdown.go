package lrm

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// daemonUnits are the units after whose stop systemd may stop what the cluster controls.
const daemonUnits = "quorate.service heartbeat.service pacemaker.service"

// shutdownTarget passes that order on at shutdown, when it has a stop job of its own. A unit that is ordered
// before the daemon itself would delay the restart of a crashed daemon for as long as it starts or stops.
const shutdownTarget = "quorate-resources.target"

const shutdownTargetText = "[Unit]\nDescription=Units that the cluster stops at shutdown\nBefore=" + daemonUnits + "\n"

// orderedBefore returns the Before= of the cluster's drop-in: the target if that is active or can be started.
func (l *LRM) orderedBefore(ctx context.Context, b *bus) string {
	active := func() bool {
		s, err := b.state(ctx, shutdownTarget)
		return err == nil && s.running()
	}
	file := filepath.Join(l.cfg.SystemdDir, shutdownTarget)
	if _, err := os.Stat(file); err == nil && active() { // systemd would remember that it has no file
		return shutdownTarget
	}
	// A target that starts during the shutdown gets no stop job.
	leaving := slices.ContainsFunc(clusterUnits, func(own string) bool {
		kind, _ := b.jobType(ctx, own) // the daemon has only one of the names
		return kind == "stop"
	})
	if leaving {
		return daemonUnits
	}
	if err := l.startShutdownTarget(ctx, b, file); err != nil || !active() {
		l.cfg.Logger.Debug(fmt.Sprintf("%s has not started (%v), so units are ordered before the daemon itself", shutdownTarget, err))
		return daemonUnits
	}
	return shutdownTarget
}

func (l *LRM) startShutdownTarget(ctx context.Context, b *bus, file string) error {
	l.shutdownTargetMu.Lock()
	defer l.shutdownTargetMu.Unlock()
	if old, _ := os.ReadFile(file); string(old) != shutdownTargetText {
		if err := os.WriteFile(file, []byte(shutdownTargetText), 0o644); err != nil {
			return err
		}
	}
	// It must not wait for the units that are ordered before it.
	if err := b.manager.CallWithContext(ctx, systemdManager+".StartUnit", 0, shutdownTarget, "ignore-dependencies").Err; err != nil {
		return err
	}
	for b.hasJob(ctx, shutdownTarget) {
		time.Sleep(settlePause)
	}
	return nil
}
