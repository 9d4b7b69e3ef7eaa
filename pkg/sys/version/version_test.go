package version

import (
	"runtime/debug"
	"testing"
)

func TestDescribe(t *testing.T) {
	for suffix, info := range map[string]*debug.BuildInfo{
		"":               {Main: debug.Module{Version: "v" + release}},
		"+0123456":       {Main: debug.Module{Version: "v0.0.0-20260101000000-0123456789ab"}},
		"+abcdef0.dirty": {Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: "abcdef0123"}, {Key: "vcs.modified", Value: "true"}}},
	} {
		if got := describe("", info); got != release+suffix {
			t.Errorf("%q, want %q", got, release+suffix)
		}
	}
}
