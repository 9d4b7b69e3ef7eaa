package operate

import (
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/lvs"
)

// directors returns the reports of n1 and n2, which has the address. 10.0.0.10 is down for those that down names.
func directors(down string) (reports []lvs.Report) {
	for _, node := range []string{"n1", "n2"} {
		server := lvs.ServerReport{Address: "10.0.0.10:80", State: lvs.Up, Weight: 1}
		if strings.Contains(down, node) {
			server = lvs.ServerReport{Address: server.Address, State: lvs.Down, Reason: "no route"}
		}
		reports = append(reports, lvs.Report{Node: node, Services: []lvs.ServiceReport{{Name: "web", Holder: node == "n2", Servers: []lvs.ServerReport{server}}}})
	}
	return reports
}

func TestEnableWaitsForTheServer(t *testing.T) {
	server := Target{Server: "10.0.0.10"}
	for down, want := range map[string]string{"": "", "n1": "", "n2": "10.0.0.10:80 to pass the check of web (no route)"} {
		if got := server.absent(directors(down), lvs.Deciding); got != want {
			t.Errorf("down for %q: waits for %q", down, got)
		}
	}
	if wait := server.returned(); wait(directors("n1")) == "" || wait(directors("")) != "" {
		t.Error("the directors without the address get no time to agree")
	}
}
