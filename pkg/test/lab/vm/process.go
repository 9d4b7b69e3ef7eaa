package vm

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"github.com/quorate/quorate/pkg/test/lab"
	"github.com/quorate/quorate/pkg/test/lab/vm/guest"
)

// Command is a program to run in a machine.
type Command struct {
	Argv []string
	// Env is added to the machine's PATH and HOME.
	Env []string
	// Dir is the working directory; empty means /.
	Dir string
	// Stdout and Stderr take the output; nil drops it.
	Stdout, Stderr io.Writer
}

// Process is a program that runs in a machine.
type Process struct {
	// PID is the process id in the machine.
	PID int
	// Log is the file outside that takes the output of one begun by Start.
	Log string

	m       *Machine
	r       *run
	id      int
	out     [3]io.Writer
	log     *os.File // of one begun by Start: open as long as something may write
	started chan error
	done    chan struct{}
	code    int
	err     error
}

// Exec runs a program, waits for its end and returns its output. A code other than 0
// is no error; an error says that it could not run, that ctx ended, in which case its
// session was killed, or that the machine went down or was reset.
func (m *Machine) Exec(ctx context.Context, argv ...string) (lab.Result, error) {
	var out, errs bytes.Buffer
	code, err := m.Do(ctx, Command{Argv: argv, Stdout: &out, Stderr: &errs})
	return lab.Result{Code: code, Stdout: out.Bytes(), Stderr: errs.Bytes()}, err
}

// Do runs a command and returns its exit code, as [Machine.Exec] does.
func (m *Machine) Do(ctx context.Context, c Command) (int, error) {
	p, err := m.launch(c, nil)
	if err != nil {
		return -1, err
	}
	code, err := p.Wait(ctx)
	if err != nil && ctx.Err() != nil {
		p.signal(-int(syscall.SIGKILL))
		<-p.done
	}
	if err != nil {
		err = fmt.Errorf("machine %s: %s: %w", m.spec.Name, c.Argv[0], err)
	}
	return code, err
}

// Start runs a program in the background. Its output is appended to a file named
// after it in the machine's directory, and so is that of the processes that it leaves
// behind.
func (m *Machine) Start(argv ...string) (*Process, error) {
	if len(argv) == 0 {
		return nil, errors.New("no program to start")
	}
	log := m.file(filepath.Base(argv[0]) + ".log")
	f, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return nil, err
	}
	return m.launch(Command{Argv: argv, Stdout: f, Stderr: f}, f)
}

// Write makes a file in the machine.
func (m *Machine) Write(ctx context.Context, path string, data []byte, mode os.FileMode) error {
	p, err := m.request(&Process{}, guest.Request{Op: "write", Path: path, Data: data, Mode: mode})
	if err == nil {
		_, err = p.Wait(ctx)
	}
	if err != nil {
		return fmt.Errorf("machine %s: write %s: %w", m.spec.Name, path, err)
	}
	return nil
}

func (m *Machine) launch(c Command, log *os.File) (*Process, error) {
	p := &Process{out: [3]io.Writer{1: c.Stdout, 2: c.Stderr}, log: log}
	if log != nil {
		p.Log = log.Name()
	}
	p, err := m.request(p, guest.Request{Op: "start", Argv: c.Argv, Env: c.Env, Dir: c.Dir})
	if err == nil {
		err = <-p.started
	}
	if err != nil {
		return nil, fmt.Errorf("machine %s: start %s: %w", m.spec.Name, c.Argv, err)
	}
	return p, nil
}

// request sends a request under a new number.
func (m *Machine) request(p *Process, r guest.Request) (*Process, error) {
	p.m, p.started, p.done = m, make(chan error, 2), make(chan struct{})
	m.mu.Lock()
	if m.run == nil || m.run.boot == "" {
		m.mu.Unlock()
		p.log.Close()
		return nil, ErrDown
	}
	m.next++
	p.id, p.r = m.next, m.run
	p.r.procs[p.id] = p
	r.ID, r.Boot = p.id, p.r.boot
	m.mu.Unlock()
	return p, p.r.send(r)
}

func (r *run) send(req guest.Request) error {
	b, err := json.Marshal(req)
	if err != nil {
		return err
	}
	_, err = r.port.Write(append(b, '\n')) // one write: others do not come between
	return err
}

// Signal sends a signal to the process; one that has ended takes no harm.
func (p *Process) Signal(s syscall.Signal) error { return p.signal(int(s)) }

func (p *Process) signal(s int) error {
	p.m.mu.Lock()
	boot := p.r.boot
	p.m.mu.Unlock()
	return p.r.send(guest.Request{Boot: boot, Op: "signal", ID: p.id, Sig: s})
}

// Done is closed when the process has ended or its machine is down.
func (p *Process) Done() <-chan struct{} { return p.done }

// Wait returns the exit code, 128 and the signal's number if a signal ended it. The
// error is that of ctx, or [ErrDown] when the machine went down or was reset.
func (p *Process) Wait(ctx context.Context) (int, error) {
	select {
	case <-p.done:
		return p.code, p.err
	case <-ctx.Done():
		return -1, ctx.Err()
	}
}

// write takes output. It is called with the machine's lock held, in order.
func (p *Process) write(stream int, data []byte) {
	if w := p.out[stream]; w != nil {
		w.Write(data)
	}
}

// finish is called with the machine's lock held; the first call counts.
func (p *Process) finish(code int, err error) {
	select {
	case <-p.done:
		return
	default:
	}
	p.code, p.err = code, err
	p.started <- err
	close(p.done)
}
