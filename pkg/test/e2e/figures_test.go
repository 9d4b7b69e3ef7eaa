package e2e

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
)

var (
	trials     = flag.Int("trials", 5, "how often TestFigures measures each cell")
	idleWindow = flag.Duration("window", time.Minute, "how long a trial of idle clusters lasts in TestFigures")
)

// TestFigures prints the tables of docs/figures.md that compare Quorate with Debian's keepalived and Pacemaker.
func TestFigures(t *testing.T) {
	needPeers(t)
	var out tables
	defer func() { fmt.Print(out.String()) }()
	pair := func(set timers) []product { return []product{keepalivedWith(set), quorateWith(set)} }
	outages := func(t *testing.T, label, fault string, rounds int, products ...product) {
		t.Run(label, func(t *testing.T) { out.row(label, compareFault(t, fault, rounds, products)...) })
	}
	t.Run("defaults", func(t *testing.T) {
		out.begin("Outage of an address with default settings", "Fault", "keepalived", "Pacemaker", "Quorate")
		outages(t, "crash of the owner", "crash", *trials, keepalivedWith(defaultTimers), pacemakerWith(defaultTimers, "knet"), quorateWith(defaultTimers))
	})
	t.Run("idle", func(t *testing.T) {
		out.begin("Cost of an idle node; CPU time is that of a minute", "Product", "CPU of the owner", "of the second node", "of the third", "packets sent a second", "memory")
		compareIdle(t, &out, keepalivedWith(defaultTimers), pacemakerWith(defaultTimers, "knet"), pacemakerWith(defaultTimers, "udpu"), quorateWith(defaultTimers),
			pacemakerWith(shortTimers, "udpu"), quorateWith(shortTimers))
	})
	t.Run("directors", func(t *testing.T) {
		out.begin("Outage of a virtual service with default timers and --without-quorum serve", "Fault", "keepalived", "Quorate")
		for _, fault := range []string{"cable pull", "dead port", "heartbeat switch lost", "two of three down", "failback", "planned move"} {
			outages(t, fault, fault, *trials, keepalivedFor(defaultTimers, fault == "failback"), directorFor(fault == "failback"))
		}
	})
	t.Run("timers", func(t *testing.T) {
		out.begin("Outage after a crash of the owner with equal timers", "`advert_int` and `deadtime`", "keepalived", "Quorate")
		for _, set := range []timers{usualTimers, shortTimers, shortestTimers} {
			outages(t, fmt.Sprintf("%v and %v", set.advert, set.deadtime), "crash", *trials, pair(set)...)
		}
	})
}

// tables are in Markdown.
type tables struct{ strings.Builder }

func (b *tables) begin(title string, columns ...string) {
	load, _ := os.ReadFile("/proc/loadavg")
	fmt.Fprintf(b, "\n%s (load before: %.4s):\n\n", title, load)
	b.row(columns[0], columns[1:]...)
	b.WriteString(strings.Repeat("|---", len(columns)) + "|\n")
}

func (b *tables) row(label string, cells ...string) {
	fmt.Fprintf(b, "| %s | %s |\n", label, strings.Join(cells, " | "))
}

// spread is the median and range of some times.
func spread(list []time.Duration) string {
	if len(list) == 0 {
		return "failed"
	}
	slices.Sort(list)
	median, unit, name, digits := list[len(list)/2], time.Millisecond, "ms", 0
	if median >= time.Second {
		unit, name, digits = time.Second, "s", 2
	}
	in := func(d time.Duration) string { return fmt.Sprintf("%.*f", digits, float64(d)/float64(unit)) }
	return fmt.Sprintf("%s %s (%s-%s)", in(median), name, in(list[0]), in(list[len(list)-1]))
}

// sideBySide starts a cluster of each product, all at once because that is mostly waiting. It uses them
// when all have started, and removes them when all have been used, so that neither disturbs a measurement.
func sideBySide(t *testing.T, products []product, use func(i int, s *site)) {
	var started, used, ended sync.WaitGroup
	started.Add(len(products))
	used.Add(len(products))
	for i, p := range products {
		ended.Go(func() {
			start, end := sync.OnceFunc(started.Done), sync.OnceFunc(used.Done)
			defer end()
			defer start()
			t.Run(p.name, func(t *testing.T) {
				defer func() { start(); end(); used.Wait() }()
				s := p.start(t)
				s.ownedByOther(s.address, "")
				start()
				started.Wait()
				use(i, s)
			})
		})
	}
	ended.Wait()
}

