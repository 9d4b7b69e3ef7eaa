package guest

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Main sets the machine up, tells the lab and serves it until the port ends. The
// result is the exit code; what goes wrong is said on the console.
func Main() int {
	if os.Getppid() != 1 {
		fmt.Fprintln(os.Stderr, "this program is run by a lab inside a virtual machine; it does nothing by hand")
		return 2
	}
	_, err := setup()
	port, portErr := openPort()
	if portErr != nil {
		fmt.Fprintln(os.Stderr, "lab:", errors.Join(err, portErr))
		return 1
	}
	s := &server{boot: procfs.BootID(), out: port, procs: map[int]int{}}
	// What a boot that was cut off has begun to say ends here.
	io.WriteString(port, "\n")
	if err != nil {
		s.send(Event{Kind: Failed, Reason: err.Error()})
		return 1
	}
	s.send(Event{Kind: Ready})
	if err := notify(os.Getenv("NOTIFY_SOCKET")); err != nil {
		fmt.Fprintln(os.Stderr, "lab:", err)
	}
	os.Unsetenv("NOTIFY_SOCKET")
	in := bufio.NewReader(port)
	for {
		line, err := in.ReadBytes('\n')
		if err != nil {
			fmt.Fprintln(os.Stderr, "lab:", err)
			return 1
		}
		var r Request
		if json.Unmarshal(line, &r) != nil || r.Boot != s.boot {
			continue
		}
		s.do(r)
	}
}

// notify tells systemd, where that is the first process, that what comes after the setup may
// start.
func notify(socket string) error {
	if socket == "" {
		return nil
	}
	c, err := net.Dial("unixgram", socket)
	if err != nil {
		return err
	}
	defer c.Close()
	_, err = io.WriteString(c, "READY=1")
	return err
}

// openPort finds the port by its name.
func openPort() (port *os.File, err error) {
	err = eventually("the lab's port", func() error {
		names, err := filepath.Glob("/sys/class/virtio-ports/*/name")
		for _, n := range names {
			if b, _ := os.ReadFile(n); strings.TrimSpace(string(b)) == PortName {
				port, err = os.OpenFile("/dev/"+filepath.Base(filepath.Dir(n)), os.O_RDWR, 0)
				return err
			}
		}
		return errors.Join(err, errors.New("no port has the name "+PortName))
	})
	return port, err
}

type server struct {
	boot string

	mu    sync.Mutex
	out   io.Writer
	procs map[int]int // the lab's number to the PID
}

func (s *server) send(e Event) {
	e.Boot = s.boot
	b, err := json.Marshal(e)
	if err != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.out.Write(append(b, '\n'))
}

func (s *server) do(r Request) {
	var err error
	switch r.Op {
	case "start":
		err = s.start(r)
	case "signal":
		s.signal(r)
	case "write":
		if err = os.MkdirAll(filepath.Dir(r.Path), 0o755); err == nil {
			err = os.WriteFile(r.Path, r.Data, r.Mode)
		}
		if err == nil {
			syscall.Sync() // it is there after a reset, too
			s.send(Event{Kind: Written, ID: r.ID})
		}
	default:
		err = fmt.Errorf("unknown request %q", r.Op)
	}
	if err != nil {
		s.send(Event{Kind: Failed, ID: r.ID, Reason: err.Error()})
	}
}

func (s *server) start(r Request) error {
	if len(r.Argv) == 0 {
		return errors.New("no program to start")
	}
	cmd := exec.Command(r.Argv[0], r.Argv[1:]...)
	cmd.Env, cmd.Dir = append(os.Environ(), r.Env...), r.Dir
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	var carried sync.WaitGroup
	for i, to := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		from, w, err := os.Pipe()
		if err != nil {
			return err
		}
		defer w.Close()
		*to = w
		carried.Go(func() {
			defer from.Close()
			io.Copy(stream{s, r.ID, i + 1}, from)
		})
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.mu.Lock()
	s.procs[r.ID] = cmd.Process.Pid
	s.mu.Unlock()
	s.send(Event{Kind: Started, ID: r.ID, PID: cmd.Process.Pid})
	go func() {
		cmd.Wait()
		s.mu.Lock()
		delete(s.procs, r.ID)
		s.mu.Unlock()
		code := cmd.ProcessState.ExitCode()
		if ws, ok := cmd.ProcessState.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
			code = 128 + int(ws.Signal())
		}
		end := make(chan struct{})
		go func() {
			carried.Wait()
			close(end)
		}()
		select {
		case <-end:
		case <-time.After(outputGrace):
		}
		s.send(Event{Kind: Exited, ID: r.ID, Code: code})
	}()
	return nil
}

func (s *server) signal(r Request) {
	s.mu.Lock()
	pid := s.procs[r.ID]
	s.mu.Unlock()
	switch {
	case pid == 0:
	case r.Sig < 0:
		syscall.Kill(-pid, syscall.Signal(-r.Sig))
	default:
		syscall.Kill(pid, syscall.Signal(r.Sig))
	}
}

// outputGrace is how long the end of a program waits for the end of its output. A
// descendant may hold that open; what it writes is carried on as long as it lives.
const outputGrace = 500 * time.Millisecond

// stream sends on what a process writes.
type stream struct {
	s      *server
	id, fd int
}

func (o stream) Write(b []byte) (int, error) {
	o.s.send(Event{Kind: Output, ID: o.id, Stream: o.fd, Data: b})
	return len(b), nil
}
