package lrm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/quorate/quorate/lrm/complaint"
	"github.com/quorate/quorate/lrm/core"
	"github.com/quorate/quorate/lrm/journal"
	"github.com/quorate/quorate/pkg/fencing"
)

// runScript runs a script as a process.
func (l *LRM) runScript(ctx context.Context, t *core.Execution, r Result, file string, args []string) Result {
	op := &r.Op
	limit := outputLimit
	if op.Name == "meta-data" {
		limit = metaDataLimit
	}
	out := &tail{limit: limit}
	reason := ""
	var said []string
	errs := &lines{each: func(line string) {
		line = op.Hide(line)
		if why, ok := exitReason(line); ok {
			reason = why
			return
		}
		if said = append(said, line); len(said) > 10 {
			said = said[1:]
		}
	}}
	p := &process{file: file, args: args, env: l.environ(op), place: l.placementOf(op, t.CallID()), hide: op.Hide,
		mustLaunch: mustLaunch(op), outlives: op.Name == "stop"}
	p.stdout, p.stderr = l.outputs(op, out, errs)
	stdout := &tail{limit: limit}
	if op.Class == "heartbeat" {
		p.stdout = io.MultiWriter(p.stdout, stdout)
	}
	if op.Class == "stonith" {
		if c, err := fencing.NewCall(op.Type, "monitor", op.Params); err == nil { // script has found it
			p.stdin, p.env = c.Input, append(p.env, c.Env...)
		}
	}
	if core.ChangesState(op) {
		p.began = func(pgid int) { l.noteBegan(t, *op, pgid) }
	}
	e, err := p.run(ctx)
	r.Unlaunched = !p.launched
	if err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return notRunnable(r, fmt.Errorf("%s or its interpreter: %w", file, ErrNotFound))
		}
		return notRunnable(r, fmt.Errorf("%s: %w", file, err))
	}
	errs.end()
	for _, line := range said {
		l.cfg.Logger.Info(fmt.Sprintf("RA output: (%s:%s:stderr) %s", op.Resource, op.Name, line))
	}
	if e.cause != nil {
		tree := e.tree
		if e.immortal {
			tree += "; it does not end although killed"
		}
		if last := lastLine(op.Hide(out.text())); last != "" && tree != "" {
			tree += fmt.Sprintf("; it printed last: %q", last)
		}
		return interrupted(r, e.cause, tree, reason, out.text())
	}
	if e.signal != 0 {
		r.Output = out.text()
		return core.Fail(r, ErrGeneric, fmt.Sprintf("%s of %s was ended by signal %d (%s)", op.Name, op.Resource, int(e.signal), e.signal))
	}
	r.RC, r.Status, r.ExitReason, r.Output = mapCode(op, e.rc, core.StatusAnswer(stdout.text(), out.text())), Done, reason, out.text()
	if reason == "" && r.RC != OK && (op.Name != "monitor" || r.RC != NotRunning && !core.Running(r.RC)) {
		r.ExitReason = complaint.Line(op.Hide(r.Output))
	}
	if r.RC == ErrUnimplemented {
		r.Status = NotSupported
	}
	return r
}

// noteBegan records the process of an operation that changes the state of its resource.
func (l *LRM) noteBegan(t *core.Execution, op Op, pgid int) {
	line := journal.Line{Begin: t.CallID(), Group: pgid}
	if st, err := readStat(pgid); err == nil {
		line.Started = st.startTime
	}
	if l.journal.Write(line); op.Name == "stop" {
		l.recordStop(op.Resource, pgid)
	}
	if l.cfg.Began != nil {
		op.Params = t.Op().Params // without secrets
		l.cfg.Began(op, pgid)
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
func mapCode(op *Op, rc int, output string) int {
	if op.Name != "monitor" {
		return rc
	}
	switch op.Class {
	case "lsb":
		switch rc {
		case 0:
			return OK
		case 1, 2, 3:
			return NotRunning
		default:
			return ErrGeneric
		}
	case "heartbeat":
		return core.V1Status(rc, output)
	}
	return rc
}
