package daemon

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

// The lines stonith and stonith_host of ha.cf are devices with named parameters; what
// cannot work is refused, with the line.
func TestStonithLines(t *testing.T) {
	seedrow.Shows(t, "002-057")
	if _, err := exec.LookPath("stonith"); err != nil {
		t.Skipf("SKIPPED: cluster-glue is needed: %v", err)
	}
	file := filepath.Join(t.TempDir(), "stonith.baytech")
	if err := os.WriteFile(file, []byte("# the power switch\n10.0.0.9 admin secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := v1Devices(&hacf.Config{Stonith: []hacf.StonithDevice{{Type: "baytech", ConfigFile: file}, {Host: "*", Type: "ssh", Params: []string{"n1", "n2"}}, {Host: "n1", Type: "meatware", Params: []string{"n2"}}}})
	if err != nil || len(got) != 3 || !slices.Equal(got[0].Params, [][2]string{{"ipaddr", "10.0.0.9"}, {"login", "admin"}, {"password", "secret"}}) ||
		got[1].Host != "" || !slices.Equal(got[1].Params, [][2]string{{"hostlist", "n1 n2"}}) || got[2].Host != "n1" {
		t.Errorf("%+v, %v", got, err)
	}
	for _, c := range []struct {
		d    hacf.StonithDevice
		want string
	}{
		{hacf.StonithDevice{Type: "nonesuch", ConfigFile: file, Line: 7}, "ha.cf:7: the fence device cannot be used: \"nonesuch\": the fence agent is not installed"},
		{hacf.StonithDevice{Type: "baytech", ConfigFile: file + "x", Line: 8}, "ha.cf:8: the fence device cannot be used: open " + file + "x"},
		{hacf.StonithDevice{Host: "*", Type: "baytech", Params: []string{"10.0.0.9"}, Line: 9}, "baytech takes ipaddr, login, password, but only 1 of these are given"},
	} {
		if _, err := v1Devices(&hacf.Config{File: "ha.cf", Stonith: []hacf.StonithDevice{c.d}}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v, want %s", c.d, err, c.want)
		}
	}
}
