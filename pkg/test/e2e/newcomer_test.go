package e2e

import (
	"strings"
	"testing"
)

// TestFirstCluster is what a newcomer does: init on one node, what it prints on the others,
// and three daemons that form a cluster.
func TestFirstCluster(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for _, name := range directors {
		c.ok(name, "rm", "/etc/ha.d/ha.cf", "/etc/ha.d/authkeys")
	}
	out := c.ok("litsha21", "quorate", "init", "--interface", "eth1", "litsha21=192.168.68.201", "litsha22=192.168.68.202", "litsha23=192.168.68.203")
	_, command, found := strings.Cut(out, "\n  quorate join ")
	if !found {
		t.Fatalf("no command for the others:\n%s", out)
	}
	word, _, _ := strings.Cut(command, "\n")
	for _, name := range []string{"litsha22", "litsha23"} {
		c.ok(name, "quorate", "join", word)
	}
	c.form()
	if r := c.run("litsha22", "quorate", "join", "--undo"); r.code == 0 {
		t.Errorf("the files of a daemon that runs were removed: %v", r)
	}
	for _, name := range directors {
		c.stop(name)
		c.ok(name, "quorate", "join", "--undo")
		if r := c.run(name, "ls", "-A", "/etc/ha.d"); r.out != "" {
			t.Errorf("undo leaves %v", r)
		}
	}
}
