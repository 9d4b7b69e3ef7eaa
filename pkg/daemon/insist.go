package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/node/v1"
)

// stopTries is how often a failed stop of haresources is repeated, stopPause the time
// before each. "env STOPRETRYMAX=N" in ha.cf says another number.
const (
	stopTries = 10
	stopPause = time.Second
)

// insister repeats the stops of haresources that fail.
type insister struct {
	log    *slog.Logger
	plan   func() *v1.Plan
	script func(name string) string
	failed func(resource string) // it does not stop
	tries  int
}

func newInsister(conf *hacf.Config, plan func() *v1.Plan, script func(string) string, failed func(string), log *slog.Logger) *insister {
	x := &insister{log.With("component", "ResourceManager"), plan, script, failed, stopTries}
	for _, e := range conf.Env {
		if e.Name == "STOPRETRYMAX" {
			if n, err := strconv.Atoi(e.Value); err == nil && n >= 0 {
				x.tries = n
			} else {
				x.log.Warn(fmt.Sprintf("env STOPRETRYMAX=%s is not a number of tries: failed stops are repeated %d times", e.Value, x.tries))
			}
		}
	}
	return x
}

// stop is [lrm.Config.Insist]. A status of "stopped" does not excuse a stop that keeps
// failing, because a script without "status" always says so.
func (x *insister) stop(ctx context.Context, r lrmcore.Result, execute func(lrmcore.Op) lrmcore.Result) lrmcore.Result {
	plan := x.plan()
	if plan == nil {
		return r
	}
	word, command := plan.Command(r.Op.Resource, x.script)
	if word == "" {
		return r
	}
	for try := 1; ; try++ {
		x.log.Error(fmt.Sprintf("Return code %d from %s", r.RC, command))
		if try > x.tries {
			break
		}
		select {
		case <-ctx.Done():
			return r
		case <-time.After(stopPause):
		}
		x.log.Info(fmt.Sprintf("Retrying failed stop operation [%s]", word))
		if r = execute(r.Op); r.Succeeded() || ctx.Err() != nil {
			return r
		}
	}
	x.log.Error(fmt.Sprintf("Resource script for %s probably not LSB-compliant.", word))
	x.log.Warn(fmt.Sprintf("it (%s) MUST succeed on a stop when already stopped", word))
	if ctx.Err() == nil && !r.Op.NeverRan { // the executor decides about what never ran
		x.failed(r.Op.Resource)
	}
	return r
}
