package admin

import (
	"io"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/cli/runner"
	"github.com/quorate/quorate/pkg/lvs"
)

// directors returns the reports of n1 to n3, of which n2 has the address. 10.0.0.10 is down for those that down names.
func directors(down string) (reports []lvs.Report) {
	for _, node := range []string{"n1", "n2", "n3"} {
		second := lvs.ServerReport{Address: "10.0.0.10:80", State: lvs.Up, Weight: 1, Active: 4}
		if strings.Contains(down, node) {
			second = lvs.ServerReport{Address: second.Address, State: lvs.Down, Reason: "no route"}
		}
		reports = append(reports, lvs.Report{Node: node, Source: lvs.Source, Backend: "IPVS", Sync: "eth2", Services: []lvs.ServiceReport{{
			Name: "web", Address: "192.0.2.10:80", Protocol: "tcp", Holder: node == "n2",
			Servers: []lvs.ServerReport{second, {Address: "10.0.0.9:80", State: lvs.Up, Drained: true}}}}})
	}
	return reports
}

func TestLVSStatusNamesOnlyDirectorsThatDisagree(t *testing.T) {
	const head = "web: tcp 192.0.2.10:80 on n2|SERVER DIRECTOR STATE WEIGHT ACTIVE INACTIVE REASON|10.0.0.9:80 n2 up, drained 0 0 0 -|"
	const tail = "||All directors: IPVS, connection sync over eth2|"
	for down, want := range map[string]string{
		"":         "10.0.0.10:80 n2 up 1 4 0 -",
		"n1 n2 n3": "10.0.0.10:80 n2 down 0 0 0 no route",
		"n1 n3":    "10.0.0.10:80 n2 up 1 4 0 -|10.0.0.10:80 n1 n3 down 0 0 0 no route",
	} {
		var out, got strings.Builder
		err := status{Directors: directors(down)}.print(&out)
		for line := range strings.Lines(out.String()) {
			got.WriteString(strings.Join(strings.Fields(line), " ") + "|")
		}
		if err != nil || got.String() != head+want+tail {
			t.Errorf("down for %q: %v\n%s", down, err, &out)
		}
	}
}

func TestAServiceWithoutServersIsNoSuccess(t *testing.T) {
	web, r := lvs.Setup{Services: []lvs.Service{{Name: "web"}}}, &runner.Runner{Env: &cli.Env{Stderr: io.Discard}}
	if inService(r, lvs.Setup{}, web, directors("n1 n2 n3")) == nil {
		t.Error("a new service that is down passes")
	}
	for name, err := range map[string]error{
		"it works":          inService(r, lvs.Setup{}, web, directors("n1")),
		"it is not changed": inService(r, web, web, directors("n1 n2 n3")),
		"by force":          inService(&runner.Runner{Env: r.Env, Force: true}, lvs.Setup{}, web, directors("n1 n2 n3")),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}
