package director

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
	"github.com/quorate/quorate/pkg/probe"
	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
	"github.com/quorate/quorate/pkg/sys/realtime"
)

// Daemon is the shell around a [Machine]: it makes the checks, brings the table into the
// kernel and does what the machine wants done. Its methods are for [Daemon.Run] alone.
type Daemon struct {
	// Path is the configuration.
	Path string
	// Kernel takes the table; Way is a sentence that says by what means.
	Kernel ipvs.Backend
	Way    string
	// Log takes lines.
	Log func(text string)
	// HealthFile and StatusFile are what it leaves for its successor and for people, CountersFile for the metrics.
	HealthFile, StatusFile, CountersFile string
	// Reload asks for the configuration to be read again, Renew for an end that leaves
	// the services to a successor: Run returns errRenew then.
	Reload, Renew <-chan os.Signal

	m    *Machine
	cfg  *ldirectord.Config
	pool *probe.Pool[probe.Spec]
	// changed is when the file of the configuration was written.
	changed time.Time

	// dirty tells that the kernel lacks something; applied is the end of an Apply.
	dirty   bool
	applied chan outcome
	busy    bool
	// next is when the table is compared again.
	next time.Time
	// failed is what the last Apply said, repairs how often others had changed the table.
	failed  string
	repairs int
	// stale tells that health or status have changed since they were written.
	stale bool

	host host
	// local are the addresses of which [addressNews] has told.
	local map[netip.Addr]bool
	// faults are the sentences on what keeps this director from working.
	faults []string
	// last is the outcome of the last Apply, and begun when the one under way began.
	last      outcome
	begun     time.Time
	counter   counter
	meter     meter
	announcer announcer
	replayer  replayer
	prober    prober
	ports     ports
	pulse     pulse
	cluster   membership
}

// errRenew indicates an end that is to be followed by a new beginning.
var errRenew = errors.New("the services are left to a new daemon")

// outcome is what came of an Apply.
type outcome struct {
	err     error
	took    time.Duration
	repairs int
	actual  ipvs.Table
	// cfg was applied.
	cfg  *ldirectord.Config
	host hostState
	// undecided tells that a service still lacked servers for want of checks.
	undecided bool
}

// Times of the shell.
const (
	// lookEvery is how often files and the kernel are looked at.
	lookEvery = time.Second
	// share is how many times as long as a comparison with the kernel the pause after it
	// is at least: it takes a twentieth of a processor at most.
	share = 20
	// endTime bounds the last change of the table.
	endTime = 20 * time.Second
)

// maxChecks bounds the checks under way; each has a socket.
func maxChecks() int {
	var l unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &l) != nil {
		return 512
	}
	return int(min(l.Cur*3/4, 16384))
}

