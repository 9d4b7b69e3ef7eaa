package lrmcore

import (
	"testing"
	"time"
)

func TestDeadlineHalvesTheWaitOfAnUnmount(t *testing.T) {
	begin := time.Now()
	s := &sequence{urgent: true, byName: map[string]*stopItem{"fs": {StopRule: StopRule{Begin: begin, Force: begin.Add(10)}}}}
	if !s.mayAwait("fs", begin.Add(4)) || s.mayAwait("fs", begin.Add(5)) {
		t.Error("it does not wait for half of the time")
	}
}
