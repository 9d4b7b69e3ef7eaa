package lrm

import (
	"testing"
	"time"

	"github.com/quorate/quorate/lrm/lrmcore"
)

func TestProbeEndsARestartLoop(t *testing.T) {
	const looping = "activating/auto-restart"
	f, address := privateBus(t)
	f.set("web.service", looping)
	cfg := Config{SystemBus: address, SystemdDir: t.TempDir()}
	probe := lrmcore.Op{Resource: "u", Class: "systemd", Type: "web", Name: "monitor", TransitionKey: "1:1:7:x", Timeout: 300 * time.Millisecond, Unmanaged: true}
	if r, _, _ := Once(t.Context(), cfg, probe); f.is("web.service") != looping {
		t.Errorf("in maintenance it has become %s: %+v", f.is("web.service"), r)
	}
	probe.Unmanaged, probe.Timeout = false, 20*time.Second
	if r, _, _ := Once(t.Context(), cfg, probe); r.RC != lrmcore.NotRunning || f.is("web.service") != "inactive" {
		t.Errorf("it is %s: %+v", f.is("web.service"), r)
	}
}
