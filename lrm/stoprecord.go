package lrm

import (
	"context"
	"os"
	"path/filepath"

	"github.com/quorate/quorate/lrm/core"
)

// recordStop has force on a file system spare a running stop on a host without cgroup v2 too.
func (l *LRM) recordStop(resource string, pid int) {
	if agent, err := readStat(pid); err == nil {
		link := l.stopRecord(resource)
		_, _ = os.Remove(link), os.Symlink(agent.identity(), link) // the stop must go on
	}
}

func (l *LRM) stopRecord(name string) string {
	return filepath.Join(l.cfg.RunDir, ".stop-"+l.serviceTag(name))
}

// recordWrapperStops has force on a file system spare the running stop commands of wrappers,
// because nothing else can prove their release.
func (l *LRM) recordWrapperStops(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 4*core.ProofPause)
	defer cancel()
	for _, op := range l.journal.ActiveOps() {
		for _, unit := range op.Wrappers {
			_ = l.withSystemd(ctx, func(b *bus) error { // force must go on
				all, err := b.properties(ctx, unit, systemdName+".Service", "ControlPID")
				control, _ := all["ControlPID"].Value().(uint32)
				command, ended := readStat(int(control))
				link := l.stopRecord("/" + unit) // no resource has that name
				if known, _ := os.Readlink(link); ended != nil || known == command.identity() {
					return err
				}
				s, err := b.state(ctx, unit)
				if s.sub == "stop" {
					_ = os.Remove(link)
					_ = os.Symlink(command.identity(), link)
				}
				return err
			})
		}
	}
}
