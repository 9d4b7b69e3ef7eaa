package daemon

import (
	"fmt"
	"log/slog"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/sys/cadence"
	"github.com/quorate/quorate/pkg/sys/memlock"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// enterRealtime protects this process from the OOM killer. If ha.cf wants that, it also
// locks its memory and puts it into the real-time class. It returns the priority of the guard: one above,
// 0 for the normal class. Only pages that are in use are locked, so that the
// process does not grow by it.
func enterRealtime(conf *hacf.Config, t agree.Timing, log *slog.Logger) (guard int) {
	if err := realtime.ProtectFromOOM(); err != nil {
		log.Info(fmt.Sprintf("The daemon is not protected from the OOM killer, which needs CAP_SYS_RESOURCE: %v", err))
	}
	if !conf.Realtime {
		log.Info("realtime is off in ha.cf: heartbeats may be late on a busy machine")
		if err := realtime.Enter(0); err != nil { // what a program executed in place has left
			log.Warn(fmt.Sprintf("the daemon stays in the real-time class: %v", err))
		}
		return 0
	}
	memlock.Shed()
	if err := memlock.Lock(); err != nil {
		log.Warn(fmt.Sprintf("The memory of the daemon is not locked: %v; heartbeats may be late when the machine swaps (give the daemon CAP_IPC_LOCK, or write: realtime off)", err))
	}
	if err := realtime.Enter(conf.RTPrio); err != nil {
		log.Warn(fmt.Sprintf("The daemon runs without real-time priority: %v; heartbeats may be late on a busy machine (give the daemon CAP_SYS_NICE, or write: realtime off)", err))
		return 0
	}
	processors.enterRealtime(t.Lease-2*t.Beat >= relaxFrom)
	return min(conf.RTPrio+1, realtime.Max)
}

// relaxFrom is from how much patience of the lease on a long computation takes
// the daemon out of the real-time class: what is late then is late by much less.
const relaxFrom = time.Second

const (
	// kernelTimersFrom is the heartbeat interval beside which the delay of a [cadence.Timer] in a busy process is small.
	kernelTimersFrom = 100 * time.Millisecond
	// pulseUpTo is the longest heartbeat interval for which periodic checks wait.
	pulseUpTo = 300 * time.Millisecond
)

// useKernelTimers makes the wake-ups of an idle daemon cheaper.
func useKernelTimers(t agree.Timing, log *slog.Logger) {
	if t.Beat < kernelTimersFrom {
		return
	}
	var slack time.Duration
	if t.Beat <= pulseUpTo {
		slack = t.Beat + t.Beat/8
	}
	if err := cadence.Enable(slack); err != nil {
		log.Info(fmt.Sprintf("The daemon keeps the timers of the Go runtime, which cost more processor time: %v", err))
	}
}
