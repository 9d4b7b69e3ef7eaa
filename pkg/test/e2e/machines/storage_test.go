package machines

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
	"github.com/quorate/quorate/pkg/test/manual"
)

// storage is the site of the storage guides: two servers with systemd, a watchdog, an empty disk
// and a replication link, and the arbiter n3.
type storage struct {
	*site
	// mount is where the active server mounts the mirrored file system.
	mount string
	// haresources tells that there is no CIB, and so no fence handler.
	haresources bool
}

var servers = [2]string{"n1", "n2"}

func peerOf(name string) string {
	if name == servers[0] {
		return servers[1]
	}
	return servers[0]
}

// slowDRBD keeps DRBD from taking an emulated machine on a busy computer for a lost one.
const slowDRBD = "global { usage-count no; }\ncommon { net { ping-timeout 50; } disk { c-plan-ahead 0; resync-rate 100M; } }\n"

// slowOperations gives agents the time that they need on such a machine.
const slowOperations = "--op start.timeout=4min --op stop.timeout=4min --op monitor.timeout=2min"

// newStorage boots the servers and forms the cluster. install adds what the guide tells to install.
func newStorage(t *testing.T, mount string, install func(*vm.Spec)) *storage {
	s := &storage{site: newSite(t, "public", "second"), mount: mount}
	bin, _ := program(t)
	unit, err := os.ReadFile("../../../../docs/examples/quorate.service")
	if err != nil {
		t.Fatal(err)
	}
	var boots sync.WaitGroup
	for i, name := range servers {
		spec := vm.Spec{Name: name, Memory: 768, DataDisk: 128, Files: map[string]string{"/usr/local/bin/quorate": bin}, Symlinks: map[string]string{},
			Loadable: []string{"softdog", "drbd", "crc32c*"}, Packages: []string{"drbd-utils"},
			Programs: []string{"mkfs.ext4", "bash", "sed", "grep", "flock", "logger"},
			// The console then shows each mount and unmount.
			Sysctls: map[string]string{"kernel/printk": "7"},
			Links:   []lab.Link{link("eth0", "public", fmt.Sprintf("192.0.2.%d/24", 1+i)), link("eth1", "second", fmt.Sprintf("10.1.1.%d/24", 1+i))},
			Texts: map[string]string{"/etc/systemd/system/quorate.service": string(unit), "/etc/drbd.d/global_common.conf": slowDRBD,
				"/lib/systemd/systemd-sysv-install": "#!/bin/sh\n# The machine has no runlevels.\n"}}
		install(&spec)
		boots.Go(func() { s.server(spec) })
	}
	s.node("n3", link("eth0", "public", "192.0.2.3/24"))
	boots.Wait()
	if t.Failed() {
		t.FailNow()
	}
	t.Cleanup(func() { s.keepJournals(servers[:]...) })
	t.Logf("booted in %v", s.slow.Round(time.Second))
	s.slow += 2 * time.Minute // a state may lie behind a release-timeout, a reset and a database's recovery

	join := regexp.MustCompile(`quorate join \S+`).FindString(s.ok("n1", "quorate", "init", "n1=192.0.2.1", "n2=192.0.2.2", "--arbiter", "n3=192.0.2.3"))
	for _, name := range []string{"n2", "n3"} {
		s.ok(name, strings.Fields(join)...)
	}
	for _, name := range []string{"n1", "n2", "n3"} { // an emulated machine is too slow for the usual timers
		s.ok(name, "sh", "-ec", `sed -i '/^keepalive\|^warntime\|^deadtime\|^initdead/d' /etc/ha.d/ha.cf; printf 'keepalive 2\ndeadtime 20\nwatchdog /dev/watchdog\n' >>/etc/ha.d/ha.cf`)
	}
	return s
}

// form starts the daemons, which from then on start at boot.
func (s *storage) form() {
	s.t.Helper()
	if _, err := s.nodes["n3"].Start("/lab/bin/quorate", "arbiter"); err != nil {
		s.t.Fatal(err)
	}
	for _, name := range servers {
		s.ok(name, "sh", "-ec", "mkdir -p /var/log/journal; systemctl enable --now quorate; sync")
	}
	s.says("n1", "n1, n2, n3 (arbiter) online", "quorate", "status")
}

