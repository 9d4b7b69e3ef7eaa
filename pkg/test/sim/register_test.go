package sim

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib/register"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

func shownRegister(n *node) register.Register { return register.Of(n.d.ctl.Document(), "db") }

func storeThrough(n *node, expect uint64, value string, done func(code int, text string)) {
	d := n.d
	d.owner(func() {
		d.node.Store("db", expect, value, func(_ uint64, code int, text string) { done(code, text) })
	})
}

func TestRegister(t *testing.T) {
	// A step writes through a node and expects an exit code, or expects the node to show a value.
	type step struct {
		at          float64
		node, value string
		code        int
	}
	const shows, pair = -1, "nodes 2\nservices fencing device policy stop release-timeout 60s\n"
	for _, row := range []struct {
		name, script string
		steps        []step
	}{
		{"the arbiter carries a write to the other node", "nodes 2\narbiter w\nat 70s crash n2\nat 100s crash n1\nat 110s boot n2",
			[]step{{60, "n2", "a", 0}, {60.1, "n1", "a", shows}, {60.1, "n2", "a", shows}, {90, "n1", "b", 0}, {200, "n2", "b", shows}, {201, "n2", "c", 0}}},
		{"a stop of the whole cluster keeps it", "nodes 3\nat 70s shutdown for 1m",
			[]step{{60, "n2", "a", 0}, {250, "n1", "a", shows}, {250, "n3", "a", shows}}},
		{"of two writers one wins", "nodes 3\nat 59s expect dc n1",
			[]step{{60, "n1", "a", 0}, {60, "n3", "b", exitcode.Old}, {61, "n3", "a", shows}}},
		{"a partitioned DC does not show its write", "nodes 3\nat 59s expect dc n1\nat 70s isolate n1 for 1m",
			[]step{{60, "n1", "a", 0}, {70.1, "n1", "b", exitcode.Timeout}, {72, "n1", "a", shows}, {110, "n1", "c", exitcode.Quorum}, {200, "n1", "a", shows}}},
		{"the first write needs every voter", "nodes 2\narbiter w\nat 50s crash w for 50s",
			[]step{{80, "n1", "a", exitcode.Error}, {150, "n1", "b", 0}}},
		{"half of a pair writes only once the other is fenced", pair + "at 59s expect dc n1\nat 70s crash n2\nat 69s device power fails for 60s",
			[]step{{60, "n1", "a", 0}, {70.1, "n1", "b", exitcode.Timeout}, {100, "n1", "a", shows}, {100, "n1", "c", exitcode.Error}, {280, "n1", "d", 0}}},
		{"half of a pair that starts alone needs a confirmation", pair + "at 70s stop n2\nat 120s crash n1\nat 130s start n2\nat 220s confirm n1",
			[]step{{60, "n1", "a", 0}, {110, "n1", "b", 0}, {200, "n2", "", shows}, {200, "n2", "c", exitcode.Error}, {230, "n2", "a", shows}, {231, "n2", "d", 0}}},
		{"edits do not make an older record win", pair + "at 70s stop n2\nat 120s crash n1\nat 130s start n2\nat 180s edit n2\nat 181s edit n2\nat 200s boot n1",
			[]step{{60, "n1", "a", 0}, {110, "n1", "b", 0}, {280, "n1", "b", shows}, {280, "n2", "b", shows}}},
	} {
		t.Run(row.name, func(t *testing.T) {
			sc, err := Parse([]byte("steady\n"+row.script+"\nend at 5m"), "register", os.ReadFile)
			if err != nil {
				t.Fatal(err)
			}
			s, err := newSim(sc, Options{Seed: 1})
			if err != nil {
				t.Fatal(err)
			}
			open := len(row.steps)
			for _, x := range row.steps {
				s.at(int64(x.at*float64(time.Second)), func() {
					shown := shownRegister(s.byName[x.node])
					if x.code != shows {
						storeThrough(s.byName[x.node], shown.Revision, x.value, func(code int, text string) {
							if open--; code != x.code {
								t.Errorf("%+v ends with %d %s", x, code, text)
							}
						})
					} else if open--; shown.Value != x.value {
						t.Errorf("at %vs %s shows %q, want %q", x.at, x.node, shown.Value, x.value)
					}
				})
			}
			if s.play(); s.stats.Violation != nil || open != 0 {
				t.Errorf("%d steps have no outcome; violation: %v", open, s.stats.Violation)
			}
		})
	}
}

// Each write appends to the value that its node shows, so all that was ever shown or acknowledged must form one chain.
func TestRegisterUnderRandomFaults(t *testing.T) {
	for seed := range uint64(3) {
		cluster := []string{"nodes 3", "nodes 2\narbiter w", "nodes 2"}[seed%3]
		sc, err := Parse([]byte(cluster+"\nservices fencing device policy stop release-timeout 60s\nsettle at 5m"), "register", os.ReadFile)
		if err == nil {
			err = Generate(sc, seed, 30*time.Second, []string{"crash", "restart", "stop", "cut", "isolate", "edits"})
		}
		if err != nil {
			t.Fatal(err)
		}
		s, err := newSim(sc, Options{Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		longest, acknowledged := "", 0
		see := func(value string) {
			if strings.HasPrefix(value, longest) {
				longest = value
			} else if !strings.HasPrefix(longest, value) {
				t.Fatalf("seed %d at %v: the register has forked:\n%s\n%s", seed, time.Duration(s.now), longest, value)
			}
		}
		for i := range 400 {
			s.at(int64(i)*int64(time.Second), func() {
				n := s.byName[sc.Nodes[i%len(sc.Nodes)]]
				if !n.responds() {
					return
				}
				shown := shownRegister(n)
				see(shown.Value)
				value := fmt.Sprintf("%s%d,", shown.Value, i)
				storeThrough(n, shown.Revision, value, func(code int, _ string) {
					if code == 0 {
						acknowledged++
						see(value)
					}
				})
			})
		}
		if s.play(); s.stats.Violation != nil || acknowledged < 50 {
			t.Errorf("seed %d: %d writes were acknowledged; violation: %v", seed, acknowledged, s.stats.Violation)
		}
	}
}
