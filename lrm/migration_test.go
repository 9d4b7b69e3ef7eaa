package lrm

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestKillMigrationKillsNothingElse(t *testing.T) {
	a := &actor{act: func(string, string) (time.Duration, int) { return 10 * time.Second, 0 }}
	stage(t, a, nil, func(t *testing.T, l *LRM) {
		l.Execute(act("a", "migrate_to"))
		l.Execute(act("b", "stop"))
		synctest.Wait()
		for _, resource := range []string{"a", "b", "unknown"} {
			l.KillMigration(resource)
		}
		if r := <-l.Results(); r.Refused || r.Status != lrmcore.Failed || r.ExitReason != "migrate_to of a was killed: its target has been lost" {
			t.Errorf("the migration: %+v", r)
		}
		if r := <-l.Results(); r.Op.Resource != "b" || !r.Succeeded() {
			t.Errorf("the stop: %+v", r)
		}
	})
}
