package agents

import (
	"os"
	"testing"
)

func TestMountPointsWithUnescapedWhiteSpace(t *testing.T) {
	for _, dir := range []string{"/srv/a\u3000b", "/srv/a\u00a0b", "/srv/a\rb"} {
		proc := t.TempDir()
		if err := os.WriteFile(proc+"/mountinfo", []byte("30 1 0:9 / "+dir+" rw shared:1 - nfs host:"+dir+" rw\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		var got mount
		err := eachMountOf(proc, func(m mount) bool { got = m; return true })
		if err != nil || got.dir != dir || got.source != "host:"+dir {
			t.Errorf("%q: %+v, %v", dir, got, err)
		}
	}
}
