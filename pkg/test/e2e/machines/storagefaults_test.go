package machines

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/test/lab/vm"
)

var (
	faultCount = flag.Int("faults", 2, "how many faults each storage guide meets")
	faultSeed  = flag.Uint64("seed", 1, "the seed of their order")
)

// workload is a client that writes all the time, and knows what was acknowledged.
type workload interface {
	// progress waits for a new acknowledged write.
	progress()
	// verify requires every acknowledged write in the data that a server has.
	verify(owner string)
}

// storageFault is done to a whole cluster, and undone before it returns.
type storageFault struct {
	name string
	// needsHandler tells that only DRBD's fence handler keeps the data through it.
	needsHandler bool
	do           func(s *storage, w workload, owner, standby string)
}

var storageFaults = []storageFault{
	{"the primary loses power", false, func(s *storage, w workload, owner, standby string) {
		s.must(s.machines[owner].Kill())
		s.takesOver(w, standby)
		s.powerOn(owner)
	}},
	{"the primary loses power and returns at once", false, func(s *storage, _ workload, owner, _ string) {
		s.must(s.machines[owner].Kill())
		s.powerOn(owner)
	}},
	{"the secondary loses power", false, func(s *storage, w workload, _, standby string) {
		s.must(s.machines[standby].Kill())
		w.progress()
		s.powerOn(standby)
	}},
	{"both lose power", false, func(s *storage, _ workload, owner, standby string) {
		s.must(s.machines[owner].Kill())
		s.must(s.machines[standby].Kill())
		s.powerOn(standby)
		s.powerOn(owner)
	}},
	{"the primary's public link fails", false, func(s *storage, w workload, owner, standby string) {
		s.must(s.machines[owner].Cut("eth0"))
		s.takesOver(w, standby)
		s.must(s.machines[owner].Mend())
	}},
	{"the secondary's public link fails", false, func(s *storage, w workload, owner, standby string) {
		s.must(s.machines[standby].Cut("eth0"))
		s.says(owner, standby+" offline", "quorate", "status")
		w.progress()
		s.must(s.machines[standby].Mend())
	}},
	{"the replication link fails", false, func(s *storage, w workload, owner, _ string) {
		s.disconnect(w, owner)
		s.must(s.machines[owner].Mend())
	}},
	{"the replication link fails again as the resync ends", true, (*storage).flap},
	{"both links of the primary fail", true, func(s *storage, w workload, owner, standby string) {
		s.must(s.machines[owner].Cut())
		s.takesOver(w, standby)
		if !s.revive(owner) {
			s.t.Fatalf("%s has not reset, although its writes could not end", owner)
		}
	}},
	{"the replication link fails, then the primary loses power", true, func(s *storage, w workload, owner, standby string) {
		s.disconnect(w, owner)
		s.must(s.machines[owner].Kill())
		s.until("the cluster has given the primary up", func() (bool, string) {
			time.Sleep(2 * time.Second)
			seen := s.on(standby, "quorate crm_mon -1")
			return strings.Contains(seen, "OFFLINE: [ "+owner) && !strings.Contains(seen, "UNCLEAN"), seen
		})
		s.powerOn(owner)
	}},
	{"a planned move", false, func(s *storage, w workload, owner, standby string) {
		if s.haresources {
			s.ok(owner, "quorate", "hb_standby")
		} else {
			s.ok(owner, "sh", "-ec", "quorate resource move r0 "+standby+"; quorate resource clear r0")
		}
		s.takesOver(w, standby)
	}},
	{"the primary reboots", false, func(s *storage, _ workload, owner, _ string) { s.reboot(owner) }},
	{"the secondary reboots", false, func(s *storage, _ workload, _, standby string) { s.reboot(standby) }},
}

func (s *storage) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *storage) powerOn(name string) {
	s.t.Helper()
	s.must(s.machines[name].Boot(s.patience()))
}

func (s *storage) reboot(name string) {
	s.t.Helper()
	m := s.machines[name]
	_, err := m.Start("reboot")
	s.must(err)
	s.until(name+" has shut down", func() (bool, string) { return s.revive(name), "it runs" })
}

// revive boots a server from cold if it has reset itself, and reports whether it had. After a warm
// reset the emulator still guards the pages that held code, and a boot can take many minutes.
func (s *storage) revive(name string) bool {
	s.t.Helper()
	m := s.machines[name]
	events := slices.DeleteFunc(m.Events(), func(e vm.Event) bool { return !endsRun(e) })
	if len(events) == 0 || events[len(events)-1].Name == vm.PowerCut {
		return false
	}
	s.t.Logf("%s has reset at %s", name, events[len(events)-1].At.Format(time.TimeOnly))
	s.must(m.Kill())
	s.powerOn(name)
	return true
}

func endsRun(e vm.Event) bool { return e.Name == "RESET" || e.Name == vm.PowerCut }

func (s *storage) takesOver(w workload, name string) {
	s.t.Helper()
	s.until(name+" takes over", func() (bool, string) {
		time.Sleep(time.Second)
		return s.mounts(name), s.on(name, "cat /proc/drbd")
	})
	w.progress()
}

// disconnect breaks the replication link, and waits until the primary has writes that the secondary lacks.
func (s *storage) disconnect(w workload, owner string) {
	s.t.Helper()
	s.must(s.machines[owner].Cut("eth1"))
	s.says(owner, "cs:WFConnection", "cat", "/proc/drbd")
	w.progress()
	seen := s.on(owner, "quorate status --json")
	if found, _ := faultsIn(seen); found == 0 && !s.haresources {
		s.t.Errorf("no finding while the secondary is out of date: %s", seen)
	}
}

// flap requires that the handler which ends one disconnection leaves the constraint of the next alone.
func (s *storage) flap(w workload, owner, standby string) {
	s.t.Helper()
	s.disconnect(w, owner)
	s.must(s.machines[owner].Mend())
	s.ok(standby, "sh", "-c", "until grep -q ds:UpToDate/UpToDate /proc/drbd; do sleep 0.05; done")
	s.disconnect(w, owner)
	for _, name := range servers {
		s.ok(name, "sh", "-c", "while grep -qs 'fence-[p]eer' /proc/[0-9]*/cmdline; do sleep 1; done")
	}
	s.ok(owner, "sh", "-c", "quorate constraint list | grep drbd-fence-by-handler")
	s.must(s.machines[owner].Mend())
}

// endure does the faults in a seeded order, each kind once before any is repeated. After each, the
// cluster must become whole without help, serve, and have every acknowledged write.
func (s *storage) endure(w workload) {
	s.t.Helper()
	defer s.watchMounts()()
	kinds := slices.DeleteFunc(slices.Clone(storageFaults), func(f storageFault) bool { return f.needsHandler && s.haresources })
	random := rand.New(rand.NewPCG(*faultSeed, 0))
	w.progress()
	for i := 0; i < *faultCount && !s.t.Failed(); i++ {
		if i%len(kinds) == 0 {
			random.Shuffle(len(kinds), func(a, b int) { kinds[a], kinds[b] = kinds[b], kinds[a] })
		}
		f, owner := kinds[i%len(kinds)], s.owner()
		s.t.Logf("%s fault %d: %s (the primary is %s)", time.Now().Format(time.TimeOnly), i+1, f.name, owner)
		s.step(fmt.Sprint("fault ", i+1), func() {
			f.do(s, w, owner, peerOf(owner))
			s.whole()
			w.progress()
			w.verify(s.owner())
		})
	}
}
