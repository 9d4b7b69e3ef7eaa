package readiness

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

// onNodeB is a check on one of three nodes, whose symptoms have lasted.
func onNodeB() *check {
	return &check{round: &round{Round: Round{Node: "b", Memory: Memory{"x": {Symptoms: map[string]int64{"names": 1}}}},
		plan: &plan{nodes: map[string]bool{"a": true, "b": true, "db-c": true}}}, resource: &resource{id: "x", copies: 3}}
}

func TestStandbyNames(t *testing.T) {
	for setting, hangs := range map[string]bool{
		"": false, "*": false, `"*"`: false, "A": false, "old, a": false, "ANY 2 (*)": false, `first 2(a,b,"db-c")`: false, `1 ("db-c")`: false,
		"b": true, "ANY 1 (olddb)": true, "ANY 3 (*)": true, "2 (a, a, b)": true, `"x,a"`: true,
	} {
		for _, name := range []string{"b", "walreceiver"} {
			c := onNodeB()
			c.judgePromotion(postgresState{Name: name, SyncNames: setting, Senders: 2})
			if c.ok() == (hangs && name == "b") {
				t.Errorf("%q as %s: %v", setting, name, c.Obstacles)
			}
		}
	}
}

func TestPrimaryExcusesStandbys(t *testing.T) {
	standby := onNodeB()
	standby.judgePromotion(postgresState{Name: "b", SyncNames: "remote", ReadOnly: true, Senders: 2})
	if len(standby.Obstacles) != 2 {
		t.Fatal(standby.Obstacles)
	}
	for want, state := range map[bool]postgresState{false: {Followers: []string{"B", "db-c"}}, true: {Followers: []string{"b", "remote"}, ReadOnly: true}} {
		primary := onNodeB()
		if primary.excuseStandbys(state); (len(primary.Found) == 1) != state.ReadOnly {
			t.Errorf("%+v: found %v", state, primary.Found)
		}
		for _, o := range standby.Obstacles {
			if !o.HindersPromotion() || (&finding.Readiness{Unchecked: primary.Unchecked}).Refutes(o) != want {
				t.Errorf("%v with %v: want refuted = %v", o, primary.Unchecked, want)
			}
		}
	}
}

func TestTooFewSenders(t *testing.T) {
	c := onNodeB()
	c.judgePromotion(postgresState{Senders: 1})
	if !strings.Contains(fmt.Sprint(c.Obstacles), "max_wal_senders is 1") {
		t.Error(c.Obstacles)
	}
}

func FuzzSyncStandbys(f *testing.F) {
	f.Add(`ANY 2 (a, "b""c", *)`)
	f.Fuzz(func(t *testing.T, setting string) {
		if need, names := syncStandbys(setting); need < 0 || need > 0 && names == nil {
			t.Errorf("%d of %q", need, names)
		}
	})
}

func TestStandbyListensOnTheFloatingAddress(t *testing.T) {
	for listen, ok := range map[string]bool{"*": true, "0.0.0.0": true, "db.example": true, "10.0.0.2, 10.0.0.9": true, "localhost,10.0.0.2": false, "b": false} {
		c := onNodeB()
		c.resources = []*resource{{address: netip.MustParseAddr("10.0.0.9"), with: []*resource{c.resource}}}
		if c.missesAddress(postgresState{Listen: listen, Target: "10.0.0.9"}) == ok {
			t.Errorf("%q: want fit = %v", listen, ok)
		}
	}
}