// placeWords leaves the names of "a client" or "n1, n2 and n3".
var placeWords = strings.NewReplacer("a ", "", " and ", " ", ",", "")

// follow runs the commands under a heading of a page, after the replacements old, new, ...
func (s *storage) follow(page, heading string, replace ...string) {
	s.t.Helper()
	blocks, err := manual.Blocks("../../../../docs/"+page, heading)
	if err != nil {
		s.t.Fatal(err)
	}
	r := strings.NewReplacer(append(replace, "quorate resource add", "quorate resource add "+slowOperations)...)
	s.step(heading, func() {
		for _, b := range blocks {
			for name := range strings.FieldsSeq(r.Replace(placeWords.Replace(b.Place))) {
				s.ok(name, "sh", "-ec", r.Replace(b.Text)+"sync")
			}
		}
	})
}

// mounts tells whether a server has the mirrored file system mounted.
func (s *storage) mounts(name string) bool {
	r, err := s.machines[name].Exec(s.patience(), "cat", "/proc/mounts")
	return err == nil && strings.Contains(string(r.Stdout), " "+s.mount+" ")
}

// owner waits until a server has the file system, and names it.
func (s *storage) owner() (owner string) {
	s.t.Helper()
	s.until("a server mounts "+s.mount, func() (bool, string) {
		for _, owner = range servers {
			if s.mounts(owner) {
				return true, ""
			}
		}
		return false, s.state()
	})
	return owner
}

// on runs a script on a server that may be resetting; the result is empty then.
func (s *storage) on(name, script string) string {
	r, _ := s.machines[name].Exec(s.patience(), "sh", "-c", script)
	return string(r.Stdout) + string(r.Stderr)
}

func (s *storage) state() string {
	return s.on("n1", "cat /proc/drbd") + s.on("n2", "cat /proc/drbd")
}

// whole waits until the disks are equal and the cluster finds that a failover would work.
func (s *storage) whole() {
	s.t.Helper()
	s.until("both disks are up to date", func() (bool, string) {
		for _, name := range servers {
			if s.revive(name) {
				s.t.Errorf("%s has reset without need", name)
			}
		}
		seen := s.state()
		return strings.Count(seen, "cs:Connected") == 2 && strings.Count(seen, "ds:UpToDate/UpToDate") == 2, seen
	})
	s.until("the cluster has no finding", func() (bool, string) {
		time.Sleep(5 * time.Second) // each look takes processor time from the servers
		seen := s.on("n1", "quorate status --json")
		found, ok := faultsIn(seen)
		return ok && found == 0, seen
	})
}

// faultsIn counts the findings of a status, except that a check took too long, as it does under emulation.
func faultsIn(status string) (n int, ok bool) {
	var parsed struct{ Findings []finding.Finding }
	if json.Unmarshal([]byte(status), &parsed) != nil {
		return 0, false
	}
	return len(slices.DeleteFunc(parsed.Findings, func(f finding.Finding) bool { return f.Cause == finding.CheckHangs })), true
}

var noFinding = regexp.MustCompile(`"findings": *\[\]`)

// stayWhole requires that the cluster has no finding, with QUORATE_LONG=1 for ten minutes.
func (s *storage) stayWhole() {
	s.t.Helper()
	s.whole()
	if os.Getenv("QUORATE_LONG") == "" {
		return
	}
	s.until("the doctor has no finding", func() (bool, string) { // its checks end in time only on a quiet computer
		seen := s.on("n2", "quorate doctor --json")
		return noFinding.MatchString(seen), seen
	})
	for round := range 20 {
		time.Sleep(30 * time.Second)
		if seen := s.on(servers[round%2], "quorate status --json"); !noFinding.MatchString(seen) {
			s.t.Fatalf("a finding after %d s: %s", 30*(round+1), seen)
		}
	}
}
