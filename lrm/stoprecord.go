package lrm

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/quorate/quorate/agents"
)

// recordStop lets an unmount tell whether a stop still runs, also after the death of this process.
// Errors are ignored, because without the record all processes of the stop are spared.
func (l *LRM) recordStop(p *process, resource string) {
	link, err := filepath.Abs(l.stopRecord(resource))
	if err != nil {
		return
	}
	if err := os.Remove(link); err != nil && !os.IsNotExist(err) {
		return
	}
	began := p.began
	p.env = append(p.env, agents.StopRecord+link)
	p.began = func(pid int) {
		began(pid)
		if agent, err := readStat(pid); err == nil {
			_ = os.Symlink(agent.identity(), link)
		}
	}
}

func (l *LRM) stopRecord(name string) string {
	return filepath.Join(l.cfg.RunDir, ".stop-"+l.serviceTag(name))
}

// stopProcesses returns the processes of a resource's stop, if one runs.
func (l *LRM) stopProcesses(resource string) []procStat {
	identity, _ := os.Readlink(l.stopRecord(resource)) // without a record there is no process
	number, _, _ := strings.Cut(identity, "@")
	pid, _ := strconv.Atoi(number)
	if agent, err := readStat(pid); err != nil || agent.identity() != identity {
		return nil
	}
	return family(pid, func(p *procStat) bool { return p.pgrp == pid })
}

// recordWrapperStops has force on a file system spare the running stop commands of wrappers,
// because nothing else can prove their release.
func (l *LRM) recordWrapperStops(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 4*proofPause)
	defer cancel()
	for _, op := range l.journal.activeOps() {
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
