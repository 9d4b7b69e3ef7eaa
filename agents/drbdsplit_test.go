package agents

import (
	"fmt"
	"maps"
	"os"
	"strings"
	"testing"
)

func TestDRBDOutdatesASplitSecondary(t *testing.T) {
	for name, tc := range map[string]struct {
		connection, peerDisk, primary string
		failed, want                  bool
	}{
		"a split brain":                {"StandAlone", "DUnknown", "beta", false, true},
		"one that is not yet detected": {"Connecting", "Outdated", "beta", false, true},
		"the primary has crashed":      {"Connecting", "DUnknown", "beta", false, false},
		"the peer was forced":          {"StandAlone", "Outdated", "beta", true, false},
		"it was demoted by hand":       {"StandAlone", "Outdated", "alpha", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			scripts := maps.Clone(drbdCommands)
			scripts["crm_mon"] = fmt.Sprintf(`echo '<clone><resource id="r0" role="Promoted" failed="%t"><node name=%q/></resource></clone>'`, tc.failed, tc.primary)
			state := standIn(t, "the kernel has no DRBD", scripts) + "/state/"
			must(t, os.MkdirAll(state, 0o755))
			must(t, os.WriteFile(state+"more", []byte(drbdLines("UpToDate", tc.connection, "Unknown", tc.peerDisk)), 0o600))
			var said strings.Builder
			env := Env{Instance: "r0:0", RunDir: rundir(t), Stdout: &said, Stderr: &said, SetAttribute: func(_, _ string) {},
				Params: map[string]string{"drbd_resource": "r0", "wfc_timeout": "0", "CRM_meta_interval": "20000", "CRM_meta_on_node": "alpha"}}
			for _, action := range []string{"start", "monitor", "stop"} {
				if rc := newDRBD().Run(t.Context(), action, env); rc != 0 {
					t.Errorf("%s returned %d: %s", action, rc, &said)
				}
			}
			if log := read(state + "log"); strings.Contains(log, "outdate r0") != tc.want {
				t.Errorf("want it outdated: %v; drbdadm got\n%s%s", tc.want, log, &said)
			}
		})
	}
}
