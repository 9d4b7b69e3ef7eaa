// Package ipvsadm is the command of that name: it shows and changes what a director
// distributes, in the words and with the exit codes that scripts know. Where the
// kernel has no IPVS it works on the services that nftables carries out, and says so.
package ipvsadm

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/quorate/quorate/pkg/cli"
	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/sys/exitcode"
	"github.com/quorate/quorate/pkg/sys/version"
)

// Exit codes of the known tool.
const (
	exitUsage   = 2
	exitNotDone = 255
	exitNoList  = 1
)

// tool is one run of the command.
type tool struct {
	*cli.Env
	ipvs.Backend
	// note says which way this kernel distributes connections.
	note string
}

// Run carries a command line out and returns its exit code.
func Run(env *cli.Env, args []string) int {
	if len(args) == 0 {
		args = []string{"-L"}
	}
	c, err := ipvs.ParseCommand(args, resolver{})
	if err != nil {
		return complain(env.Stderr, err)
	}
	switch c.Name {
	case "help":
		fmt.Fprint(env.Stdout, usage)
		return exitcode.OK
	case "version":
		fmt.Fprintf(env.Stdout, "ipvsadm of Quorate %s\n", version.Version)
		return exitcode.OK
	}
	ctx := context.Background()
	b, note, err := ipvs.Open(ctx)
	if err != nil {
		fmt.Fprintf(env.Stderr, "Can't initialize ipvs: %v\n", err)
		return exitUsage
	}
	return (&tool{env, b, note}).run(ctx, c)
}

// run carries one command out.
func (t *tool) run(ctx context.Context, c *ipvs.Command) int {
	var err error
	switch c.Name {
	case "list":
		return t.list(ctx, c)
	case "save":
		var table ipvs.Table
		if table, err = t.Read(ctx); err == nil {
			table.Sort()
			fmt.Fprint(t.Stdout, table.Save(namesFor(ctx, c)))
		}
	case "restore":
		return t.restore(ctx)
	case "flush":
		err = t.Flush(ctx)
	case "zero":
		var s *ipvs.Service
		if c.Given["service-address"] {
			s = &c.Change.Service
		}
		err = t.Zero(ctx, s)
	case "set", "start-daemon", "stop-daemon":
		err = t.kernelOnly(ctx, c)
	default:
		t.warn(c.Change)
		err = t.Change(ctx, c.Change)
	}
	if err != nil {
		return complain(t.Stderr, err)
	}
	return exitcode.OK
}

// kernelOnly carries out what only IPVS has.
func (t *tool) kernelOnly(ctx context.Context, c *ipvs.Command) error {
	k, ok := t.Backend.(*ipvs.Kernel)
	switch {
	case !ok:
		return fmt.Errorf("--%s needs IPVS: %s", c.Name, t.note)
	case c.Name == "set":
		return k.SetTimeouts(ctx, c.Timeouts)
	case c.Name == "start-daemon":
		return k.StartDaemon(ctx, c.Daemon)
	}
	return k.StopDaemon(ctx, c.Daemon.Role)
}

// warn says what nftables will do otherwise than IPVS with a change.
func (t *tool) warn(c ipvs.Change) {
	if _, ok := t.Backend.(*ipvs.NFT); !ok || c.Do == ipvs.DeleteService || c.Do == ipvs.DeleteDestination {
		return
	}
	s := c.Service
	if c.Do >= ipvs.AddDestination {
		s = ipvs.Service{Protocol: s.Protocol, Addr: s.Addr, Mark: s.Mark, V6: s.V6, Scheduler: "rr", Destinations: []ipvs.Destination{c.Destination}}
	}
	for _, line := range (ipvs.Table{s}).Approximations() {
		fmt.Fprintln(t.Stderr, "ipvsadm: by nftables: "+line)
	}
}

// restore reads commands, a line each. One that fails keeps none behind it away, and
// makes the exit code that of a failure.
func (t *tool) restore(ctx context.Context) int {
	var changes []ipvs.Change
	code := exitcode.OK
	flush := func() {
		if len(changes) > 0 {
			if err := t.Change(ctx, changes...); err != nil {
				code = complain(t.Stderr, err)
			}
			changes = nil
		}
	}
	in := bufio.NewScanner(t.Stdin)
	in.Buffer(nil, 1<<20)
	for n := 1; in.Scan(); n++ {
		c, err := ipvs.ParseLine(diag.Decode(in.Text()), resolver{})
		switch {
		case err != nil:
			flush()
			fmt.Fprintf(t.Stderr, "line %d: %s: ", n, strings.TrimSpace(in.Text()))
			return complain(t.Stderr, err)
		case c == nil:
		case c.IsChange():
			if changes = append(changes, c.Change); len(changes) == maxBatch {
				flush()
			}
		default:
			flush()
			if rc := t.run(ctx, c); rc != exitcode.OK {
				code = rc
			}
		}
	}
	flush()
	if err := in.Err(); errors.Is(err, bufio.ErrTooLong) {
		return complain(t.Stderr, errors.New("standard input has a line of more than 1 MiB; give it the rules that ipvsadm-save prints"))
	} else if err != nil {
		return complain(t.Stderr, err)
	}
	return code
}

// maxBatch is how many rules of standard input are held before they are applied.
const maxBatch = 100_000

// complain prints an error in the words that scripts know, and returns its code.
func complain(w io.Writer, err error) int {
	if failed := ipvs.Failures(err); len(failed) > 1 {
		for _, f := range failed {
			complain(w, f)
		}
		return exitNotDone
	}
	text, code := err.Error(), exitNotDone
	var u *ipvs.UsageError
	var c *ipvs.ChangeError
	var n syscall.Errno
	switch {
	case errors.As(err, &u):
		text, code = u.Text, u.Code
	case errors.Is(err, ipvs.ErrServiceExists):
		text = "Service already exists"
	case errors.Is(err, ipvs.ErrDestinationExists):
		text = "Destination already exists"
	case errors.Is(err, ipvs.ErrNoDestination):
		text = "No such destination"
	case errors.Is(err, ipvs.ErrNoService) && errors.As(err, &c) && c.Do >= ipvs.AddDestination:
		text = "Service not defined"
	case errors.Is(err, ipvs.ErrNoService):
		text = "No such service"
	case errors.Is(err, ipvs.ErrNoScheduler):
		text = "Scheduler or persistence engine not found"
	case errors.Is(err, ipvs.ErrDaemonRuns):
		text = "Daemon has already run"
	case errors.Is(err, ipvs.ErrDaemonNotRun):
		text = "No daemon is running"
	case errors.As(err, &n) && (n == syscall.EPERM || n == syscall.EACCES):
		text = "Permission denied (you must be root)"
	case errors.As(err, &n) && n == syscall.EINVAL:
		text = "Invalid operation.  Possibly wrong module version, address not unicast, ..."
	case errors.As(err, &n): // as the C library words it
		text = strings.ToUpper(n.Error()[:1]) + n.Error()[1:]
	}
	fmt.Fprintln(w, text)
	return code
}
