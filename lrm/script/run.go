package script

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/quorate/quorate/lrm/complaint"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/lrm/proc"
	"github.com/quorate/quorate/pkg/fencing"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// metaDataLimit bounds the meta-data of an agent, in bytes.
const metaDataLimit = 1 << 20

// Outputs returns where an agent prints to: both into out, and messages into errs too.
func (d *Driver) Outputs(op *lrmcore.Op, out, errs io.Writer) (stdout, stderr io.Writer) {
	if d.Stdout == nil || op.Name == "meta-data" { // which is asked for beside a start
		return out, io.MultiWriter(out, errs)
	}
	return io.MultiWriter(out, d.Stdout), io.MultiWriter(out, errs, d.Stderr)
}

// Run runs a script as a process.
func (d *Driver) Run(ctx context.Context, t *lrmcore.Execution, r lrmcore.Result, file string, args []string) lrmcore.Result {
	op := &r.Op
	limit := proc.OutputLimit
	if op.Name == "meta-data" {
		limit = metaDataLimit
	}
	out := &proc.Tail{Limit: limit}
	reason := ""
	var said []string
	errs := &proc.Lines{Each: func(line string) {
		line = op.Hide(line)
		if why, ok := proc.ExitReason(line); ok {
			reason = why
			return
		}
		if said = append(said, line); len(said) > 10 {
			said = said[1:]
		}
	}}
	p := &proc.Process{File: file, Args: args, Env: d.Environ(op), Place: d.placementOf(op, t.CallID()), Hide: op.Hide,
		MustLaunch: MustLaunch(op), Outlives: op.Name == "stop"}
	p.Stdout, p.Stderr = d.Outputs(op, out, errs)
	stdout := &proc.Tail{Limit: limit}
	if op.Class == "heartbeat" {
		p.Stdout = io.MultiWriter(p.Stdout, stdout)
	}
	if op.Class == "stonith" {
		if c, err := fencing.NewCall(op.Type, "monitor", op.Params); err == nil { // script has found it
			p.Stdin, p.Env = c.Input, append(p.Env, c.Env...)
		}
	}
	if lrmcore.ChangesState(op) {
		p.Began = func(pgid int) { d.noteBegan(t, *op, pgid) }
	}
	e, err := p.Run(ctx)
	r.Unlaunched = !p.Launched
	if err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return proc.NotRunnable(r, fmt.Errorf("%s or its interpreter: %w", file, proc.ErrNotFound))
		}
		return proc.NotRunnable(r, fmt.Errorf("%s: %w", file, err))
	}
	errs.End()
	for _, line := range said {
		d.Logger.Info(fmt.Sprintf("RA output: (%s:%s:stderr) %s", op.Resource, op.Name, line))
	}
	if e.Cause != nil {
		tree := e.Tree
		if e.Immortal {
			tree += "; it does not end although killed"
		}
		if last := lastLine(op.Hide(out.Text())); last != "" && tree != "" {
			tree += fmt.Sprintf("; it printed last: %q", last)
		}
		return proc.Interrupted(r, e.Cause, tree, reason, out.Text())
	}
	if e.Signal != 0 {
		r.Output = out.Text()
		return lrmcore.Fail(r, lrmcore.ErrGeneric, fmt.Sprintf("%s of %s was ended by signal %d (%s)", op.Name, op.Resource, int(e.Signal), e.Signal))
	}
	r.RC, r.Status, r.ExitReason, r.Output = mapCode(op, e.RC, lrmcore.StatusAnswer(stdout.Text(), out.Text())), lrmcore.Done, reason, out.Text()
	if reason == "" && r.RC != lrmcore.OK && (op.Name != "monitor" || r.RC != lrmcore.NotRunning && !lrmcore.Running(r.RC)) {
		r.ExitReason = complaint.Line(op.Hide(r.Output))
	}
	if r.RC == lrmcore.ErrUnimplemented {
		r.Status = lrmcore.NotSupported
	}
	return r
}

// noteBegan records the process of an operation that changes the state of its resource.
func (d *Driver) noteBegan(t *lrmcore.Execution, op lrmcore.Op, pgid int) {
	line := journal.Line{Begin: t.CallID(), Group: pgid}
	if st, err := procfs.ReadStat(pgid); err == nil {
		line.Started = st.StartTime
	}
	if d.Journal.Write(line); op.Name == "stop" {
		d.recordStop(op.Resource, pgid)
	}
	if d.Began != nil {
		op.Params = t.Op().Params // without secrets
		d.Began(op, pgid)
	}
}

// lastLine returns the end of the last line of an output, bounded.
func lastLine(output string) string {
	if i := strings.LastIndexByte(output, '\n'); i >= 0 {
		output = output[i+1:]
	}
	if len(output) > 160 {
		output = "…" + strings.ToValidUTF8(output[len(output)-160:], "")
	}
	return output
}

// mapCode translates the exit code of a script into one of OCF.
func mapCode(op *lrmcore.Op, rc int, output string) int {
	if op.Name != "monitor" {
		return rc
	}
	switch op.Class {
	case "lsb":
		switch rc {
		case 0:
			return lrmcore.OK
		case 1, 2, 3:
			return lrmcore.NotRunning
		default:
			return lrmcore.ErrGeneric
		}
	case "heartbeat":
		return lrmcore.V1Status(rc, output)
	}
	return rc
}

// recordStop has force on a file system spare a running stop on a host without cgroup v2 too.
func (d *Driver) recordStop(resource string, pid int) {
	if agent, err := procfs.ReadStat(pid); err == nil {
		link := d.StopRecord(resource)
		_, _ = os.Remove(link), os.Symlink(agent.Identity(), link) // the stop must go on
	}
}

// StopRecord returns the link that names the process of a running stop.
func (d *Driver) StopRecord(name string) string {
	return filepath.Join(d.RunDir, ".stop-"+ServiceTag(d.RunDir, name))
}
