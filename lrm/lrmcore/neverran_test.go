package lrmcore

import (
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestOnlyWhatNeverRanIsExcusedFromStopping(t *testing.T) {
	// A story is the answers of an agent, in order; T is a timeout. "check" is the monitor
	// that the core adds by itself.
	for story, stopped := range map[string]bool{
		"probe=6 stop=6 check=6":                 true,
		"probe=7 start=5 stop=5 check=5":         true,
		"probe=7 start=1 stop=1 check=7":         true,
		"start=0 stop=0 start=6 stop=6 check=6":  true,
		"probe=1 stop=1 check=1":                 false,
		"probe=6 stop=6 check=T":                 false,
		"probe=1 stop=T":                         false,
		"probe=0 stop=6":                         false,
		"probe=1 probe=9 stop=6":                 false,
		"start=0 stop=5":                         false,
		"start=0 forget probe=6 stop=6":          false,
		"start=0 start=6 stop=6":                 false,
		"start=0 monitor=7 stop=1":               false,
		"start=0 monitor=7 start=6 stop=6":       false,
		"start=6 start=0 stop=6":                 false,
		"start=T stop=6":                         false,
		"migrate_from=6 stop=6":                  false,
		"start=1 stop=5 check=5":                 false,
		"start=6 stop=6 check=0 stop=6":          false,
		"probe=6 stop=6 check=0 stop=6":          false,
		"probe=7 start=6 probe=0 forget stop=6 ": false,
		"start=0 stop=1 forget":                  false,
		"start=T stop=1 forget":                  false,
	} {
		var last Result
		c, now := New(4, func(r Result) { last = r }), time.Unix(1, 0)
		for step := range strings.FieldsSeq(story) {
			name, answer, _ := strings.Cut(step, "=")
			switch name {
			case "forget":
				c.Forget("a")
				continue
			case "probe":
				c.Submit(act("a", "monitor"), now)
			case "monitor":
				c.Submit(every("a", name, time.Hour), now)
			case "check":
			default:
				c.Submit(act("a", name), now)
			}
			due := c.Tick(now)
			if len(due) != 1 {
				t.Fatalf("%s: %d executions at %s", story, len(due), step)
			}
			r := Result{Op: *due[0].Op(), RC: ErrGeneric, Status: TimedOut}
			if rc, err := strconv.Atoi(answer); err == nil {
				r.RC, r.Status = rc, Done
			}
			c.Finished(due[0], r, now)
		}
		if last.Op.Name != "stop" || last.Succeeded() != stopped || (len(c.Active()) == 0) != stopped && !strings.HasSuffix(story, "monitor=7 stop=1") || len(c.Tick(now)) > 0 {
			t.Errorf("%s: reported %s rc=%d, active %v", story, last.Op.Name, last.RC, c.Active())
		}
	}
}
