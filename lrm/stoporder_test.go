package lrm

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// At the deadline force is used on everything at once, so that no address waits for a service.
func TestForceWaitsForNoOtherResource(t *testing.T) {
	a := &actor{act: func(action, _ string) (time.Duration, int) {
		if action == "stop" {
			return time.Hour, 0
		}
		return 0, 0
	}}
	stage(t, a, nil, func(t *testing.T, l *LRM) {
		for _, n := range []string{"ip", "disk", "fs"} {
			o := act(n, "start")
			if n == "ip" {
				o.Provider, o.Type = "heartbeat", "IPaddr"
			}
			l.Execute(o)
			synctest.Wait()
		}
		stopWithin(l, time.Second, stopRules{})
		var freed []string
		for _, s := range a.story() {
			if strings.HasSuffix(s, " is released") {
				freed = append(freed, s)
			}
		}
		slices.Sort(freed)
		same(t, "released by force", freed, []string{"1s disk is released", "1s fs is released", "1s ip is released"})
	})
}

// Where the configuration has two resources need each other, the one that was started
// later goes first, and none waits for ever.
func TestStopSequenceBreaksACircle(t *testing.T) {
	a := &actor{act: func(string, string) (time.Duration, int) { return time.Second, 0 }}
	stage(t, a, nil, func(t *testing.T, l *LRM) {
		for _, n := range []string{"a", "b"} {
			l.Execute(act(n, "start"))
			time.Sleep(2 * time.Second)
		}
		got(l)
		a.story()
		a.began = time.Now()
		stopWithin(l, 10*time.Second, stopRules{requires: map[string][]string{"a": {"b"}, "b": {"a"}}})
		same(t, "story", a.story(), []string{"0s b stop begins", "1s b stop ends", "1s a stop begins", "2s a stop ends"})
	})
}
