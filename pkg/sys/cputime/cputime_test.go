package cputime

import (
	"testing"
	"time"
)

func TestWaitingCostsNothing(t *testing.T) {
	const wait = 200 * time.Millisecond
	if cost := Of(func() { time.Sleep(wait) }); cost <= 0 || cost > wait/2 {
		t.Errorf("a sleep of %v has cost %v", wait, cost)
	}
}
