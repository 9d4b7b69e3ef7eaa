package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/daemon/apiserver"
	"github.com/quorate/quorate/pkg/sys/exitcode"
)

// maxPart bounds what may be asked of a part of a report, in bytes.
const maxPart = 16 << 10

// report serves VerbReport: it asks the node for one piece after the other, as fast
// as the client takes them.
func (d *Daemon) report(ctx context.Context, who apiserver.Caller, req *client.Request, reply func(*client.Response) error) error {
	q := pieceQuestion{Output: rand.Text(), Part: req.Part}
	if b, err := json.Marshal(q); err != nil || q.Part == nil || len(b) > maxPart {
		return reply(&client.Response{Code: exitcode.Usage, Error: fmt.Sprintf("the request does not say what to gather, in at most %d kB", maxPart>>10)})
	}
	d.log.Info(fmt.Sprintf("%s (pid %d, %s) has %s gather its part of a report", who.User, who.PID, who.Program, cmp.Or(req.Node, d.opts.Self)))
	for {
		more, text := false, q.text()
		err := d.waitFor(ctx, func(r *client.Response) error {
			more = r.More
			return reply(r)
		}, func(done func(*client.Response)) { d.ask(req, askReport, text, done) })
		if err == nil && !more {
			return nil
		}
		q.Part = nil
		if err != nil { // the client has gone
			q.End = true
			d.call(func() { d.ask(req, askReport, q.text(), func(*client.Response) {}) })
			return err
		}
	}
}

// gather is the program that gathers this node's part. It is a process of its own:
// what it reads and masks may be much, and has no claim to the daemon's memory and
// class.
func (d *Daemon) gather(ctx context.Context, p *client.Part) *exec.Cmd {
	args := append([]string{"crm_report", "--for-member", "--config-dir", d.opts.ConfigDir, "--state-dir", d.opts.StateDir}, p.Args()...)
	cmd := exec.CommandContext(ctx, "/proc/self/exe", args...)
	cmd.Env = append(os.Environ(), "HA_RUNDIR="+d.opts.RunDir, "GOMAXPROCS=1")
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	return cmd
}

// slow reports whether what is sent to a node leaves by a serial line.
func (d *Daemon) slow(node string) bool {
	for _, p := range d.cluster.Peers() {
		if p.Name == node {
			return p.Slow
		}
	}
	return false
}
