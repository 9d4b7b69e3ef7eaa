package mon

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/sys/procfs"
)

// Daemon is the shell around a [Machine]: it executes programs, answers clients and
// keeps the state on disk. Its methods are for [Daemon.Run] alone.
type Daemon struct {
	// Load reads the configuration, with what the command line says otherwise.
	Load func() (*Config, []diag.Diagnostic, error)
	Log  func(text string)
	// Reset asks for the configuration to be read again.
	Reset <-chan os.Signal
	// Stopped begins without scheduling anything.
	Stopped bool

	cfg  *Config
	m    *Machine
	boot string
	auth *auth
	// run is the time until the next reset, which ends the monitors of before.
	run     context.Context
	end     context.CancelFunc
	results chan done
	asked   chan question
	traps   chan trap
	alerts  chains
	saveAt  time.Time
	missing map[string]bool // what was told to be missing
}

// done is the end of a monitor.
type done struct {
	of     context.Context
	run    Run
	code   int
	output string
	err    error
}

// question is a line of a client; the answer goes to reply.
type question struct {
	line  string
	reply chan string
}

// saveEvery is how long a change may be only in memory. What precedes an alert is saved
// before it.
const saveEvery = time.Second

// Run works until ctx ends or a client ends it. ready is called when it serves.
func (d *Daemon) Run(ctx context.Context, ready func() error) error {
	d.results, d.asked, d.traps, d.missing = make(chan done), make(chan question), make(chan trap), map[string]bool{}
	d.boot = procfs.BootID()
	if err := d.reset(ctx, true); err != nil {
		return err
	}
	if d.Stopped {
		d.m.Command("stop", time.Now())
	}
	defer func() { d.end() }()
	listener, err := net.Listen("tcp", net.JoinHostPort(d.cfg.ServerBind, fmt.Sprint(d.cfg.ServerPort)))
	if err != nil {
		return fmt.Errorf("serving clients: %w (serverport and serverbind say where)", err)
	}
	defer listener.Close()
	packets, err := net.ListenPacket("udp", net.JoinHostPort(d.cfg.TrapBind, fmt.Sprint(d.cfg.TrapPort)))
	if err != nil {
		return fmt.Errorf("taking traps: %w (trapport and trapbind say where)", err)
	}
	defer packets.Close()
	go d.accept(ctx, listener, d.cfg.ClientTimeout)
	go receive(ctx, packets, d.traps)
	if err := ready(); err != nil {
		return err
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		now := time.Now()
		d.m.Tick(now)
		if d.carry(now) {
			return d.last()
		}
		next := d.m.Next(now)
		if !d.saveAt.IsZero() && d.saveAt.Before(next) {
			next = d.saveAt
		}
		timer.Reset(max(0, time.Until(next)))
		select {
		case <-ctx.Done():
			return d.last()
		case <-timer.C:
		case r := <-d.results:
			d.took(r)
		case q := <-d.asked:
			q.reply <- d.answer(ctx, q.line)
		case t := <-d.traps:
			d.trapped(t)
		case <-d.Reset:
			if err := d.reset(ctx, false); err != nil {
				d.Log(fmt.Sprintf("the configuration stays as it was: %v", err))
			}
		}
	}
}

// reset begins anew with the file as it is now. What is known of services stays.
func (d *Daemon) reset(ctx context.Context, first bool) error {
	cfg, remarks, err := d.Load()
	if err != nil {
		return err
	}
	for _, r := range remarks {
		d.Log(r.String())
	}
	var saved *State
	if first {
		if err := os.MkdirAll(cfg.StateDir, 0o755); err != nil {
			return fmt.Errorf("statedir: %w", err)
		}
		if saved, err = readState(filepath.Join(cfg.StateDir, stateFile), d.boot); err != nil {
			d.Log(fmt.Sprintf("the state of the last run is lost: %v", err))
		}
	} else {
		saved = d.m.State(d.boot)
		d.end()
	}
	if d.auth, err = readAuth(cfg.AuthFile, cfg.AuthTypes); err != nil {
		return err
	}
	d.cfg = cfg
	d.m = New(cfg, saved, rand.Uint64(), time.Now())
	if !first && !cfg.StartupOnReset {
		d.m.Ready()
	}
	d.run, d.end = context.WithCancel(ctx)
	d.look()
	return nil
}

// look tells programs that are not there before they are wanted.
func (d *Daemon) look() {
	for _, w := range d.cfg.Watches {
		for _, s := range w.Services {
			if len(s.Monitor) > 0 {
				d.find(d.cfg.MonitorDirs, s.Monitor[0])
			}
			for _, r := range s.Rules {
				for _, list := range [][]Alert{r.Alerts, r.UpAlerts, r.Startup} {
					for _, a := range list {
						d.calls(d.find(d.cfg.AlertDirs, a.Program))
					}
				}
			}
		}
	}
}

// stateFile is the name of the file of the state in statedir.
const stateFile = "quorate.state"

func (d *Daemon) save() error {
	d.saveAt = time.Time{}
	return writeState(filepath.Join(d.cfg.StateDir, stateFile), d.m.State(d.boot))
}

// carry does what the machine wants done.
func (d *Daemon) carry(now time.Time) (stop bool) {
	r := d.m.Ready()
	for _, l := range r.Log {
		d.Log(l)
	}
	if r.Changed && d.saveAt.IsZero() {
		d.saveAt = now.Add(saveEvery)
	}
	if len(r.Alerts) > 0 || !d.saveAt.IsZero() && !now.Before(d.saveAt) {
		if err := d.save(); err != nil {
			d.Log(fmt.Sprintf("the state is not saved: %v", err))
		}
	}
	for file, lines := range map[string][]string{d.cfg.DowntimeLog: r.Outages, d.cfg.HistoricFile: r.History} {
		if file == "" || len(lines) == 0 {
			continue
		}
		if err := appendLines(file, lines); err != nil {
			d.Log(err.Error())
		}
	}
	for _, run := range r.Monitors {
		d.monitor(run)
	}
	for _, run := range r.Alerts {
		d.alert(run)
	}
	return r.End
}

// last saves the state and lets alerts under way come to their end.
func (d *Daemon) last() error {
	err := d.save()
	d.alerts.wait()
	return err
}

// took gives the result of a monitor to the machine.
func (d *Daemon) took(r done) {
	if r.of != d.run {
		return // of before a reset
	}
	if r.err != nil {
		d.m.Unknown(r.run.Of, r.err, time.Now())
		return
	}
	d.m.Result(r.run.Of, r.code, r.output, time.Now())
}
