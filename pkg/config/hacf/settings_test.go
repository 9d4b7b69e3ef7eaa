package hacf

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
)

func parsePair(lines string) (*Config, []diag.Diagnostic, error) {
	return Parse(strings.NewReader("node n1 n2\nbcast eth1\nauto_failback on\nlogfacility daemon\n"+lines), "ha.cf")
}

func TestResetReleaseAndMetrics(t *testing.T) {
	plain, _, _ := parsePair("")
	if plain.NoSysrqReset || plain.ReleaseTimeout != 0 || plain.Metrics != "" {
		t.Errorf("defaults: %+v", plain)
	}
	c, _, err := parsePair("sysrq_reset off\nrelease_timeout 90\nmetrics [::1]:9664")
	if err != nil || !c.NoSysrqReset || c.ReleaseTimeout != 90*time.Second || c.Metrics != "[::1]:9664" {
		t.Fatalf("%+v, %v", c, err)
	}
	if got := DigestDiff(plain.Digest(), c.Digest()); !slices.Equal(got, []string{"release_timeout"}) {
		t.Errorf("the digests differ in %v", got)
	}
	for _, bad := range []string{"sysrq_reset maybe", "release_timeout 0", "metrics 9664", "metrics :0", "metrics a/b:80", "metrics ::1:80"} {
		if _, _, err := parsePair(bad); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestReleaseTimeoutWithCRM(t *testing.T) {
	plain, _, _ := parsePair("crm yes")
	c, ds, err := parsePair("crm yes\nrelease_timeout 90")
	if err != nil || len(ds) > 0 || c.ReleaseTimeout != 90*time.Second {
		t.Fatalf("%+v, %v, %v", c, ds, err)
	}
	if c.Digest() != plain.Digest() {
		t.Errorf("the digest is %s, and 0.2.0 computes %s", c.Digest(), plain.Digest())
	}
}

func TestAbsentClientsHaveARemedy(t *testing.T) {
	for _, name := range []string{"mgmtd", "apphbd", "ccm"} {
		_, ds, err := parsePair("respawn root /usr/lib/heartbeat/" + name)
		if err != nil || len(ds) != 1 || !strings.Contains(ds[0].String(), "remove the line") {
			t.Errorf("%s: %v, %v", name, ds, err)
		}
	}
}

func TestHeartbeat3(t *testing.T) {
	old, _, _ := parsePair("crm respawn")
	for line, warning := range map[string]string{
		"":                                      "",
		"debug on":                              "",
		"crm_daemon_dir /usr/libexec/pacemaker": "no effect",
		"compression_threshold 2KB":             "no effect",
		"max_rexmit_delay 250ms":                "no effect",
		"crmd_spawns_pengine off":               "no effect",
		"respawn hacluster /usr/lib64/heartbeat/dopd":   "crm-fence-peer.sh",
		"respawn root /usr/libexec/heartbeat/hbagent":   "metrics",
		"respawn hacluster /usr/libexec/pacemaker/crmd": "remove the line",
	} {
		c, ds, err := parsePair("pacemaker respawn\n" + line)
		if err != nil || c.CRM != CRMRespawn || c.Digest() != old.Digest() || len(c.Children) != 0 || c.Params()["crm"] != "respawn" {
			t.Errorf("%q: %+v, %v", line, c, err)
		}
		if (warning == "") != (len(ds) == 0) || len(ds) > 0 && !strings.Contains(ds[0].String(), warning) {
			t.Errorf("%q: remarks %v, want %q", line, ds, warning)
		}
	}
}
