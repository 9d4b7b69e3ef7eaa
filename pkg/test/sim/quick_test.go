package sim

import (
	"fmt"
	"maps"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/ccm/agree"
	"github.com/quorate/quorate/cib"
)

// defaults are the timers of a new cluster.
const defaults = "keepalive 1s\ndeadtime 10s\naddress_deadtime 1250ms\nresource ip start 5ms stop 5ms\n"

var quickSetups = []string{
	"nodes 3\nservices fencing off policy stop release-timeout 0s\n",
	"nodes 3\nservices fencing device policy stop release-timeout 0s\n",
	"nodes 3\nwatchdog\nservices fencing on policy suicide release-timeout 30s\n",
	"nodes 5\nservices fencing device policy demote release-timeout 0s\n",
	"nodes 2\narbiter a\nservices fencing device policy stop release-timeout 0s\n",
	"nodes 2\nservices fencing off policy stop release-timeout 0s\n",
}

// told is one line of a run's story.
type told struct {
	at         float64
	node, text string
}

// afterFault plays a scenario and returns its story from the 60th second on, and who had which resource then.
func afterFault(t *testing.T, script string, o Options) (story []told, owners map[string]string, r *Result) {
	t.Helper()
	sc, err := Parse([]byte(script), "x", nil)
	if err != nil {
		t.Fatal(err)
	}
	owners = map[string]string{}
	o.Trace = func(line string) {
		w := strings.Fields(line)
		if len(w) < 3 {
			return
		}
		at, _ := strconv.ParseFloat(w[0], 64)
		if text := strings.Join(w[2:], " "); at >= 60 {
			story = append(story, told{at, w[1], text})
		} else if name, ok := strings.CutSuffix(text, " is active"); ok {
			owners[name] = w[1]
		}
	}
	if r, err = Run(sc, o); err != nil {
		t.Fatal(err)
	}
	return story, owners, r
}

func firstAt(story []told, text string) float64 {
	for _, l := range story {
		if l.text == text {
			return l.at
		}
	}
	return 0
}

func TestAddressMovesBeforeItsNodeIsLost(t *testing.T) {
	for _, setup := range quickSetups {
		// In some of these, the address is on the DC.
		for i, before := range []string{"", "at 30s standby n1\nat 40s online n1\n", "at 30s standby n2\nat 40s online n2\n"} {
			seed := uint64(i)
			script := setup + defaults + before
			_, owners, _ := afterFault(t, script+"end at 60s", Options{Seed: seed})
			script += fmt.Sprintf("at 60s crash %s\nend at 105s", owners["ip"])
			story, _, r := afterFault(t, script, Options{Seed: seed})
			if at := firstAt(story, "ip is active"); r.Violation != nil || at < 60.9 || at > 61.45 {
				t.Errorf("seed %d: the address is back at %v s; %v\n%s", seed, at, r.Violation, script)
			}
			if at := firstAt(story, "db-ip is active"); (at != 0) != (owners["db"] == owners["ip"]) || at != 0 && at < 69.7 {
				t.Errorf("seed %d: the database's address starts at %v s\n%s", seed, at, script)
			}
		}
	}
}

// A reload with other timers changes the length of the lease, from whose end the deadline of the address is counted.
func TestAddressStaysDuringAChangeOfTimers(t *testing.T) {
	script := quickSetups[0] + defaults
	_, owners, _ := afterFault(t, script+"end at 60s", Options{Seed: 1})
	story, _, r := afterFault(t, script+fmt.Sprintf("at 60s reload %[1]s deadtime 30s\nat 70s reload %[1]s deadtime 5s\nend at 80s", owners["ip"]), Options{Seed: 1})
	if at := firstAt(story, "ip is active"); at != 0 || r.Violation != nil {
		t.Error(at, r.Violation)
	}
}

func TestFencedPairMovesNoAddressEarly(t *testing.T) {
	script := "nodes 2\nservices fencing device policy stop release-timeout 0s\n" + defaults + "at 60s cut n1 n2 for 5s\nat 80s freeze n1 for 3s\nat 90s hang n2 for 3s\nend at 2m"
	story, _, r := afterFault(t, script, Options{Seed: 1})
	for _, l := range story {
		if strings.HasPrefix(l.text, "ip is") || r.Violation != nil {
			t.Fatal(l, r.Violation)
		}
	}
}

// harm returns the first thing in a story that a service or its administrator would notice.
func harm(story []told) string {
	for _, l := range story {
		for _, word := range []string{" is not active", "is active", "demote of", "promote of", "resets itself", "stonith-ng: Requesting", "the daemon is killed", "INVALID", "left the cluster"} {
			if strings.Contains(l.text, word) && !strings.HasPrefix(l.text, "ip is") {
				return fmt.Sprint(l)
			}
		}
	}
	return ""
}

