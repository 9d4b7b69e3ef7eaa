package daemon

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/pkg/config/hacf"
)

func TestReloadKeepsAWorkingLink(t *testing.T) {
	config := func(interfaces ...string) *hacf.Config {
		text := "node n1 n2\n"
		for _, name := range interfaces {
			text += "bcast " + name + "\n"
		}
		conf, _, err := hacf.Parse(strings.NewReader(text), "ha.cf")
		if err != nil {
			t.Fatal(err)
		}
		return conf
	}
	peers := []ccm.PeerStatus{{Name: "n2", Status: "active", Links: []ccm.LinkStatus{{Name: "eth0"}, {Name: "eth1", Up: true}}}}
	for kept, refusals := range map[string]int{"eth0": 1, "eth1": 0, "eth2": 1} {
		if got := isolating(config("eth0", "eth1"), config(kept), peers); len(got) != refusals {
			t.Errorf("with only %s: %v, want %d refusals", kept, got, refusals)
		}
	}
}
