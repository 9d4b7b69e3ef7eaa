package mon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/plain"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// chains are the last alerts of services: those of one service run one after another,
// so that an upalert never overtakes the alert.
type chains map[Ref]chan struct{}

// alertTime bounds an alert program.
const alertTime = 5 * time.Minute

// find looks for a program in directories, and says once when there is none.
func (d *Daemon) find(dirs []string, name string) (string, error) {
	if filepath.IsAbs(name) {
		dirs = []string{""}
	}
	for _, dir := range dirs {
		file := filepath.Join(dir, name)
		if fi, err := os.Stat(file); err == nil && !fi.IsDir() && fi.Mode()&0o111 != 0 {
			delete(d.missing, name)
			return file, nil
		}
	}
	err := fmt.Errorf("there is no program %s in %s", name, strings.Join(dirs, ", "))
	if !d.missing[name] {
		d.missing[name] = true
		d.Log("ERROR: " + err.Error())
	}
	return "", err
}

// monitor runs a monitor; its end comes back as a result.
func (d *Daemon) monitor(run Run) {
	ctx := d.run
	r := done{of: ctx, run: run}
	file, err := d.find(d.cfg.MonitorDirs, run.Program)
	if err != nil {
		r.err = err
		d.took(r)
		return
	}
	go func() {
		r.code, r.output, r.err = execute(ctx, file, run)
		select {
		case d.results <- r:
		case <-ctx.Done():
		}
	}()
}

// alert runs an alert after the last one of the same service. It goes on when the daemon
// ends: what it is about has happened.
func (d *Daemon) alert(run Run) {
	file, err := d.find(d.cfg.AlertDirs, run.Program)
	if err != nil {
		return
	}
	if d.alerts == nil {
		d.alerts = chains{}
	}
	before, over := d.alerts[run.Of], make(chan struct{})
	d.alerts[run.Of] = over
	go func() {
		defer close(over)
		if before != nil {
			<-before
		}
		ctx, cancel := context.WithTimeout(context.Background(), alertTime)
		defer cancel()
		code, output, err := execute(ctx, file, run)
		if err != nil || code != 0 {
			d.Log(fmt.Sprintf("alert %s for %s/%s ends with %d: %.200s %v", file, run.Of.Group, run.Of.Service, code, output, errors.Join(err)))
		}
	}()
}

// endTime is how long the end of the daemon waits for alerts.
const endTime = 10 * time.Second

// wait returns when all alerts have ended, or after a while.
func (c chains) wait() {
	late := time.After(endTime)
	for _, over := range c {
		select {
		case <-over:
		case <-late:
			return
		}
	}
}

// maxOutput is how many bytes of a program's output are kept. Alerts get them in a
// variable, for which Linux allows 128 KiB.
const maxOutput = 64 << 10

// execute runs a program to its end.
func execute(ctx context.Context, file string, run Run) (code int, output string, err error) {
	c := exec.CommandContext(ctx, file, run.Args...)
	c.Env = append(os.Environ(), run.Env...)
	c.Dir, c.WaitDelay = "/", time.Second
	c.Stdin = strings.NewReader(run.Input)
	out := bounded.Buffer{Limit: maxOutput}
	c.Stdout, c.Stderr = &out, &out
	err = realtime.Run(c)
	var ended *exec.ExitError
	if errors.As(err, &ended) {
		err = nil
		if code = ended.ExitCode(); code < 0 {
			code = 128 + int(ended.Sys().(syscall.WaitStatus).Signal())
		}
	} else if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	}
	return code, out.String(), err
}

// appendLines adds lines to a file.
func appendLines(file string, lines []string) error {
	var text []byte
	for _, line := range lines {
		text = append(text, plain.Line(line)+"\n"...)
	}
	return bounded.AppendLog(file, text)
}
