package lrm

import (
	"context"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
)

// watchCgroup has the monitors of a resource run as soon as its cgroup empties. They alone judge.
func (l *LRM) watchCgroup(resource string) {
	l.unwatchCgroup(resource)
	group := l.scripts.CgroupOf(resource)
	if l.gone == nil || group.Empty() {
		return
	}
	ctx, cancel := context.WithCancel(l.open)
	l.watches.Store(resource, cancel)
	go func() {
		if group.AwaitEmpty(ctx) != nil {
			return
		}
		time.Sleep(proc.ReapPause)
		l.post(func() {
			if ctx.Err() == nil {
				l.core.BringForward(time.Now(), func(op *lrmcore.Op) bool { return op.Resource == resource })
			}
		})
	}()
}

func (l *LRM) unwatchCgroup(resource string) {
	if cancel, ok := l.watches.LoadAndDelete(resource); ok {
		cancel.(context.CancelFunc)()
	}
}

// SetUnits tells the executor which resources are configured. It does not block.
func (l *LRM) SetUnits(units []lrmcore.Unit) {
	if l.units.Configure(units) && len(units) > 0 {
		l.post(l.watchSystemd)
	}
}

// watchSystemd starts [unit.Driver.Watch] once. It belongs to the goroutine that owns the state.
func (l *LRM) watchSystemd() {
	if !l.watching {
		l.watching = true
		go l.units.Watch(l.open, l.monitorNow)
	}
}

// monitorNow brings the recurring monitors of some units forward.
func (l *LRM) monitorNow(match func(unit string) bool) {
	l.post(func() {
		l.core.BringForward(time.Now(), func(op *lrmcore.Op) bool { unit := l.units.Of(op); return unit != "" && match(unit) })
	})
}
