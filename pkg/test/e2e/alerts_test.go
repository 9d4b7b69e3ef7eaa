package e2e

import (
	"strings"
	"testing"
)

// TestAlerts: a missing program is named before it is needed, planned work sends no event, and the death
// of the DC and the loss of quorum are each told once, though the first node in line cannot deliver at first.
func TestAlerts(t *testing.T) {
	t.Parallel()
	const (
		path    = "/var/lib/page"
		program = "#!/bin/sh\n[ ! -e /var/lib/broken ] && echo \"$QUORATE_ALERT_KIND $QUORATE_ALERT_SUBJECT\" >>/tmp/paged\n"
	)
	c := newCluster(t)
	c.form()
	dc := c.dc(directors...)
	first := c.other(dc)
	second := c.other(dc, first)
	c.ok(dc, "quorate", "fence", "disable")
	c.ok(dc, "quorate", "resource", "add", "x", "Dummy")
	status := []string{"quorate", "status"}
	c.write(dc, path, program, 0o755)
	c.write(first, path, program, 0o755)
	c.ok(dc, "quorate", "alert", "add", "pager", "--program", path)
	c.says(dc, status, "alert pager cannot work on "+second, "does not exist")
	c.write(second, path, program, 0o755)
	c.ok(dc, "quorate", "alert", "test")

	c.ok(dc, "quorate", "resource", "move", "x", first)
	c.ok(dc, "quorate", "node", "standby", first)
	c.ok(dc, "quorate", "node", "online", first)
	for _, name := range []string{dc, first, second} {
		c.ok(name, "quorate", "restart")
		c.formed(directors...)
		c.stop(name)
		c.start(name)
		c.formed(directors...)
	}
	c.ok(dc, "quorate", "resource", "remove", "x")
	for _, name := range directors {
		if told := matching(c.ok(name, "cat", "/tmp/paged"), "event "); len(told) > 0 {
			t.Errorf("planned work is told: %q", told)
		}
	}

	dc = c.dc(directors...)
	first = c.other(dc)
	second = c.other(dc, first)
	c.write(first, "/var/lib/broken", "", 0o644)
	c.kill(dc)
	c.says(second, status, "alert pager has failed on "+first)
	c.until("the message about the DC", func() (bool, string) {
		paged := c.ok(second, "cat", "/tmp/paged")
		return len(matching(paged, "event ", dc+" stopped answering")) > 0, paged
	})
	c.ok(first, "rm", "/var/lib/broken")
	c.ok(second, "quorate", "alert", "test", "pager", "--node", first)
	if list := c.ok(second, "quorate", "alert", "list"); strings.Contains(list, "has failed") {
		t.Errorf("after a successful test:\n%s", list)
	}
	all := c.ok(first, "cat", "/tmp/paged") + c.ok(second, "cat", "/tmp/paged")
	if told := matching(all, "event ", dc+" stopped answering"); len(told) != 1 {
		t.Errorf("the death of the DC is told %d times:\n%s", len(told), all)
	}
	c.kill(first)
	c.says(second, []string{"cat", "/tmp/paged"}, second+" lost quorum")
}