// Run works until ctx ends, and then takes away what is not to stay. ready is called
// once, when the first table is in the kernel.
func (d *Daemon) Run(ctx context.Context, ready func() error) error {
	defer d.pulse.end()
	cfg, _, err := d.load(ctx)
	if err != nil {
		return err
	}
	saved, err := readMemory(d.HealthFile, time.Now())
	if err != nil {
		d.Log(fmt.Sprintf("%s cannot be read, all servers are checked first: %v", d.HealthFile, err))
	}
	d.cfg, d.m = cfg, New(cfg, saved.Health, time.Now())
	d.Log(d.Way)
	d.host = host{kernel: d.Kernel, log: d.Log, manage: d.managed()}
	begun := time.Now()
	if err := d.inherit(ctx, saved.Services); err != nil {
		d.Log(fmt.Sprintf("Services of the last run may be left in the kernel: %v", err))
	}
	d.applied, d.counter.done = make(chan outcome, 1), make(chan count, 1)
	results := make(chan probe.Result[probe.Spec], 256)
	d.pool = probe.NewPool(maxChecks(), results)
	pool, end := context.WithCancel(ctx)
	over := make(chan struct{})
	go func() { defer close(over); d.pool.Run(pool) }()
	defer func() { end(); <-over }()
	d.schedule(ctx)
	d.replayer.done, d.prober.rounds, d.ports = make(chan replay, 1), make(chan round), ports{}
	go d.prober.run(pool)
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	addresses, firewall := addressNews(pool), firewallNews(pool, d.Kernel)
	d.local = map[netip.Addr]bool{}
	for {
		d.carry(ctx)
		select {
		case <-ctx.Done():
			return d.end(true)
		case <-d.Renew:
			return errors.Join(d.end(false), errRenew)
		case r := <-results:
			d.m.Result(r.Key, r.Outcome, r.At)
			d.meter.checked(r.Key, r.Outcome)
		case o := <-d.applied:
			d.took(o)
			d.meetPeers()
			d.countIfDue(ctx, time.Now())
			d.publish(time.Now())
			if ready != nil && d.managed() && (o.undecided || d.cluster.notReadyUnsaid()) && time.Since(begun) < firstNews {
				continue // the address waits for the start, and must not find an empty table
			}
			// One service that the kernel refuses must not cost the cluster all others.
			if ready != nil && (d.failed == "" || d.managed()) {
				if err := ready(); err != nil {
					return err
				}
				ready = nil
			} else if ready != nil {
				return errors.New(d.failed)
			}
		case d.counter.last = <-d.counter.done:
			d.counter.busy = false
			d.saveCounters()
			d.publish(time.Now())
		case r := <-d.prober.rounds:
			if p := d.ports[r.front]; p != nil && p.take(r, slices.ContainsFunc(p.virtual, d.holds)) {
				d.publish(time.Now())
			}
			d.prober.targets.Store(d.ports.next())
		case r := <-d.replayer.done:
			d.replayed(r)
			d.publish(time.Now())
		case <-d.cluster.due:
			d.publish(time.Now())
		case <-firewall:
			d.dirty = true
		case state := <-d.cluster.news():
			d.follow(ctx, state)
		case u, ok := <-addresses:
			if !ok {
				addresses = nil
			} else if ip, changed := d.changesHolder(u); changed {
				if d.dirty = true; !u.NewAddr {
					d.replayer.left = append(d.replayer.left, ip)
				}
			}
		case <-d.Reload:
			d.reload(ctx)
		case now := <-tick.C:
			d.look(ctx, now)
			d.countIfDue(ctx, now)
		}
	}
}

// inherit removes services that the last run has left in the kernel and the configuration
// no longer has.
func (d *Daemon) inherit(ctx context.Context, keys []string) error {
	if len(keys) == 0 {
		return nil
	}
	there, err := d.Kernel.Read(ctx)
	if err != nil {
		return err
	}
	keep := map[string]bool{}
	for _, key := range d.m.kernelKeys() {
		keep[key] = true
	}
	var changes []ipvs.Change
	for _, s := range there {
		if key := s.Key(); slices.Contains(keys, key) && !keep[key] {
			d.Log("Purged virtual server (start): " + serviceName(&s))
			changes = append(changes, ipvs.Change{Do: ipvs.DeleteService, Service: s})
		}
	}
	return d.Kernel.Change(ctx, changes...)
}

// load reads the configuration and logs what is odd in it.
func (d *Daemon) load(ctx context.Context) (*ldirectord.Config, []diag.Diagnostic, error) {
	d.pulse.promise(slowWork)
	defer d.pulse.promise(pulseTime)
	if d.managed() {
		cfg, err := d.loadCluster(ctx)
		return cfg, nil, err
	}
	if fi, err := os.Stat(d.Path); err == nil {
		d.changed = fi.ModTime()
	}
	cfg, remarks, err := ldirectord.Load(ctx, d.Path)
	for _, r := range remarks {
		if r.Severity == diag.Warning {
			d.Log(r.String())
		}
	}
	return cfg, remarks, err
}

// schedule gives the checks to the pool.
func (d *Daemon) schedule(ctx context.Context) {
	jobs := d.m.Jobs()
	out := make([]probe.Job[probe.Spec], 0, len(jobs))
	for _, j := range jobs {
		f, err := probe.New(j.Spec)
		if err != nil { // the reader has seen to it
			d.Log(fmt.Sprintf("%s is not checked: %v", j.Spec.Addr, err))
			continue
		}
		out = append(out, probe.Job[probe.Spec]{Key: j.Spec, Every: j.Every, Do: f, Retry: j.Retry})
	}
	d.pool.Set(ctx, out)
	for _, spec := range d.m.joined() {
		d.pool.Now(ctx, spec)
	}
}