// compareFault returns the outage under each product. Their clusters take turns.
func compareFault(t *testing.T, fault string, rounds int, products []product) (cells []string) {
	const rest = 4 * time.Second
	outages := make([][]time.Duration, len(products))
	together := rounds
	if products[0].set.advert < time.Second { // the heartbeats of waiting clusters would be a load
		together = 1
	}
	var turn sync.Mutex
	for first := 0; first < rounds; first += together {
		sideBySide(t, slices.Repeat(products, together), func(i int, s *site) {
			round, i := first+i/len(products), i%len(products)
			time.Sleep(rest)
			turn.Lock()
			defer turn.Unlock()
			outage, double := s.measureFault(fault, time.Duration(round)*products[i].set.advert/time.Duration(rounds))
			outages[i] = append(outages[i], outage)
			s.t.Logf("outage %v, two owners for %v", outage, double)
			if products[i].ours && double > 0 {
				s.t.Errorf("two nodes had the address for %v", double)
			}
		})
	}
	for _, list := range outages {
		cells = append(cells, spread(list))
	}
	return cells
}

// compareIdle adds a row for each product. CPU time includes ended children; packets and memory are the most of any node.
func compareIdle(t *testing.T, out *tables, products ...product) {
	rows := make([][]string, len(products))
	sideBySide(t, products, func(i int, s *site) {
		time.Sleep(*idleWindow / 2) // the checks that follow a start
		owner := s.ownedByOther(s.address, "")
		second := s.other(owner)
		names := []string{owner, second, s.other(owner, second)}
		cpu := make([][]time.Duration, len(names))
		var packets float64
		var memory int64
		for range *trials {
			before := s.costs(names)
			time.Sleep(*idleWindow)
			for n, now := range s.costs(names) {
				seconds := now.at.Sub(before[n].at).Seconds()
				cpu[n] = append(cpu[n], time.Duration(float64(now.CPU-before[n].CPU)*60/seconds))
				packets, memory = max(packets, float64(now.sent-before[n].sent)/seconds), max(memory, now.RSS)
			}
		}
		s.owned(s.address, owner)
		rows[i] = []string{spread(cpu[0]), spread(cpu[1]), spread(cpu[2]), fmt.Sprintf("%.0f", packets), fmt.Sprintf("%d MB", memory>>20)}
	})
	for i, p := range products {
		out.row(p.name, rows[i]...)
	}
}

// cost is what a node has used until some moment.
type cost struct {
	lab.Usage
	sent uint64
	at   time.Time
}

func (s *site) costs(names []string) (list []cost) {
	for _, name := range names {
		c := cost{Usage: s.usageOf(name), at: time.Now()}
		traffic, err := s.nodes[name].Traffic()
		must(s.t, err)
		delete(traffic, "lo")
		for _, link := range traffic {
			c.sent += link.Sent
		}
		list = append(list, c)
	}
	return list
}

// measureFault hits the owner of the address, and returns the longest gap in a client's pings and how
// long two nodes had the address. phase spreads faults over the heartbeat interval.
func (s *site) measureFault(fault string, phase time.Duration) (outage, double time.Duration) {
	const resolution, switchOutage = 2 * time.Millisecond, 5 * time.Second
	crash := func(name string) {
		must(s.t, s.nodes[name].Crash())
		delete(s.daemons, name)
	}
	if fault == "failback" {
		s.owned(s.address, "n1")
	}
	if first := s.ownedByOther(s.address, ""); fault == "two of three down" || fault == "failback" {
		crash(first)
		s.ownedByOther(s.address, first)
		s.awaitLoss(first)
	}
	probe, err := s.nodes[s.client].NewProbe(s.address, resolution)
	must(s.t, err)
	defer probe.Stop()
	sampler := s.lab.NewSampler(s.address, resolution)
	defer sampler.Stop()
	answered := func(after time.Time) {
		s.until("an answer", func() (bool, string) { return probe.LastReply().After(after), "" })
	}
	answered(time.Now())
	time.Sleep(phase)
	owner, begin := s.ownedByOther(s.address, ""), time.Now()
	switch fault {
	case "crash", "two of three down":
		crash(owner)
	case "cable pull":
		must(s.t, s.nodes[owner].Cut("eth0"))
	case "dead port":
		s.ok(owner, "nft", `add table netdev dead; add chain netdev dead in { type filter hook ingress device eth0 priority 0; policy drop; }`)
		must(s.t, s.nodes[owner].CutOneWay(lab.Outbound, "eth0"))
	case "planned move":
		s.signal(owner, syscall.SIGTERM)
		s.ended(owner)
	case "failback":
		must(s.t, s.nodes["n1"].Boot())
		s.launch("n1")
	case "heartbeat switch lost":
		for _, change := range []func(*lab.Node, ...string) error{(*lab.Node).Cut, (*lab.Node).Mend} {
			for _, name := range s.names {
				must(s.t, change(s.nodes[name], "eth2"))
			}
			time.Sleep(switchOutage)
		}
		owner = ""
	}
	s.until("another owner", func() (bool, string) {
		return slices.ContainsFunc(sampler.Owners(), func(n string) bool { return n != owner }), ""
	})
	time.Sleep(time.Second) // a gap may follow the moment at which the new owner has the address
	end := time.Now()
	answered(end)
	from, to, _ := probe.Outage(begin, end)
	return to.Sub(from).Round(time.Millisecond), sampler.Double(begin, end).Round(time.Millisecond)
}
