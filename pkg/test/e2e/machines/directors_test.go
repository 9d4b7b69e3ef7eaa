package machines

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/seedrow"
)

// TestDirectors is the article's web cluster on real IPVS.
func TestDirectors(t *testing.T) {
	seedrow.Shows(t, "003-047", "003-050", "003-053", "003-116")
	f := newFarm(t)
	f.begin()
	all := slices.Sorted(maps.Keys(realServers))

	f.step("six requests are answered by six servers", func() {
		t.Logf("the table:\n%s", f.ok("litsha21", "ipvsadm", "-L"))
		f.answered(all...)
	})
	if !testing.Short() {
		f.schedulers()
		f.realServerFails("litstat3")
	}
	f.step("the owner loses its power", func() {
		began := time.Now()
		if err := f.machines["litsha21"].Kill(); err != nil {
			t.Fatal(err)
		}
		t.Logf("requests succeed again after %v (deadtime %v)", f.outage(began), f.deadtime)
		f.answered(all...)
	})
	if testing.Short() {
		return
	}
	f.step("the last director releases by itself", func() {
		owner := f.owner("litsha22", "litsha23")
		last := directors[3-slices.Index(directors, owner)]
		if err := f.machines[owner].Kill(); err != nil {
			t.Fatal(err)
		}
		f.says(last, "no quorum:", "crm_mon", "-1")
		f.until("no address on "+last, func() (bool, string) {
			out := f.ok(last, "ip", "addr", "show", "dev", "eth0")
			return !strings.Contains(out, floating.String()), out
		})
		if _, failed := f.pages(1); failed != 1 {
			t.Error("somebody answers although no director has a quorum")
		}
	})
	f.step("directors return", func() {
		f.returns(slices.DeleteFunc(slices.Clone(directors), func(name string) bool { return f.machines[name].Up() })...)
		f.home()
		f.answered(all...)
	})
	f.step("a connection outlives a planned move", func() {
		for _, name := range directors {
			f.ok(name, "ipvsadm", "--start-daemon", "master", "--mcast-interface", "eth1")
			f.ok(name, "ipvsadm", "--start-daemon", "backup", "--mcast-interface", "eth1")
		}
		f.outlives(func() {
			// The kernel tells of a connection some seconds after it began.
			for _, name := range directors[1:] {
				f.until(name+" knows the connection", func() (bool, string) {
					out := f.ok(name, "ipvsadm", "-L", "-n", "-c")
					return strings.Contains(out, floating.String()+":443"), out
				})
			}
			f.ok("litsha21", "crm_standby", "-U", "litsha21", "-v", "on")
			f.until("another director has the address", func() (bool, string) {
				out := f.ok("litsha21", "ip", "addr", "show", "dev", "eth0")
				return !strings.Contains(out, floating.String()) && f.owner("litsha22", "litsha23") != "", out
			})
		})
	})
}

// schedulers changes the way in which servers take turns, and back.
func (f *farm) schedulers() {
	f.step("schedulers", func() {
		for _, s := range []string{"wrr", "lc", "wlc", "rr"} {
			f.ok("litsha21", "ipvsadm", "-E", "-t", "192.168.71.205:http", "-s", s)
			if out := f.ok("litsha21", "ipvsadm", "-L", "-n"); !strings.Contains(out, "192.168.71.205:80 "+s) {
				f.t.Errorf("scheduler %s:\n%s", s, out)
			}
			f.answered(slices.Sorted(maps.Keys(realServers))...)
		}
	})
}

// realServerFails stops a real server and starts it again. It has to leave the tables of
// all directors within the interval of its checks, and to come back.
func (f *farm) realServerFails(name string) {
	f.step("mon finds that all servers work", func() {
		for _, d := range directors {
			if _, err := f.machines[d].Start("/lab/bin/mon", "-r", "1s"); err != nil {
				f.t.Fatal(err)
			}
		}
		for _, d := range directors {
			f.says(d, "None of 6 services fails.", "monshow")
		}
		f.listed(name, true)
	})
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(realServers)), func(s string) bool { return s == name })
	f.step("a real server that stops disappears within its interval", func() {
		if err := f.serving[name].Signal(syscall.SIGKILL); err != nil {
			f.t.Fatal(err)
		}
		f.listed(name, false)
		f.answered(others...)
	})
	f.step("and returns", func() {
		f.serve(f.nodes[name])
		f.listed(name, true)
		f.answered(append(others, name)...)
	})
}