// reload takes the file as it is now; one that is wrong changes nothing.
func (d *Daemon) reload(ctx context.Context) {
	cfg, _, err := d.load(ctx)
	if err != nil {
		d.Log(fmt.Sprintf("The configuration stays as it was: %v", err))
		return
	}
	d.cfg = cfg
	d.m.Reload(cfg, time.Now())
	d.schedule(ctx)
}

// carry does what the machine wants done.
func (d *Daemon) carry(ctx context.Context) {
	r := d.m.Ready()
	for _, l := range r.Log {
		d.Log(l)
	}
	for _, l := range r.Monitor {
		if err := bounded.AppendLog(l.File, []byte(l.Text)); err != nil {
			d.Log(fmt.Sprintf("monitorfile: %v", err))
		}
	}
	for _, m := range r.Mails {
		go func() {
			if err := m.Send(ctx); err != nil {
				d.Log(fmt.Sprintf("No mail to %s: %v", strings.Join(m.To, ", "), err))
			}
		}()
	}
	if len(r.Commands) > 0 {
		go d.execute(r.Commands)
	}
	d.replayIfDue(ctx)
	if r.Changed {
		d.dirty, d.stale = true, true
	}
	if d.dirty && !d.busy {
		d.apply(ctx)
	}
}

// apply brings the table into the kernel, while checks go on.
func (d *Daemon) apply(ctx context.Context) {
	d.dirty, d.busy, d.begun = false, true, time.Now()
	if d.managed() && d.m.unknown > 0 && d.last.cfg != d.cfg {
		d.m.adopt(present(ctx, d.Kernel)) // without it, servers wait for their first check
	}
	t, look := d.m.Table(), d.m.watchesRemoval()
	o := outcome{cfg: d.cfg, undecided: d.m.undecided()}
	setup, links := d.cluster.setup, d.cluster.state.links
	d.host.follow(d.cluster.state.root, setup)
	go func() {
		begin := time.Now()
		if look {
			o.actual = present(ctx, d.Kernel)
		}
		o.err = d.Kernel.Apply(ctx, t)
		o.host = d.host.inspect(o.cfg)
		var err error
		if o.host.sync, err = d.host.synchronise(ctx, setup, links); err != nil {
			o.host.problems = append(o.host.problems, "connections are not synchronised: "+oneLine(err.Error()))
		}
		if o.err != nil {
			taken := map[string]bool{}
			for _, s := range present(ctx, d.Kernel) {
				taken[s.Key()] = true
			}
			for _, s := range t {
				if !taken[s.Key()] {
					o.host.faults[s.Key()] = "the kernel refuses the service"
				}
			}
		}
		o.took, o.repairs = time.Since(begin), d.Kernel.Repairs()
		d.applied <- o
	}()
}

// took takes the outcome of an Apply.
func (d *Daemon) took(o outcome) {
	d.busy, d.last = false, o
	d.next = time.Now().Add(max(lookEvery/2, share*o.took))
	said := ""
	if o.err != nil {
		said = o.err.Error()
		d.dirty = false // it is tried again at the next comparison
	}
	if said != d.failed {
		d.stale = true
		if d.failed = said; said != "" {
			d.Log("The kernel does not take the table; trying on: " + said)
		} else {
			d.Log("The kernel has taken the table")
		}
	}
	if o.repairs != d.repairs {
		d.repairs, d.stale = o.repairs, true
		d.Log(fmt.Sprintf("Somebody had changed the table in the kernel; it is repaired (%d times so far)", d.repairs))
	}
	if o.actual != nil {
		d.m.Present(o.actual)
	}
	d.announcer.inherit(d.cluster.setup.Anycast(), o.host)
	d.noteFaults(o.host)
}

// noteFaults logs new faults and keeps all for the status.
func (d *Daemon) noteFaults(h hostState) {
	faults := slices.Concat(d.cluster.refused, h.problems)
	for _, s := range d.m.services {
		if why := h.faults[s.key]; why != "" {
			faults = append(faults, fmt.Sprintf("This director cannot forward %s: %s", s.name, why))
		}
	}
	for _, f := range faults {
		if !slices.Contains(d.faults, f) {
			d.Log(f)
		}
	}
	d.stale = d.stale || !slices.Equal(faults, d.faults)
	d.faults = faults
}

