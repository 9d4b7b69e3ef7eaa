package unit

import "testing"

func TestEscapePath(t *testing.T) {
	for path, want := range map[string]string{"/srv/my-data/a.b": `srv-my\x2ddata-a.b`, "/.x/ä b": `\x2ex-\xc3\xa4\x20b`} {
		if got := escapePath(path); got != want {
			t.Errorf("%s becomes %s", path, got)
		}
	}
}
