package doctor

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/ccm/link"
	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/authkeys"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/config/haresources"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// fingerprint is short on purpose: enough to tell files apart, of little use for guessing a key.
func fingerprint(text string) string { return fmt.Sprintf("%.2x", sha256.Sum256([]byte(text))) }

// badFile reports a file with which the daemon would not start.
func (in inspector) badFile(err error) {
	var list diag.Errors
	if !errors.As(err, &list) {
		in.Findings.Add(finding.BadFile, in.Name, strings.Join(strings.Fields(err.Error()), " "))
	}
	for _, d := range list {
		in.Findings.Add(finding.BadFile, in.Name, d.String())
	}
}

func (in inspector) hacf() *hacf.Config {
	conf, _, err := hacf.Load(filepath.Join(in.ConfigDir, "ha.cf"), in.Name, hacf.Options{})
	if err != nil {
		in.badFile(err)
		return nil
	}
	if timing, err := agree.NewTiming(agree.TimingOptions{Keepalive: conf.Keepalive, Deadtime: conf.Deadtime, AddressDeadtime: conf.AddressDeadtime, Initdead: conf.Initdead, Watchdog: conf.Watchdog != ""}); err != nil {
		in.badFile(fmt.Errorf("%s: %w", conf.File, err))
	} else if in.Status != nil {
		in.Findings = append(in.Findings, health.LongPause(in.Name, timing, in.Status.Beats.Pause, in.Status.Beats.PauseAge)...)
	}
	in.Files["ha.cf"], in.Digest, in.Settings = fingerprint(conf.Digest()), conf.Digest(), conf.Params()
	if _, err := os.Stat(conf.Watchdog); conf.Watchdog != "" && err != nil {
		in.Findings.Add(finding.NoWatchdog, in.Name, conf.Watchdog)
	}
	return conf
}

func (in inspector) authkeys() *link.Keys {
	keys, _, err := authkeys.Load(filepath.Join(in.ConfigDir, "authkeys"))
	if err != nil {
		in.badFile(err)
		return nil
	}
	in.Files["authkeys"] = fingerprint(fmt.Sprint(keys.ByID[keys.Sign].Digest(), keys.Digests()))
	if m := keys.ByID[keys.Sign].Method; m != link.AESGCM {
		in.Findings.Add(finding.NotEncrypted, "authkeys", string(m))
	}
	for _, k := range keys.ByID {
		if k.Method == link.CRC {
			in.Findings.Add(finding.NotAuthenticated, "authkeys")
		}
	}
	return keys
}

func (in inspector) haresources(ctx context.Context, conf *hacf.Config) {
	if conf.CRM.Enabled() || conf.HasArbiter(in.Name) {
		return
	}
	path := filepath.Join(in.ConfigDir, "haresources")
	f, err := bounded.Open(path)
	if err != nil {
		in.badFile(err)
		return
	}
	defer f.Close()
	groups, _, err := haresources.Parse(f, path)
	if err != nil {
		in.badFile(err)
	}
	for _, mistake := range configcheck.Haresources(ctx, groups, in.catalog()) {
		kind := finding.BadResourceLine
		if mistake.Missing != (agentmeta.Name{}) {
			kind = finding.LacksScript
		}
		in.Findings.Add(kind, in.Name, path, strconv.Itoa(mistake.Line), mistake.Text)
	}
	in.compareFile(path)
}

// firstConfiguration reports a cib.xml that keeps a node without a state of its own from starting.
func (in inspector) firstConfiguration() {
	if _, err := os.Stat(filepath.Join(in.StateDir, "cluster.db")); !errors.Is(err, os.ErrNotExist) {
		return
	}
	if _, err := cib.LoadFile(filepath.Join(in.StateDir, "crm", "cib.xml")); err != nil && !errors.Is(err, os.ErrNotExist) {
		in.badFile(err)
	}
}

// compareFile fingerprints a file without its comment lines and spacing.
func (in inspector) compareFile(path string) {
	text, err := bounded.ReadFile(path, bounded.Config)
	if err != nil {
		in.Files[path] = "missing"
		return
	}
	var lines []string
	for line := range strings.Lines(diag.Decode(string(text))) {
		if words := strings.Fields(line); len(words) > 0 && words[0][0] != '#' {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	in.Files[path] = fingerprint(strings.Join(lines, "\n"))
}

// diskSpace is for a daemon that is down; one that runs watches its own disk.
func (in inspector) diskSpace() {
	var fs unix.Statfs_t
	if in.Status == nil && unix.Statfs(in.StateDir, &fs) == nil && (fs.Blocks > 0 && fs.Bavail*uint64(fs.Bsize) < 1<<20 || fs.Flags&unix.ST_RDONLY != 0) {
		in.Findings.Add(finding.NoRoomToStart, in.Name, in.StateDir)
	}
}
