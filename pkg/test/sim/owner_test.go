package sim

import (
	"fmt"
	"testing"
)

func TestBrokenPathSparesTheOwner(t *testing.T) {
	for _, others := range []string{"nodes 3\nat 30s standby n3", "nodes 2\narbiter n3", "nodes 4\nat 30s standby n3\nat 30s standby n4"} {
		for _, path := range []string{"n1 n2", "n1 > n2", "n2 > n1", "n2 n3"} {
			for owner, idle := range map[string]string{"n1": "n2", "n2": "n1"} {
				script := fmt.Sprintf("%s\nat 30s standby %s\nat 60s cut %s\n", others, idle, path)
				for at := 60; at < 120; at += 2 {
					script += fmt.Sprintf("at %ds expect ip on %s\n", at, owner)
				}
				t.Run(others+" "+path+" "+owner, func(t *testing.T) { play(t, script+"settle at 2m", 1) })
			}
		}
	}
}
