package daemon

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/client/adminapi"
	"github.com/quorate/quorate/pkg/config/hacf"
)

func TestEnvironmentOfChildren(t *testing.T) {
	const head = "node a\nbcast eth0\n"
	conf, _, err := hacf.Parse(strings.NewReader(head+"env X=1\nenv agent.no_proxy=a,b\n"), "ha.cf")
	if err != nil {
		t.Fatal(err)
	}
	if got := environment(conf); !slices.Equal(got, []string{"HA_X=1", "no_proxy=a,b"}) {
		t.Errorf("got %q", got)
	}
	if !adminapi.MayHoldSecret("env agent.AWS_SECRET_ACCESS_KEY=x") || !adminapi.MayHoldSecret("env agent.https_proxy=http://u:hunter2@p") {
		t.Error("an export would show a secret")
	}
	for _, line := range []string{"agent.PATH=/x", "agent.OCF_ROOT=/x", "agent.=1"} {
		if _, _, err := hacf.Parse(strings.NewReader(head+"env "+line+"\n"), "ha.cf"); err == nil {
			t.Errorf("%s is accepted", line)
		}
	}
}
