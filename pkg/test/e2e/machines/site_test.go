package machines

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm"
)

// host is a computer of the site, a machine or a node.
type host interface {
	Name() string
	Exec(ctx context.Context, argv ...string) (lab.Result, error)
}

// daemon is a program that runs on a host.
type daemon interface {
	Signal(syscall.Signal) error
	Wait(context.Context) (int, error)
}

// site is a network with machines and nodes.
type site struct {
	t        *testing.T
	lab      *lab.Lab
	machines map[string]*vm.Machine
	nodes    map[string]*lab.Node
	daemons  map[string]daemon
	// slow is how long a machine took to boot: all timers follow it.
	slow time.Duration
	mu   sync.Mutex
}

func newSite(t *testing.T, segments ...string) *site {
	t.Helper()
	bin, commands := program(t)
	files := map[string]string{"/lab/bin/quorate": bin}
	for _, name := range commands {
		files["/lab/bin/"+name] = bin
	}
	l, err := lab.New(lab.Options{Segments: segments, Files: files})
	if err != nil {
		t.Fatal(err)
	}
	s := &site{t: t, lab: l, machines: map[string]*vm.Machine{}, nodes: map[string]*lab.Node{}, daemons: map[string]daemon{}}
	t.Cleanup(s.close)
	return s
}

func (s *site) close() {
	if s.t.Failed() {
		s.t.Logf("the logs are kept in %s", s.lab.Keep())
	}
	for _, m := range s.machines {
		if err := m.Close(); err != nil {
			s.t.Error(err)
		}
	}
	if err := s.lab.Close(); err != nil {
		s.t.Error(err)
	}
}

// step is a part of a scenario, which the next builds on.
func (s *site) step(what string, do func()) {
	s.t.Helper()
	began := time.Now()
	do()
	s.t.Logf("%s: %v", what, time.Since(began).Round(100*time.Millisecond))
}

// machine boots a machine that has the program and its commands.
func (s *site) machine(spec vm.Spec) *vm.Machine {
	s.t.Helper()
	bin, commands := program(s.t)
	if spec.Files == nil {
		spec.Files = map[string]string{}
	}
	spec.Files["/lab/bin/quorate"] = bin
	if spec.Symlinks == nil {
		spec.Symlinks = map[string]string{}
	}
	for _, name := range commands {
		spec.Symlinks["/lab/bin/"+name] = "quorate"
	}
	return s.boot(spec)
}

// boot boots a machine as it is specified.
func (s *site) boot(spec vm.Spec) *vm.Machine {
	s.t.Helper()
	spec.Lab, spec.Dir = s.lab, filepath.Join(s.lab.Dir(), spec.Name)
	began := time.Now()
	ctx, cancel := context.WithTimeout(s.t.Context(), firstBoot)
	defer cancel()
	m, err := vm.Boot(ctx, spec)
	if err != nil {
		s.t.Error(err)
		return nil
	}
	s.mu.Lock() // machines may boot side by side
	defer s.mu.Unlock()
	s.slow = max(s.slow, time.Since(began))
	s.machines[spec.Name] = m
	return m
}

// firstBoot is how long a machine may take while nothing is known of its speed.
const firstBoot = 5 * time.Minute

func (s *site) node(name string, links ...lab.Link) *lab.Node {
	s.t.Helper()
	n, err := s.lab.AddNode(lab.Spec{Name: name, Links: links})
	if err != nil {
		s.t.Fatal(err)
	}
	s.nodes[name] = n
	return n
}

// patience is how long a state may take: machines are emulated, and others may be
// using the processors.
func (s *site) patience() context.Context {
	ctx, cancel := context.WithTimeout(s.t.Context(), time.Minute+4*s.slow)
	s.t.Cleanup(cancel)
	return ctx
}

func (s *site) host(name string) host {
	if m := s.machines[name]; m != nil {
		return m
	}
	return s.nodes[name]
}

// write puts a file on a host.
func (s *site) write(name, path, text string) {
	s.t.Helper()
	mode := os.FileMode(0o600)
	if strings.HasPrefix(text, "#!") {
		mode = 0o755
	}
	var err error
	if m := s.machines[name]; m != nil {
		err = m.Write(s.patience(), path, []byte(text), mode)
	} else {
		file := s.nodes[name].Disk(path)
		if err = os.MkdirAll(filepath.Dir(file), 0o755); err == nil {
			err = os.WriteFile(file, []byte(text), mode)
		}
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// start starts the daemon of a host.
func (s *site) start(name string, args ...string) {
	s.t.Helper()
	argv := append([]string{"/lab/bin/quorate", "run"}, args...)
	var d daemon
	var err error
	if m := s.machines[name]; m != nil {
		d, err = m.Start(argv...)
	} else {
		d, err = s.nodes[name].Start(argv...)
	}
	if err != nil {
		s.t.Fatal(err)
	}
	s.daemons[name] = d
}

// stop stops the daemon of a host in order.
func (s *site) stop(name string) {
	s.t.Helper()
	err := s.daemons[name].Signal(syscall.SIGTERM)
	code := 0
	if err == nil {
		code, err = s.daemons[name].Wait(s.patience())
	}
	if err != nil || code != 0 {
		s.t.Fatalf("the daemon on %s ends with %d (%v) after SIGTERM, want 0", name, code, err)
	}
	delete(s.daemons, name)
}

// run executes a command on a host and returns what it said and its exit code.
func (s *site) run(name string, argv ...string) (string, int) {
	s.t.Helper()
	r, err := s.host(name).Exec(s.patience(), argv...)
	if err != nil {
		s.t.Fatal(err)
	}
	return string(r.Stdout) + string(r.Stderr), r.Code
}

// ok executes a command that must succeed and returns its standard output.
func (s *site) ok(name string, argv ...string) string {
	s.t.Helper()
	r, err := s.host(name).Exec(s.patience(), argv...)
	if err != nil || r.Code != 0 {
		s.t.Fatalf("%s# %s\n%s%s(exit code %d, %v)", name, strings.Join(argv, " "), r.Stdout, r.Stderr, r.Code, err)
	}
	return string(r.Stdout)
}

// until polls for a state; look returns what it saw. It rests as long as a look takes,
// so that looking does not keep an emulated machine from getting there.
func (s *site) until(what string, look func() (ok bool, seen string)) {
	s.t.Helper()
	ctx := s.patience()
	for {
		began := time.Now()
		ok, seen := look()
		if ok {
			return
		}
		select {
		case <-time.After(max(200*time.Millisecond, time.Since(began))):
		case <-ctx.Done():
			s.t.Fatalf("%s: not reached; at the end:\n%s", what, seen)
		}
	}
}

// says polls until the output of a command holds a text.
func (s *site) says(name, text string, argv ...string) {
	s.t.Helper()
	s.until(fmt.Sprintf("%q in %s on %s", text, strings.Join(argv, " "), name), func() (bool, string) {
		out, _ := s.run(name, argv...)
		return strings.Contains(out, text), out
	})
}

func link(name, segment, addr string, names ...string) lab.Link {
	return lab.Link{Name: name, Segment: segment, Addr: netip.MustParsePrefix(addr), Names: names}
}
