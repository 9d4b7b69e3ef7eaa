package doctor

import (
	"path/filepath"
	"slices"

	"github.com/quorate/quorate/pkg/finding"
)

// enabledUnits returns the names of the units that systemd starts at boot.
func enabledUnits() (units []string) {
	wanted, _ := filepath.Glob("/etc/systemd/system/*.wants/*")
	required, _ := filepath.Glob("/etc/systemd/system/*.requires/*")
	for _, path := range append(wanted, required...) {
		units = append(units, filepath.Base(path))
	}
	return units
}

// compareBoot reports a node whose daemon would stay down after a reboot. If that is so on all nodes, it is a policy.
func compareBoot(fs *finding.List, all []*Inspection) {
	i := slices.IndexFunc(all, func(in *Inspection) bool { return in.AtBoot != nil && *in.AtBoot })
	for _, in := range all {
		if i >= 0 && in.AtBoot != nil && !*in.AtBoot {
			fs.Add(finding.DisabledAtBoot, in.Node, all[i].Node)
		}
	}
}
