// Package cgrouptest gives tests a control group.
package cgrouptest

import (
	"context"
	"crypto/rand"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/cgroup"
)

const prefix = "quorate-test-"

// New makes a group (v2), or skips the test where none can be made. When the test ends,
// the processes in the group are killed, and it is removed with all below it.
func New(t *testing.T) cgroup.Group {
	t.Helper()
	own := cgroup.Own()
	// A test that was killed has left its groups behind.
	for _, old := range own.Children() {
		if fi, err := os.Stat(string(old)); err == nil && strings.HasPrefix(old.Name(), prefix) && time.Since(fi.ModTime()) > time.Hour {
			old.Remove()
		}
	}
	g, err := own.Create(prefix + rand.Text())
	if err != nil {
		t.Skipf("SKIPPED: no cgroup v2 can be made here: %v", err)
	}
	t.Cleanup(func() {
		g.Kill()
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := g.AwaitEmpty(ctx); err != nil {
			t.Errorf("%s keeps its processes: %v", g, err)
		}
		g.Remove()
	})
	return g
}
