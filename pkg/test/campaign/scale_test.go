package campaign

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/cib"
	"github.com/quorate/quorate/pkg/test/released"
)

// These benchmarks give the same live work to the last release and to a current binary:
//
//	go test ./pkg/test/campaign -run - -bench Live -benchtime 1x -timeout 1h -binary "$PWD/bin/quorate"
var (
	benchBinary   = flag.String("binary", "", "the current program, for the Live benchmarks")
	benchBaseline = flag.String("baseline", "", "the program to compare it with (default: the last release)")
)

// live is one side of a comparison.
type live struct {
	*cluster
	b       *testing.B
	ctx     context.Context
	figures map[string]float64
}

// onCluster measures a binary in a cluster of its own.
func onCluster(b *testing.B, name, binary string, s setting, measure func(l *live)) {
	needBinary(b)
	b.Run(name, func(b *testing.B) {
		c := &campaign{Options: Options{Binary: binary, Out: io.Discard}, rnd: rand.New(rand.NewPCG(1, 1))}
		k, err := c.newCluster(b.Context(), s)
		l := &live{k, b, b.Context(), map[string]float64{}}
		l.check(err)
		defer k.close(false)
		_, err = k.whole(l.ctx, k.names...)
		l.check(cmp.Or(err, k.settled(l.ctx)))
		measure(l)
	})
}

func needBinary(b *testing.B) {
	if *benchBinary == "" {
		b.Skip("-binary does not name the program to measure")
	}
}

// bothSides measures each binary, and reports the ratios too.
func bothSides(b *testing.B, s setting, measure func(l *live)) {
	needBinary(b)
	baseline, err := *benchBaseline, error(nil)
	if baseline == "" {
		if baseline, err = released.Last.Binary(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	side := func(name, binary string, base map[string]float64) (figures map[string]float64) {
		onCluster(b, name, binary, s, func(l *live) {
			measure(l)
			figures = l.figures
			for unit, v := range figures {
				if l.b.ReportMetric(v, unit); base[unit] > 0 {
					l.b.ReportMetric(v/base[unit], unit+"/release")
				}
			}
		})
		return figures
	}
	side("current", *benchBinary, side("release", baseline, nil))
}

func (l *live) check(err error) {
	l.b.Helper()
	if err != nil {
		l.b.Fatal(err)
	}
}

// roles returns the DC and the two other members.
func (l *live) roles() (dc, second, third string) {
	dc, err := l.dc(l.ctx, l.names[0])
	l.check(err)
	return dc, l.others(dc)[0], l.others(dc)[1]
}

// cpu is the time that the daemons and guards of some nodes have used.
func (l *live) cpu(names ...string) (sum float64) {
	used, err := l.used(names)
	l.check(err)
	for _, d := range used {
		sum += ms(d)
	}
	return sum
}

// rest waits until that many monitors repeat and the DC is idle.
func (l *live) rest(monitors int) {
	_, err := l.until(l.ctx, "every resource monitored", time.Second, func() (bool, string) {
		sum := 0
		for _, name := range l.names {
			st, err := l.status(l.ctx, name)
			if err != nil || st.State != "S_IDLE" && st.State != "S_NOT_DC" {
				return false, name + " is busy"
			}
			sum += st.Repeats.Active
		}
		return sum == monitors, fmt.Sprint(sum, " monitors")
	})
	l.check(err)
}

// cost records the CPU of some work, including what the daemons finish in the background.
func (l *live) cost(name string, monitors int, work func()) {
	dc, _, _ := l.roles()
	ofDC, ofAll := l.cpu(dc), l.cpu(l.names...)
	work()
	l.check(pause(l.ctx, time.Second))
	l.rest(monitors)
	for before := 0.0; l.cpu(l.names...)-before > 50; l.check(pause(l.ctx, 2*time.Second)) {
		before = l.cpu(l.names...)
	}
	l.figures[name+"-dc-ms"], l.figures[name+"-all-ms"] = l.cpu(dc)-ofDC, l.cpu(l.names...)-ofAll
}

func (l *live) run(node string, argv ...string) {
	l.check(l.command(l.ctx, node, append([]string{program}, argv...)...))
}

// load adds dummies whose monitors do not repeat during a measurement.
func (l *live) load(n int) {
	doc, err := cib.ParseText(strings.ReplaceAll(dummyDocument(n), `interval="10s"`, `interval="1h"`), "dummies")
	l.check(err)
	l.run(l.names[0], "crm_attribute", "-t", "rsc_defaults", "-n", "resource-stickiness", "-v", "1")
	l.check(l.edit(l.ctx, l.names[0], cib.Op{Verb: cib.VerbModify, Scope: "resources", AllowCreate: true, XML: doc.Path("configuration", "resources")}))
}

func (l *live) megabytes(node string) float64 {
	u, err := l.Nodes[node].Usage()
	l.check(err)
	return float64(u.RSS) / (1 << 20)
}

func largeSetting() setting {
	return setting{nodes: 3, keepalive: "1", deadtime: "10", media: "ucast", resource: true, directives: "realtime off\n", patience: 15 * time.Minute}
}

func BenchmarkLiveScale(b *testing.B) {
	s := largeSetting()
	for _, n := range []int{100, 500, 1000, 4000, 5000} {
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			bothSides(b, s, func(l *live) {
				dc, second, third := l.roles()
				l.cost("load", n+1, func() { l.load(n) })
				l.cost("5attributes", n+1, func() {
					for i := range 5 {
						l.run(second, "attrd_updater", "-n", "unused", "-U", strconv.Itoa(i))
						l.check(pause(l.ctx, time.Second))
					}
				})
				l.figures["dc-MB"], l.figures["member-MB"] = l.megabytes(dc), l.megabytes(third)
				l.cost("refresh", n+1, func() { l.run(second, "crm_resource", "--refresh") })
				l.cost("standby", n+1, func() { l.run(second, "crm_standby", "-N", third, "-v", "on") })
			})
		})
	}
}

