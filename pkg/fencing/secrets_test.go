package fencing

import (
	"slices"
	"strings"
	"testing"
)

// TestPasswordIsNoArgument: other local users can read the arguments of a process.
func TestPasswordIsNoArgument(t *testing.T) {
	const pair = "password=hunter22"
	params := map[string]string{"password": "hunter22"}
	agentIn(t, "fence_test", "")
	t.Run("fence agent", func(t *testing.T) {
		c, err := NewCall("fence_test", "off", params)
		if err != nil || !strings.Contains(c.Input, pair) || len(c.Args) > 0 || slices.Contains(c.Env, pair) {
			t.Errorf("%+v, %v", c, err)
		}
	})
	t.Run("plug-in", func(t *testing.T) {
		if _, err := find("null"); err != nil {
			t.Skipf("SKIPPED: cluster-glue is needed: %v", err)
		}
		c, err := NewCall("null", "monitor", params)
		if err != nil || !slices.Contains(c.Env, pair) || strings.Contains(strings.Join(c.Args, " "), "hunter22") {
			t.Errorf("%+v, %v", c, err)
		}
	})
}
