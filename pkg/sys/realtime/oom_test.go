package realtime

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// Any process may raise its score and lower it again, so this needs no capability.
func TestChildrenDoNotInheritOOMProtection(t *testing.T) {
	own := func() string {
		text, err := os.ReadFile("/proc/self/oom_score_adj")
		if err != nil {
			t.Fatal(err)
		}
		return strings.TrimSpace(string(text))
	}
	was := own()
	t.Cleanup(func() {
		process.oom.Store(nil)
		_ = os.WriteFile("/proc/self/oom_score_adj", []byte(was), 0)
	})
	if err := setOOMScore("self", 1000); err != nil {
		t.Fatal(err)
	}
	if err := protect(-2000); err == nil || process.oom.Load() != nil || own() != "1000" {
		t.Fatalf("a refusal gives %v and the score %s", err, own())
	}
	if err := protect(999); err != nil {
		t.Fatal(err)
	}
	for name, start := range map[string]func(*exec.Cmd) error{"as this machine allows": Start, "without tracing": new(spawner).start} {
		var out strings.Builder
		c := exec.Command("sh", "-c", "cat /proc/self/oom_score_adj & wait")
		c.Stdout = &out
		started := make(chan error)
		go func() {
			runtime.LockOSThread() // its scheduling flags end with it
			started <- start(c)
		}()
		if err := <-started; err != nil {
			t.Fatal(err)
		}
		if err := c.Wait(); err != nil || out.String() != "1000\n" || own() != "999" {
			t.Errorf("%s: the grandchild has %q and this process %s: %v", name, out.String(), own(), err)
		}
	}
}
