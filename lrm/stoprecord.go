package lrm

import (
	"os"
	"path/filepath"

	"github.com/quorate/quorate/agents"
)

// recordStop lets an unmount tell whether a stop still runs, also after the death of this process.
// Errors are ignored, because without the record all processes of the stop are spared.
func (l *LRM) recordStop(p *process, resource string) {
	link, err := filepath.Abs(filepath.Join(l.cfg.RunDir, ".stop-"+l.serviceTag(resource)))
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