// monInterval is the interval of the checks in the article's mon.cf.
const monInterval = 6 * time.Second

// listed waits until a real server has entered or left the kernel's table on each director.
// Monitor and alert may take what a machine needs to boot beyond the interval.
func (f *farm) listed(server string, want bool) {
	f.t.Helper()
	const watch = `until there=0; while read -r _ at _; do [ "$at" != $1 ] || there=1; done </proc/net/ip_vs; [ $there = $2 ]; do sleep 0.2; done`
	began, code := time.Now(), map[bool]string{true: "1", false: "0"}[want]
	ctx, cancel := context.WithTimeout(f.t.Context(), monInterval+f.slow)
	defer cancel()
	var wait sync.WaitGroup
	for _, d := range directors {
		wait.Go(func() {
			r, err := f.machines[d].Exec(ctx, "sh", "-c", watch, "watch", fmt.Sprintf("C0A847%02X:0050", realServers[server]), code)
			if err != nil || r.Code != 0 {
				f.t.Errorf("%s: %s in the table: not %v after %v: %v %s", d, server, want, time.Since(began), err, r.Stderr)
				return
			}
			f.t.Logf("%s: %s in the table is %v after %v (interval %v)", d, server, want, time.Since(began).Round(10*time.Millisecond), monInterval)
		})
	}
	wait.Wait()
	if f.t.Failed() {
		f.t.FailNow()
	}
}

// begin starts the daemons with the article's haresources, converted.
func (f *farm) begin() {
	f.t.Helper()
	f.write("litsha21", "/tmp/haresources", "litsha21 192.168.71.205/24/eth0/192.168.71.255\n")
	converted := f.ok("litsha21", "haresources2cib", "--stdout", "/tmp/haresources")
	for _, name := range directors {
		f.write(name, "/var/lib/heartbeat/crm/cib.xml", converted)
		f.start(name)
	}
	f.says("litsha22", "Online: [ litsha21 litsha22 litsha23 ]", "crm_mon", "-1")
}

// home waits until the preferred director holds the address.
func (f *farm) home() {
	f.t.Helper()
	f.until("the address is home", func() (bool, string) {
		out := f.ok("litsha21", "ip", "addr", "show", "dev", "eth0")
		return strings.Contains(out, floating.String()), out
	})
}

// owner returns which of these directors holds the address, or "".
func (f *farm) owner(names ...string) string {
	for _, name := range names {
		if strings.Contains(f.ok(name, "ip", "addr", "show", "dev", "eth0"), floating.String()) {
			return name
		}
	}
	return ""
}

// talk is a client that says a number every 200 ms over one connection to the
// https port and wants to hear it again.
const talk = `exec 3<>/dev/tcp/192.168.71.205/443 || exit 1
for i in $(seq 10000); do
	echo $i >&3
	read -r -t 60 -u 3 heard && [ "$heard" = $i ] || { echo lost; exit 1; }
	echo $i
	sleep 0.2
done`

// outlives has a client talk over one connection before, during and after the move.
func (f *farm) outlives(move func()) {
	f.t.Helper()
	for name := range realServers {
		if _, err := f.nodes[name].Start("busybox", "nc", "-ll", "-p", "443", "-e", "/bin/cat"); err != nil {
			f.t.Fatal(err)
		}
	}
	p, err := f.nodes["client"].Start("bash", "-c", talk)
	if err != nil {
		f.t.Fatal(err)
	}
	defer p.Signal(syscall.SIGKILL)
	heard := func() (int, string) {
		b, _ := os.ReadFile(p.Log)
		return strings.Count(string(b), "\n"), string(b[max(0, len(b)-200):])
	}
	more := func(n int) {
		before, _ := heard()
		f.until("the connection goes on", func() (bool, string) {
			now, text := heard()
			if strings.Contains(text, "lost") {
				f.t.Fatal("the connection is lost:\n" + text)
			}
			return now >= before+n, text
		})
	}
	more(10)
	move()
	more(10)
}
