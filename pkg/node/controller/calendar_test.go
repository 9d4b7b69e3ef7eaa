package controller

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm"
)

// A failure expires when its failure-timeout is over, whatever day the calendar of a
// new DC shows.
func TestFailureExpiresAtANewDC(t *testing.T) {
	const days = 24 * time.Hour
	for _, ahead := range []time.Duration{0, -5 * days, 5 * days} {
		w := newWorld(t, "n1", "n2", "n3")
		w.nodes["n3"].ahead = ahead
		w.configure(`<instance_attributes id="ip-p">`, `<meta_attributes id="ip-meta"><nvpair id="ip-t" name="migration-threshold" value="1"/><nvpair id="ip-f" name="failure-timeout" value="60s"/></meta_attributes><instance_attributes id="ip-p">`)
		w.view("n2", "n1", "n3")
		w.pass(2 * time.Second)
		w.want("ip", "n1")
		delete(w.nodes["n1"].running, "ip")
		w.repeatMonitor("n1", "ip")
		w.pass(20 * time.Second)
		for _, dc := range []string{"n3", "n2", "n3"} {
			switch dc {
			case "n3":
				w.view("n3", "n1", "n2")
			default:
				w.view("n2", "n1", "n3")
			}
			w.pass(10 * time.Second)
			if on := w.owners("ip"); on == "n1" || on == "" {
				t.Fatalf("calendar of the new DC %v ahead: %s forgets the failure at once, ip is on %q\n%s", ahead, dc, on, strings.Join(w.log, "\n"))
			}
		}
		w.pass(15 * time.Second)
		w.want("ip", "n1")
	}
}

// The time that a message takes does not make dates jump within a view; a calendar
// that is set does.
func TestCalendarIsCompared(t *testing.T) {
	now, view := time.Unix(1_000_000, 0), ccm.Instance{Number: 1}
	c := new(calendar)
	for _, s := range []struct {
		view  uint64
		dc    time.Duration // ahead of this node, less the time on the way
		ahead int64
	}{
		{1, -300 * time.Millisecond, 0}, {1, -18 * time.Second, 0}, {2, -18 * time.Second, -18}, {2, 0, -18},
		{3, 0, 0}, {3, time.Hour + 500*time.Millisecond, 3600}, {4, -1500 * time.Millisecond, -2},
	} {
		view.Number = s.view
		if c.compare(now, now.Add(s.dc), view); c.ahead != s.ahead {
			t.Errorf("view %d, %v ahead: taken as %d s, want %d", s.view, s.dc, c.ahead, s.ahead)
		}
	}
}
