package crm

import (
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/cli/compat/crmmon"
	"github.com/quorate/quorate/pkg/fencing"
)

// The forms of Pacemaker 2.1.5, as its commands print them on a cluster of its own.
func TestHistoryReadsLikePacemakers(t *testing.T) {
	old := time.Local
	time.Local = time.UTC
	defer func() { time.Local = old }()
	at := time.Date(2026, 12, 18, 6, 2, 6, 0, time.UTC).Unix()
	human := fencing.Event{Action: "off", Target: "n2", Client: "stonith_admin.98", Origin: "n1", Status: fencing.Success, Delegate: fencing.Human, Completed: at}
	failed := fencing.Event{Action: "off", Target: "n9", Client: "stonith_admin.112", Origin: "n1", Status: fencing.Failed, Completed: at}
	pending := fencing.Event{Action: "reboot", Target: "n4", Client: "stonith_admin.123", Origin: "n1", Status: fencing.Pending}
	for _, c := range []struct{ got, want string }{
		{line(human, false), "turning off of n2 successful: delegate=a human, client=stonith_admin.98, origin=n1, last-successful='2026-12-18 06:02:06Z'"},
		{line(human, true), "turning off of n2 successful: delegate=a human, client=stonith_admin.98, origin=n1, completed='2026-12-18 06:02:06Z'"},
		{line(failed, true), "turning off of n9 failed: client=stonith_admin.112, origin=n1, completed='2026-12-18 06:02:06Z'"},
		{line(pending, true), "reboot of n4 pending: client=stonith_admin.123, origin=n1"},
		{crmmon.FencingText(human, "", when(human)), "turning off of n2 by a human for stonith_admin.98@n1 successful at 2026-12-18 06:02:06Z"},
		{crmmon.FencingText(failed, "last ", when(failed)), "turning off of n9 for stonith_admin.112@n1 last failed at 2026-12-18 06:02:06Z"},
		{crmmon.FencingText(pending, "last ", ""), "reboot of n4 for stonith_admin.123@n1 last pending"},
		{string(cib.PrintCompact(crmmon.FencingXML(human, when(human)))), `<fence_event action="off" target="n2" client="stonith_admin.98" origin="n1" status="success" delegate="a human" completed="2026-12-18 06:02:06Z"/>`},
	} {
		if c.got != c.want {
			t.Errorf("got  %s\nwant %s", c.got, c.want)
		}
	}
}
