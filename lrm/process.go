package lrm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/lrm/cgroup"
	"github.com/quorate/quorate/pkg/realtime"
)

// killWait is how long a killed process may take to be gone.
const killWait = time.Second

// ended is how a process ended.
type ended struct {
	rc     int
	signal syscall.Signal
	// cause is set when it was killed: errTimeout, errCut, or of the context.
	cause error
	// tree names the processes that were killed.
	tree string
	// immortal tells that the process did not go after being killed.
	immortal bool
}

// process is one run of a script.
type process struct {
	mustLaunch bool // see [mustLaunch]
	launched   bool

	file           string
	args, env      []string
	credential     *syscall.Credential // nil: this process' own
	stdout, stderr io.Writer
	stdin          string
	place          placement
	// outlives tells a script that has to go on if this process dies.
	outlives bool
	// hide takes secrets out of the command lines that are told after a timeout.
	hide func(string) string
	// began gets the process group once it exists.
	began func(pgid int)
}

// run executes the script in a process group of its own, and in a control group
// where there is one, until it ends or ctx does; then everything that belongs to
// it is killed. Processes which the script leaves behind in the background live
// on when it ends by itself, as the daemons that agents start must.
func (p *process) run(ctx context.Context) (ended, error) {
	outR, outW, err := os.Pipe()
	if err != nil {
		return ended{}, err
	}
	errR, errW, err := os.Pipe()
	if err != nil {
		_, _ = outR.Close(), outW.Close()
		return ended{}, err
	}
	if p.outlives {
		outW, errW = withReader(outW), withReader(errW)
	}
	c, cg, err := p.start(ctx, outW, errW)
	p.launched = err == nil
	_, _ = outW.Close(), errW.Close()
	if err != nil {
		_, _ = outR.Close(), errR.Close()
		return ended{}, err
	}
	pgid := c.Process.Pid
	if p.began != nil {
		p.began(pgid)
	}
	readers := []*drain{newDrain(outR, p.stdout), newDrain(errR, p.stderr)}
	exited := make(chan error, 1)
	go func() { exited <- c.Wait() }()

	var e ended
	var werr error
	select {
	case werr = <-exited:
	case <-ctx.Done():
		e.cause = context.Cause(ctx)
		if p.outlives { // a stop, after which force has no time to lose
			e.tree = killAll(pgid, cg, p.hide)
		} else {
			e.tree = terminateAll(pgid, cg, p.hide)
		}
		select {
		case werr = <-exited:
		case <-time.After(killWait):
			e.immortal = true
		}
		brief, cancel := context.WithTimeout(context.Background(), reapPause)
		_ = cg.AwaitEmpty(brief) // so that it can be removed
		cancel()
	}
	for _, r := range readers {
		r.finish()
	}
	p.place.vacate(cg)
	if e.immortal {
		return e, nil
	}
	var xe *exec.ExitError
	switch {
	case werr == nil:
	case errors.As(werr, &xe):
		if ws, ok := xe.Sys().(syscall.WaitStatus); ok && ws.Signaled() {
			e.signal = ws.Signal()
		} else {
			e.rc = xe.ExitCode()
		}
	default:
		return e, werr
	}
	return e, nil
}

// groupAttempts is how often a script is started in a new control group before it does without.
const groupAttempts = 3

// Linux refuses to execute a file that is open for writing. An agent that is being replaced in
// place is tried again after busyPause, for most of its operation's time.
const busyPause = 50 * time.Millisecond

// start starts the script. When the daemon has died, systemd removes the empty control groups of its
// unit, just when the guard makes some for its stops; that must not count as a failure of the agent.
func (p *process) start(ctx context.Context, stdout, stderr *os.File) (*exec.Cmd, cgroup.Group, error) {
	for attempt, end := 0, mostOf(ctx); ; {
		c := exec.Command(p.file, p.args...)
		c.Env, c.Dir, c.Stdout, c.Stderr = p.env, "/", stdout, stderr
		if p.stdin != "" {
			c.Stdin = strings.NewReader(p.stdin)
		}
		c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: p.credential}
		var cg cgroup.Group
		var err error
		if attempt < groupAttempts && p.place.parent != "" {
			cg, err = p.place.start(c)
		} else {
			err = realtime.Start(c)
		}
		switch {
		case err == nil:
			return c, cg, nil
		case errors.Is(err, errNoCgroup):
			attempt++
		case (p.mustLaunch || errors.Is(err, syscall.ETXTBSY)) && time.Now().Before(end) && ctx.Err() == nil:
			time.Sleep(busyPause)
		default:
			return c, cg, err
		}
	}
}

