package controller

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/quorate/quorate/pengine"
)

// planner is what a node knows of its runs of the policy engine, across views.
type planner struct {
	// cancel ends the newest run.
	cancel *atomic.Bool
	// began is when that run was asked for.
	began time.Time
}

// Run runs the policy engine, on any goroutine. The decision and the error are for
// [Machine.Scheduled]. A panic is an error: the next DC would meet it too.
func (e Schedule) Run() (res *pengine.Result, d Decision, err error) {
	defer func() {
		if p := recover(); p != nil {
			res, d, err = nil, Decision{}, fmt.Errorf("the policy engine failed: %v", p)
		}
	}()
	res, err = pengine.Schedule(e.Root, e.At, pengine.Options{TransitionID: e.TransitionID, LocalOnly: true})
	if err != nil {
		return nil, d, err
	}
	return res, Decide(e, res), nil
}
