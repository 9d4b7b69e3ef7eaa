package readiness

import (
	"fmt"
	"hash/fnv"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// started returns when the process began, or the present if it has ended.
func (p process) started() time.Time {
	if at, ok := procfs.Began(p.pid); ok {
		return at
	}
	return time.Now()
}

// needReload looks at a proxy that already runs on a standby. nginx and HAProxy start new workers at a reload.
func (c *check) needReload(s *service, family string, servers []process) {
	if len(servers) == 0 || family != "nginx" && family != "haproxy" {
		return
	}
	var loaded time.Time
	for _, p := range servers {
		if at := p.started(); at.After(loaded) {
			loaded = at
		}
	}
	t, _, _, certificates := c.configFiles(s, family)
	c.unchangedSince(loaded, slices.Concat(t.files, certificates), !c.Setup.Active)
}

// loadedConfig is a digest of the settings that a server read at a time.
type loadedConfig struct {
	At     time.Time `json:"t"`
	Digest uint64    `json:"d"`
}

func settingsDigest(files []string) uint64 {
	h := fnv.New64a()
	for _, file := range files {
		for line := range strings.Lines(readText(file)) {
			if line = uncommented(line); line != "" {
				fmt.Fprintln(h, line)
			}
		}
	}
	return h.Sum64()
}

// unchangedSince reports a file that a running standby has not read. A failover does not restart it,
// so equal files on all nodes prove nothing. A fault in the files is the better finding.
func (c *check) unchangedSince(loaded time.Time, files []string, standby bool) {
	files = slices.DeleteFunc(slices.Clone(files), c.shared)
	digest := settingsDigest(files) // first, so that an edit in between counts as not loaded
	newer := slices.IndexFunc(files, func(file string) bool {
		st, err := os.Stat(file)
		return err == nil && st.ModTime().Sub(loaded) >= time.Second && time.Until(st.ModTime()) <= 0
	})
	known := c.Loaded.At.Sub(loaded).Abs() < time.Second
	const remedy = "reload the server there"
	switch {
	case newer < 0:
		c.Loaded = loadedConfig{loaded, digest}
	case !standby, known && digest == c.Loaded.Digest, !c.ok(), !c.lasts("reload"):
	case known:
		c.problem(finding.NotReloaded, remedy, "%s has changed since the server read it, so a failover would bring back the old settings", files[newer])
	default:
		c.problem(finding.NotReloaded, remedy, "%s is newer than the last reload, so the server may have other settings", files[newer])
	}
}
