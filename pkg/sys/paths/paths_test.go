package paths

import (
	"errors"
	"os"
	"testing"
)

func TestFind(t *testing.T) {
	prefix := t.TempDir()
	check := func(program string, err error, config, state string) {
		t.Helper()
		if c, s := find(program, err); c != config || s != state {
			t.Errorf("%s: %s and %s, want %s and %s", program, c, s, config, state)
		}
	}
	check(prefix+"/bin/quorate", nil, systemConfig, systemState)
	if err := os.MkdirAll(prefix+"/etc/ha.d", 0o755); err != nil {
		t.Fatal(err)
	}
	check(prefix+"/bin/quorate", nil, systemConfig, systemState)
	if err := os.WriteFile(prefix+"/etc/ha.d/ha.cf", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	check(prefix+"/bin/quorate", nil, prefix+"/etc/ha.d", prefix+"/var/lib/heartbeat")
	check("/usr/bin/quorate", nil, systemConfig, systemState)
	check("/bin/quorate", nil, systemConfig, systemState)
	check("", errors.New("no /proc"), systemConfig, systemState)
}