// The crash of the owner of an address, beside many resources.
func BenchmarkLiveFailover(b *testing.B) {
	const deadtime = 3 * time.Second
	s := fast()
	s.keepalive, s.deadtime, s.initdead, s.patience = "100ms", "3", "", 15*time.Minute
	for name, n := range map[string]int{"rest": 5000, "refresh": 4000} {
		b.Run(name, func(b *testing.B) {
			bothSides(b, s, func(l *live) {
				_, second, third := l.roles()
				l.check(l.place(l.ctx, third))
				l.load(n)
				if l.rest(n + 1); name == "refresh" {
					_, err := l.Nodes[second].Start(program, "crm_resource", "--refresh")
					l.check(cmp.Or(err, pause(l.ctx, time.Second)))
				}
				owner, at := l.sampler.Owners()[0], time.Now()
				l.check(l.Crash(owner))
				_, err := l.taken(l.ctx, owner, at)
				l.check(err)
				l.figures["beyond-deadtime-ms"] = ms(time.Since(at) - deadtime)
			})
		})
	}
}

func BenchmarkLiveIdle(b *testing.B) {
	s := fast()
	s.client = false
	bothSides(b, s, func(l *live) {
		before := l.cpu(l.names...)
		l.check(pause(l.ctx, time.Minute/3))
		l.figures["node-ms/minute"], l.figures["MB"] = l.cpu(l.names...)-before, l.megabytes(l.names[0])
	})
}

// The release does not know prefer-builtin-agents, and runs the script.
func BenchmarkLiveIPaddr2(b *testing.B) {
	if _, err := os.Stat("/usr/lib/ocf/resource.d/heartbeat/IPaddr2"); err != nil {
		b.Skip("resource-agents is not installed")
	}
	s := fast()
	s.cib = strings.NewReplacer(`"IPaddr"`, `"IPaddr2"`, "</cluster_property_set>",
		`<nvpair id="opt-builtin" name="prefer-builtin-agents" value="true"/></cluster_property_set>`).Replace(fmt.Sprintf(document, floating))
	bothSides(b, s, func(l *live) {
		var crashes, moves []float64
		for _, f := range plan(5, 0, 0) {
			r, err := l.round(l.ctx, f)
			l.check(err)
			at := time.Now()
			l.check(l.place(l.ctx, l.names[(slices.Index(l.names, r.To)+1)%len(l.names)]))
			begin, end, err := l.silence(l.ctx, at)
			l.check(err)
			crashes, moves = append(crashes, r.OutageMS), append(moves, ms(end.Sub(begin)))
		}
		l.figures["crash-ms"], l.figures["move-ms"] = distributionOf(crashes).median, distributionOf(moves).median
	})
}
