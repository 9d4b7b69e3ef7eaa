package proc

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Ended is how a process ended.
type Ended struct {
	RC     int
	Signal syscall.Signal
	// Cause is set when it was killed: [ErrTimeout], or another cause of its context.
	Cause error
	// Tree names the processes that were killed.
	Tree string
	// Immortal tells that the process did not go after being killed.
	Immortal bool
}

// Process is one run of a script.
type Process struct {
	// MustLaunch has a start that fails tried again for most of the time. Launched tells that one has succeeded.
	MustLaunch, Launched bool

	File           string
	Args, Env      []string
	credential     *syscall.Credential // nil: this process' own
	Stdout, Stderr io.Writer
	Stdin          string
	Place          Placement
	// Outlives tells a script that has to go on if this process dies.
	Outlives bool
	// Hide takes secrets out of the command lines that are told after a timeout.
	Hide func(string) string
	// Began gets the process group once it exists.
	Began func(pgid int)
}

// Run executes the script in a process group of its own, and in a control group
// where there is one, until it ends or ctx does; then everything that belongs to
// it is killed. Processes which the script leaves behind in the background live
// on when it ends by itself, as the daemons that agents start must.
func (p *Process) Run(ctx context.Context) (Ended, error) {
	outR, outW, err := os.Pipe()
	if err != nil {
		return Ended{}, err
	}
	errR, errW, err := os.Pipe()
	if err != nil {
		_, _ = outR.Close(), outW.Close()
		return Ended{}, err
	}
	if p.Outlives {
		outW, errW = WithReader(outW), WithReader(errW)
	}
	c, cg, err := p.start(ctx, outW, errW)
	p.Launched = err == nil
	_, _ = outW.Close(), errW.Close()
	if err != nil {
		_, _ = outR.Close(), errR.Close()
		return Ended{}, err
	}
	pgid := c.Process.Pid
	if p.Began != nil {
		p.Began(pgid)
	}
	readers := []*drain{newDrain(outR, p.Stdout), newDrain(errR, p.Stderr)}
	exited := make(chan error, 1)
	go func() { exited <- c.Wait() }()

	var e Ended
	var werr error
	select {
	case werr = <-exited:
	case <-ctx.Done():
		e.Cause = context.Cause(ctx)
		if p.Outlives { // a stop, after which force has no time to lose
			e.Tree = KillAll(pgid, cg, p.Hide)
		} else {
			e.Tree = TerminateAll(pgid, cg, p.Hide)
		}
		select {
		case werr = <-exited:
		case <-time.After(KillWait):
			e.Immortal = true
		}
		brief, cancel := context.WithTimeout(context.Background(), ReapPause)
		_ = cg.AwaitEmpty(brief) // so that it can be removed
		cancel()
	}
	for _, r := range readers {
		r.finish()
	}
	p.Place.vacate(cg)
	if e.Immortal {
		return e, nil
	}
	var xe *exec.ExitError
	switch {
	case werr == nil:
	case errors.As(werr, &xe):
		if ws, ok := xe.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
			e.Signal = ws.Signal()
		} else {
			e.RC = xe.ExitCode()
		}
	default:
		return e, werr
	}
	return e, nil
}

// groupAttempts is how often a script is started in a new control group before it does without.
const groupAttempts = 3

// BusyPause is how soon an agent that is being replaced in place is tried again.
// Linux refuses to execute a file that is open for writing.
const BusyPause = 50 * time.Millisecond

// start starts the script. When the daemon has died, systemd removes the empty control groups of its
// unit, just when the guard makes some for its stops; that must not count as a failure of the agent.
func (p *Process) start(ctx context.Context, stdout, stderr *os.File) (*exec.Cmd, cgroup.Group, error) {
	for attempt, end := 0, MostOf(ctx); ; {
		c := exec.Command(p.File, p.Args...)
		c.Env, c.Dir, c.Stdout, c.Stderr = p.Env, "/", stdout, stderr
		if p.Stdin != "" {
			c.Stdin = strings.NewReader(p.Stdin)
		}
		c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: p.credential}
		var cg cgroup.Group
		var err error
		if attempt < groupAttempts && p.Place.Parent != "" {
			cg, err = p.Place.Start(c)
		} else {
			err = realtime.Start(c)
		}
		switch {
		case err == nil:
			return c, cg, nil
		case errors.Is(err, errNoCgroup):
			attempt++
		case (p.MustLaunch || errors.Is(err, syscall.ETXTBSY)) && time.Now().Before(end) && ctx.Err() == nil:
			time.Sleep(BusyPause)
		default:
			return c, cg, err
		}
	}
}

// WithReader reopens the end of a pipe for reading too, so that its writer gets no SIGPIPE
// when this process is gone.
func WithReader(w *os.File) *os.File {
	fd, err := unix.Open("/proc/self/fd/"+strconv.Itoa(int(w.Fd())), unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return w
	}
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, 1<<20) // room until the guard or the next daemon reads it
	_ = w.Close()
	return os.NewFile(uintptr(fd), w.Name())
}

// drain reads a pipe to its end, or until told that the script ended: a
// background process that inherited the pipe must not hold up the result.
type drain struct {
	r    *os.File
	w    io.Writer
	over chan struct{}
}

func newDrain(r *os.File, w io.Writer) *drain {
	d := &drain{r: r, w: w, over: make(chan struct{})}
	go func() {
		defer close(d.over)
		_, _ = io.Copy(struct{ io.Writer }{d.w}, d.r) // the writers do not fail; a read error is the end
	}()
	return d
}

// finish takes what is in the pipe now and closes it.
func (d *drain) finish() {
	_ = d.r.SetReadDeadline(time.Unix(1, 0))
	<-d.over
	_ = d.r.SetReadDeadline(time.Time{})
	if raw, err := d.r.SyscallConn(); err == nil {
		buf := make([]byte, 64<<10)
		_ = raw.Read(func(fd uintptr) bool {
			for range 64 {
				n, err := unix.Read(int(fd), buf)
				if n <= 0 || err != nil {
					break
				}
				_, _ = d.w.Write(buf[:n])
			}
			return true
		})
	}
	_ = d.r.Close()
}
