package agents

import (
	"maps"
	"os"
	"strings"
	"testing"
)

func TestDRBDReconnectsForALeftConstraint(t *testing.T) {
	const ours, handler = "drbd-fence-by-handler-r0-r0-clone", "unfence-peer /usr/lib/drbd/crm-unfence-peer.sh;"
	inSync := drbdLines("UpToDate", "Connected", "Primary", "UpToDate")
	for name, tc := range map[string]struct {
		state, constraint, config string
		refuse                    bool
		want                      int
	}{
		"in sync":             {inSync, ours, handler, false, 1},
		"connect fails once":  {inSync, ours, handler, true, 2},
		"another resource's":  {inSync, "drbd-fence-by-handler-r0-b-r0-clone", handler, false, 0},
		"no unfence handler":  {inSync, ours, "", false, 0},
		"during a resync":     {drbdLines("Inconsistent", "Connected", "Primary", "UpToDate"), ours, handler, false, 0},
		"a diskless primary":  {drbdLines("UpToDate", "Connected", "Primary", "Diskless"), ours, handler, false, 0},
		"disconnected before": {drbdLines("UpToDate", "StandAlone", "Unknown", "DUnknown"), ours, handler, false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			scripts := maps.Clone(drbdCommands)
			scripts["cibadmin"] = `echo '<constraints><rsc_location id="` + tc.constraint + `" rsc="r0-clone"/></constraints>'`
			scripts["drbdadm"] += "\ncase $1 in dump) echo '" + tc.config + "';; connect) ! rm $STATE/refuse;; esac"
			state := standIn(t, "the kernel has no DRBD", scripts) + "/state/"
			must(t, os.MkdirAll(state, 0o755))
			must(t, os.WriteFile(state+"more", []byte(tc.state), 0o600))
			if tc.refuse {
				must(t, os.WriteFile(state+"refuse", nil, 0o600))
			}
			steps := []step{{"start", 0}}
			for range 2*reconnectAfter + 1 {
				steps = append(steps, step{"monitor", 0})
			}
			life(t, "drbd", map[string]string{"drbd_resource": "r0", "wfc_timeout": "0", "CRM_meta_interval": "20000"}, append(steps, step{"stop", 0})...)
			if log := read(state + "log"); strings.Count(log, " disconnect r0") != tc.want || strings.Count(log, " connect r0") != tc.want {
				t.Errorf("want %d reconnections; drbdadm got\n%s", tc.want, log)
			}
		})
	}
}
