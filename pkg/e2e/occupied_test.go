package e2e

import "testing"

// TestTwoFileSystemsWithOneDirectory: no probe, start or stop of the second may touch the mount of the first.
func TestTwoFileSystemsWithOneDirectory(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const first, second, third = "litsha21", "litsha22", "litsha23"
	const add = "quorate resource add --force --op start.timeout=8s --avoid " + third
	const common = " ocf:quorate:Filesystem fstype=tmpfs directory=/run/data"
	c.expectExit(first, 0, add+" one"+common+" device=one --avoid "+second)
	c.ok(first, "touch", "/run/data/one")
	c.expectExit(first, 0, add+" two"+common+" device=two --avoid "+first)
	c.ok(second, "touch", "/run/data/two")
	c.expectExit(first, 0, "crm_resource --refresh && crm_resource --wait")
	c.expectExit(first, 1, add+" three"+common+" device=three --avoid "+second, "the resource one has another device mounted")
	c.expectExit(first, 0, "crm_resource --wait && ls /run/data/one")
	c.ok(second, "ls", "/run/data/two")
}

// TestFileSystemDoesNotCoverAnother: a hidden mount cannot be unmounted, so its node would be fenced.
func TestFileSystemDoesNotCoverAnother(t *testing.T) {
	t.Parallel()
	c := operatedCluster(t)
	const node, add = "litsha21", "quorate resource add --force --op start.timeout=8s --avoid litsha22 --avoid litsha23"
	c.expectExit(node, 0, add+" inner ocf:quorate:Filesystem fstype=tmpfs device=inner directory=/run/data/inner")
	c.ok(node, "touch", "/run/data/inner/file")
	c.expectExit(node, 1, add+" outer ocf:quorate:Filesystem fstype=tmpfs device=outer directory=/run/data", "the resource inner has another device mounted")
	c.expectExit(node, 0, "crm_resource --wait && ls /run/data/inner/file && quorate resource stop inner")
}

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
