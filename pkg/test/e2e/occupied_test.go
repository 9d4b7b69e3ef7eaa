package e2e

import "testing"

func TestInnerFileSystemOutlivesTheOuter(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const node, add = "litsha21", "quorate resource add --force --group g --op monitor.interval=1h"
	c.expectExit(node, 0, add+" outer ocf:quorate:Filesystem fstype=tmpfs device=outer directory=/run/data")
	c.ok(node, "quorate", "resource", "move", "g", node)
	c.expectExit(node, 0, add+" inner ocf:quorate:Filesystem fstype=tmpfs device=inner directory=/run/data/inner")
	c.ok(node, "cibadmin", "-D", "-X", `<primitive id="outer"/>`)
	c.says(node, []string{"sh", "-c", "grep -q ^outer /proc/mounts || grep ^inner /proc/mounts"}, "/run/data/inner")
}
