package vm

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/test/lab/vm/guest"
)

// built is the program that serves the lab in every machine.
var built struct {
	once sync.Once
	file string
	err  error
}

// guestProgram builds the program for the machines, once.
func guestProgram() (string, error) {
	built.once.Do(func() {
		dir, err := cacheDir()
		if err != nil {
			built.err = err
			return
		}
		// Others may be about to read the old one.
		fresh := filepath.Join(dir, fmt.Sprintf("guest.%d", os.Getpid()))
		cmd := exec.Command("go", "build", "-trimpath", "-ldflags", "-s -w", "-o", fresh, "github.com/quorate/quorate/pkg/test/lab/vm/guest/main")
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64")
		if out, err := cmd.CombinedOutput(); err != nil {
			built.err = fmt.Errorf("build the program for the machines: %w: %s", err, out)
			return
		}
		built.file = filepath.Join(dir, "guest")
		built.err = os.Rename(fresh, built.file)
	})
	return built.file, built.err
}

// listen takes what the machine says until it is off, and buries it then.
func (m *Machine) listen(r *run) {
	in := bufio.NewReader(r.port)
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			break
		}
		var e guest.Event
		if json.Unmarshal(line, &e) == nil {
			m.hear(r, e)
		}
	}
	<-r.dead
	r.port.Close()
	r.qmp.conn.Close()
	m.mu.Lock()
	defer m.mu.Unlock()
	r.bury()
	m.run = nil
	m.wake()
}

// bury ends the processes of a boot. The caller holds the machine's lock.
func (r *run) bury() {
	for id, p := range r.procs {
		p.finish(-1, ErrDown)
		r.forget(id)
	}
}

// forget ends the output of a process. The caller holds the machine's lock.
func (r *run) forget(id int) {
	r.procs[id].log.Close()
	delete(r.procs, id)
}

func (m *Machine) hear(r *run, e guest.Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if e.Kind == guest.Ready {
		r.bury() // those of the boot before
		r.boot = e.Boot
		m.boots++
		m.wake()
		return
	}
	if e.Kind == guest.Failed && e.ID == 0 {
		r.failed = e.Reason
		m.wake()
		return
	}
	p := r.procs[e.ID]
	if p == nil || e.Boot != r.boot {
		return
	}
	switch e.Kind {
	case guest.Output:
		p.write(e.Stream, e.Data)
	case guest.Started:
		p.PID = e.PID
		p.started <- nil
	case guest.Failed:
		p.finish(-1, errors.New(e.Reason))
		r.forget(e.ID)
	case guest.Exited, guest.Written:
		p.finish(e.Code, nil)
		if p.log == nil { // others may have left processes that write
			r.forget(e.ID)
		}
	}
}

// heard takes an event of QEMU.
func (m *Machine) heard(e Event) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.events = append(m.events, e)
	m.wake()
}

// wake tells those who wait to look again. The caller holds the lock.
func (m *Machine) wake() {
	close(m.changed)
	m.changed = make(chan struct{})
}

// await waits until look, called with the lock held, is content.
func (m *Machine) await(ctx context.Context, what string, look func() (bool, error)) error {
	for {
		m.mu.Lock()
		ok, err := look()
		changed := m.changed
		m.mu.Unlock()
		if ok {
			return nil
		}
		if err == nil {
			select {
			case <-changed:
				continue
			case <-ctx.Done():
				err = ctx.Err()
			}
		}
		return fmt.Errorf("machine %s: %s: %w; the console ends with: %s", m.spec.Name, what, err, m.lastWords())
	}
}

// lastWords are the last lines of the console.
func (m *Machine) lastWords() string {
	b, _ := os.ReadFile(m.Console())
	lines := strings.Split(strings.TrimSpace(string(b)), "\n")
	return strings.Join(lines[max(0, len(lines)-5):], "\n")
}

// AwaitBoot waits until the machine has become ready as often as n says: one more
// than [Machine.Boots] for a reset. An emulated machine stands still in the first lines
// of its kernel now and then: at half the time of ctx it is reset.
func (m *Machine) AwaitBoot(ctx context.Context, n int) error {
	end, ok := ctx.Deadline()
	if !ok {
		return m.awaitBoot(ctx, n)
	}
	half, cancel := context.WithTimeout(ctx, time.Until(end)/2)
	defer cancel()
	err := m.awaitBoot(half, n)
	if half.Err() == nil || ctx.Err() != nil || err == nil {
		return err
	}
	if err := m.Reset(); err != nil {
		return err
	}
	return m.awaitBoot(ctx, n)
}

func (m *Machine) awaitBoot(ctx context.Context, n int) error {
	return m.await(ctx, "boot", func() (bool, error) {
		switch {
		case m.boots >= n:
			return true, nil
		case m.run == nil:
			return false, ErrDown
		case m.run.failed != "":
			return false, errors.New(m.run.failed)
		}
		return false, nil
	})
}

// Events returns what QEMU has said of the machine since it was made.
func (m *Machine) Events() []Event {
	m.mu.Lock()
	defer m.mu.Unlock()
	return append([]Event(nil), m.events...)
}

// AwaitEvent waits for an event of this name after the first n, and returns it.
func (m *Machine) AwaitEvent(ctx context.Context, name string, n int) (found Event, err error) {
	err = m.await(ctx, "event "+name, func() (bool, error) {
		for _, e := range m.events[n:] {
			if e.Name == name {
				found = e
				return true, nil
			}
		}
		if m.run == nil {
			return false, ErrDown
		}
		return false, nil
	})
	return found, err
}