// execute runs commands one after another.
func (d *Daemon) execute(list [][]string) {
	for _, words := range list {
		ctx, cancel := context.WithTimeout(context.Background(), commandTime)
		if out, err := realtime.CombinedOutput(command(ctx, words)); err != nil {
			d.Log(fmt.Sprintf("%s: %v: %.200s", strings.Join(words, " "), err, out))
		}
		cancel()
	}
}

// look is what is done every second.
func (d *Daemon) look(ctx context.Context, now time.Time) {
	var names map[string]bool // none: a reload may have taken the directory away
	var err error
	if d.stuck(now) {
		return
	}
	if dir := d.cfg.MaintenanceDir; dir != "" {
		d.pulse.promise(slowWork)
		names, err = maintained(ctx, dir)
	}
	d.pulse.promise(pulseTime)
	if err != nil {
		d.Log(fmt.Sprintf("maintenancedir: %v", err))
	} else {
		d.m.Maintenance(names, now)
	}
	if fi, err := os.Stat(d.Path); err == nil && !fi.ModTime().Equal(d.changed) {
		d.changed = fi.ModTime()
		if d.cfg.AutoReload {
			d.reload(ctx)
		} else {
			d.Log("The configuration has changed on disk; ldirectord reload takes it")
		}
		if c := d.cfg.Callback; c != "" {
			go d.execute([][]string{{c, d.Path}})
		}
	}
	d.announcer.renew(now, d.Log)
	d.followSecrets(ctx)
	d.m.Tick(now)
	if !d.busy && !now.Before(d.next) {
		d.dirty = true
	}
	d.countIfDue(ctx, now)
	d.save(now)
}

// stuck reports whether a change of the table does not end, although the loop goes on.
func (d *Daemon) stuck(now time.Time) bool { return d.busy && now.Sub(d.begun) > slowWork }

// save leaves health and status on disk.
func (d *Daemon) save(now time.Time) {
	// The file of health tells by its time how old it is.
	if !d.stale && now.Sub(d.written()) < healthAge/5 {
		return
	}
	d.stale = false
	if err := writeMemory(d.HealthFile, d.m.memory()); err != nil {
		d.Log(fmt.Sprintf("The health of the servers is not saved: %v", err))
	}
	text := d.m.Status() + fmt.Sprintf("%s; repaired %d times\n", d.Way, d.repairs)
	if d.failed != "" {
		text += "The kernel does not have this table: " + d.failed + "\n"
	}
	for _, f := range d.faults {
		text += f + "\n"
	}
	if err := atomicfile.Write(d.StatusFile, []byte(text)); err != nil {
		d.Log(fmt.Sprintf("The status is not written: %v", err))
	}
}

// written is when the health was saved.
func (d *Daemon) written() time.Time {
	fi, err := os.Stat(d.HealthFile)
	if err != nil {
		return time.Time{}
	}
	return fi.ModTime()
}

// end takes the services away that are not to stay.
func (d *Daemon) end(clean bool) error {
	ctx, cancel := context.WithTimeout(context.Background(), endTime)
	defer cancel()
	d.pulse.promise(endTime + pulseTime)
	if d.busy {
		d.took(<-d.applied)
	}
	d.stale = true
	d.save(time.Now())
	if !clean {
		d.Log("Linux Director Daemon is replaced by a new one")
		return nil
	}
	d.handOver()
	d.announcer.withdraw(d.Log)
	_ = os.Remove(d.StatusFile)
	d.m.Stop(time.Now())
	r := d.m.Ready()
	for _, l := range r.Log {
		d.Log(l)
	}
	_, err := d.host.synchronise(ctx, lvs.Setup{Sync: lvs.SyncOff}, nil)
	errs := []error{err, d.host.dropRedirects(false)}
	for _, m := range r.Mails {
		errs = append(errs, m.Send(ctx))
	}
	if err := errors.Join(errs...); err != nil {
		d.Log(err.Error())
	}
	if err := d.Kernel.Apply(ctx, d.m.Table()); err != nil {
		return fmt.Errorf("services are left in the kernel: %w", err)
	}
	d.Log("Linux Director Daemon terminated")
	return nil
}
