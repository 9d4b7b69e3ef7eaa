package doctor

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/lrm/unit"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/agentmeta"
	"github.com/quorate/quorate/pkg/config/configcheck"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

// resources checks whether this node is ready for the configured resources. Without crm,
// the check of haresources has found the missing agents. conf is nil if ha.cf is unusable.
func (in inspector) resources(ctx context.Context, conf *hacf.Config) {
	res, err := pengine.Schedule(in.Root, time.Now(), pengine.Options{StatusOnly: true, Constraints: true})
	if err != nil {
		in.badFile(err)
		return
	}
	if conf == nil && in.Status == nil || conf != nil && conf.CRM.Enabled() {
		in.readiness(ctx)
	}
	for _, f := range configcheck.Check(ctx, in.Root, in.catalog()) {
		switch {
		case f.UnknownNode != "":
			if conf != nil && !conf.HasNode(f.UnknownNode) { // or it has yet to join
				in.Findings.Add(finding.NamesNoNode, f.ID, f.Text)
			}
		case f.Missing == agentmeta.Name{}:
			if f.Severity != diag.Info {
				in.Findings.Add(finding.Mistake, f.ID, f.Text)
			}
		}
	}
	in.fenceDevices(ctx, res)
	if conf != nil {
		in.lifetimes(res, conf.Deadtime, conf.CRM.Enabled(), neighbours())
	}
	for _, instances := range health.Primitives(res) {
		r := instances[0]
		if r.Orphan() {
			continue
		}
		params := r.Params(res.FindNode(in.Name))
		in.startedAtBoot(r)
		in.standby(r, res.FindNode(in.Name), params)
		if r.Type() == "Filesystem" && r.Instance() < 0 {
			in.mountedAtBoot(r.XMLID(), params["directory"])
		}
		if file := params["configfile"]; r.Type() == "ldirectord" && filepath.IsAbs(file) && !health.Banned(r, in.Name) {
			in.compareFile(file)
		}
	}
}

// startedAtBoot finds a service that the init system starts behind the cluster's back.
func (in inspector) startedAtBoot(r pengine.Resource) {
	if !slices.Contains([]string{"systemd", "service", "lsb", "heartbeat"}, r.Class()) {
		return
	}
	for _, u := range enabledUnits() {
		_, unguarded := os.Stat(filepath.Join("/etc/systemd/system", u+".d", unit.DropInName))
		if unguarded != nil && (u == r.Type() || u == r.Type()+".service") {
			in.Findings.Add(finding.EnabledAtBoot, r.XMLID(), in.Name, u)
		}
	}
}

func (in inspector) mountedAtBoot(id, directory string) {
	text, _ := bounded.ReadFile("/etc/fstab", bounded.Config) // without one, nothing is mounted
	if mounts(string(text), directory) {
		in.Findings.Add(finding.MountedAtBoot, id, in.Name, directory)
	}
}

// mounts reports whether an fstab mounts a directory at boot.
func mounts(fstab, directory string) bool {
	for line := range strings.Lines(fstab) {
		f := append(strings.FieldsFunc(line, func(r rune) bool { return r <= ' ' }), "defaults")
		if len(f) > 3 && f[0][0] != '#' && filepath.Clean(strings.ReplaceAll(f[1], `\040`, " ")) == filepath.Clean(directory) && !slices.Contains(strings.Split(f[3], ","), "noauto") {
			return true
		}
	}
	return false
}

// StoredConfiguration returns the copy of the configuration on disk, or nil.
func StoredConfiguration(stateDir string) *cib.Element {
	path := filepath.Join(stateDir, "crm", "cib.xml")
	text, err := bounded.ReadFile(path, cib.MaxSize)
	if err != nil {
		return nil
	}
	root, err := cib.Parse(text, path)
	if err == nil {
		root, _, err = cib.Upgrade(root)
	}
	if err != nil {
		return nil // the daemon's own copy is cluster.db
	}
	return root
}