func TestShortOutagesCostServicesNothing(t *testing.T) {
	for i, setup := range quickSetups {
		nodes := int(setup[len("nodes ")] - '0')
		for _, length := range [][]string{{"1100ms", "5s"}, {"1300ms", "5s"}, {"2s"}}[i%3] {
			faults := [][]string{{"outage"}}
			for node := 1; node <= min(nodes, 3); node++ {
				faults = append(faults, []string{fmt.Sprint("hang n", node)}, []string{fmt.Sprintf("cut n%d n%d", node, node%nodes+1)})
				for kind := range 4 {
					faults = append(faults, outage(kind, node, nodes))
				}
			}
			for j, fault := range faults {
				script := setup + defaults
				for _, step := range fault {
					script += fmt.Sprintf("at 60s %s for %s\n", step, length)
				}
				script += "at 70s expect ip somewhere\nend at 80s"
				story, _, r := afterFault(t, script, Options{Seed: uint64(i + j)})
				starts := 0
				for _, l := range story {
					if l.text == "ip is active" {
						starts++
					}
				}
				if what := harm(story); what != "" || r.Violation != nil || starts > 1 && r.Doubles == 0 {
					t.Errorf("seed %d: %s %v; the address started %d times\n%s", i+j, what, r.Violation, starts, script)
				}
			}
		}
	}
}

func TestPlantedMistakesWithTwoTakeoverTimes(t *testing.T) {
	script := quickSetups[1] + defaults
	_, owners, _ := afterFault(t, script+"end at 60s", Options{Seed: 1})
	for _, fault := range outage(3, int(owners["ip"][1]-'0'), 3) {
		script += "at 60s " + fault + " for 3s\n"
	}
	if story, _, _ := afterFault(t, script+"end at 80s", Options{Seed: 1, Plant: Plant{Agree: agree.PlantNoAbsence}}); harm(story) == "" {
		t.Error("it harms nobody that a silent node is lost at once")
	}
	// The owner hears everything and keeps its lease through a third node, until the others leave it out.
	found := false
	for _, link := range []string{"n1 n2", "n1 n3", "n2 n3"} {
		script := quickSetups[1] + defaults + "at 60s cut " + link + " for 3s\nend at 70s"
		_, _, r := afterFault(t, script, Options{Seed: 1, Plant: Plant{Agree: agree.PlantQuickAtOnce}})
		found = found || r.Violation != nil && r.Violation.Rule == "I6"
	}
	if !found {
		t.Error("it is not noticed that an address moves without a certificate")
	}
}

// The runs of the hunt, with an address that has a takeover time of its own.
// QUORATE_QUICK_SEEDS=FIRST+COUNT chooses other seeds, and a single one is traced.
func TestRandomFaultsWithTwoTakeoverTimes(t *testing.T) {
	first, count := uint64(1), uint64(40)
	if from, n, ok := strings.Cut(os.Getenv("QUORATE_QUICK_SEEDS"), "+"); ok {
		first, _ = strconv.ParseUint(from, 10, 64)
		count, _ = strconv.ParseUint(n, 10, 64)
	}
	for seed := first; seed < first+count; seed++ {
		sc, err := HuntScenario(seed)
		if err != nil {
			t.Fatal(err)
		}
		config := sc.CIB.First("configuration")
		all, address := config.First("resources"), cib.New("primitive", "id", "quick", "class", "ocf", "provider", "heartbeat", "type", "IPaddr").WithChild(
			cib.New("instance_attributes", "id", "quick-params").WithChild(cib.New("nvpair", "id", "quick-ip", "name", "ip", "value", "192.0.2.99")))
		sc.CIB = sc.CIB.WithReplaced(config, config.WithReplaced(all, all.WithChild(address)))
		sc.Models = maps.Collect(maps.All(sc.Models))
		sc.Models["quick"] = Model{sc.Deadtime / 200, sc.Deadtime / 200}
		sc.AddressDeadtime = (sc.Deadtime / time.Duration(2+seed%7)).Truncate(time.Millisecond)
		o := Options{Seed: seed}
		if count == 1 {
			o.Trace = func(line string) { fmt.Println(line) }
		}
		if r, err := Run(sc, o); err != nil {
			t.Fatal(err)
		} else if r.Violation != nil {
			t.Errorf("seed %d: %v", seed, r.Violation)
		}
	}
}

func TestServedAddressMovesEarlyAndStaysWithoutQuorum(t *testing.T) {
	script := "nodes 3\nservices fencing off policy stop release-timeout 0s\nserved pair proxy\n" + defaults
	_, owners, _ := afterFault(t, script+"end at 60s", Options{Seed: 1})
	owner := owners["vip"]
	for fault, moves := range map[string]bool{"crash " + owner: true, "freeze " + owner + " for 2s": true, "hang " + owner + " for 3s": true,
		"isolate " + owner + " for 5s": true, "outage for 3s": false, "outage for 30s": false} {
		story, _, r := afterFault(t, script+"at 60s "+fault+"\nend at 100s", Options{Seed: 1})
		var changes []told
		for _, l := range story {
			if strings.HasPrefix(l.text, "vip is") {
				changes = append(changes, l)
			}
		}
		// It starts once on another node, and ends once on its former owner.
		if at := firstAt(story, "vip is active"); r.Violation != nil || moves != (at > 60 && at < 61.6) || len(changes) != map[bool]int{true: 2}[moves] || moves && changes[1].at > 63.6 {
			t.Errorf("%s: %v %v", fault, changes, r.Violation)
		}
	}
}
