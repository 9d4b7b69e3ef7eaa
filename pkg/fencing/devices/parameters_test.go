package devices

import (
	"strings"
	"testing"
)

func TestMisleadingParametersAreReported(t *testing.T) {
	for _, name := range []string{"action", "plug", "pcmk_monitor_action"} {
		m := manual{a: name + "=reboot", b: "pcmk_host_list=n1"}
		if got := m.config(t).Problems; len(got) != 1 || !strings.HasPrefix(got[0], "the "+name+" of the fence device a ") {
			t.Errorf("%s: %q", name, got)
		}
	}
}