// errNoCgroup indicates a start that has failed because of its cgroup.
var errNoCgroup = errors.New("no cgroup can be used")

// start starts a command in a new cgroup.
func (p placement) start(c *exec.Cmd) (cgroup.Group, error) {
	group, err := p.parent.Create(p.name)
	if err != nil {
		return "", errNoCgroup
	}
	dir, err := os.Open(string(group))
	if err != nil {
		return "", errNoCgroup
	}
	defer dir.Close()
	c.SysProcAttr.UseCgroupFD, c.SysProcAttr.CgroupFD = true, int(dir.Fd())
	if err = realtime.Start(c); err == nil {
		return group, nil
	}
	// Linux before 5.7 and some sandboxes cannot start a process in a cgroup.
	if wasGone := os.Remove(string(group)) != nil; wasGone || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.E2BIG) || errors.Is(err, unix.EOPNOTSUPP) {
		return "", errNoCgroup
	}
	return "", err
}

// vacate gives back the cgroup of a script that has ended, unless its service stays there.
func (p placement) vacate(group cgroup.Group) {
	if p.left != "" {
		_ = group.MoveTo(p.left) // what stays is below the resource's cgroup too
	}
	group.Remove()
}

// withReader reopens the end of a pipe for reading too, so that its writer gets no SIGPIPE
// when this process is gone.
func withReader(w *os.File) *os.File {
	fd, err := unix.Open("/proc/self/fd/"+strconv.Itoa(int(w.Fd())), unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return w
	}
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETPIPE_SZ, 1<<20) // room until the guard or the next daemon reads it
	_ = w.Close()
	return os.NewFile(uintptr(fd), w.Name())
}

// killAll kills a process group and a cgroup with all their descendants. It returns who was killed.
func killAll(pgid int, cg cgroup.Group, hide func(string) string) string {
	tree := treeOf(pgid, cg, nil)
	defer killTree(pgid, cg, tree)
	return describe(tree, hide)
}

// trapWait is how long a script may clean up before it is killed.
const trapWait = 100 * time.Millisecond

// terminateAll is [killAll] after a TERM to the script, so that it can remove a lock which would fail its stop.
// Its children get none, or a script that ignores it would go on as if they had finished.
func terminateAll(pgid int, cg cgroup.Group, hide func(string) string) string {
	tree := treeOf(pgid, cg, nil)
	names := describe(tree, hide)
	if len(tree) > 0 && tree[0].pid == pgid && unix.Kill(pgid, unix.SIGTERM) == nil {
		for end := time.Now().Add(trapWait); tree[0].runs() && time.Now().Before(end); {
			time.Sleep(time.Millisecond)
		}
		tree = treeOf(pgid, cg, tree)
	}
	killTree(pgid, cg, tree)
	return names
}

// treeOf returns the processes of a process group and of a control group, some known ones, and their descendants.
func treeOf(pgid int, cg cgroup.Group, known []procStat) []procStat {
	inGroup := cg.Processes()
	return family(pgid, func(p *procStat) bool {
		return p.pgrp == pgid || slices.Contains(inGroup, p.pid) || slices.ContainsFunc(known, p.same)
	})
}

func killTree(pgid int, cg cgroup.Group, tree []procStat) {
	_ = unix.Kill(-pgid, unix.SIGKILL) // gone already is as good
	kill(tree)
	cg.Kill()
}

// kill kills processes, but none that has got the number of one meanwhile.
func kill(ps []procStat) {
	for _, p := range ps {
		if now, err := readStat(p.pid); err == nil && p.same(now) {
			_ = unix.Kill(p.pid, unix.SIGKILL)
		}
	}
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

// executable tells whether the file can be run.
func executable(file string) error {
	st, err := os.Stat(file)
	switch {
	case errors.Is(err, os.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return fmt.Errorf("%s: %w", file, ErrNotFound)
	case err != nil:
		return err
	case st.IsDir():
		return fmt.Errorf("%s is a folder: %w", file, ErrNotFound)
	case st.Mode()&0o111 == 0:
		return fmt.Errorf("%s may not be executed: %w", file, os.ErrPermission)
	}
	return nil
}
