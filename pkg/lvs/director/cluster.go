package director

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
)

// membership is the part of a [Daemon] that concerns the cluster.
type membership struct {
	link  *uplink
	state clusterState
	// setup is what the CIB defines, and refused what of it is not in force.
	setup    lvs.Setup
	revision string
	refused  []string
	// revealed is setup with the secrets filled in.
	revealed lvs.Setup
	// quorum outlasts a change of membership; lostAt is since when the node has had none.
	quorum bool
	lostAt time.Time
	// peers are the reports of the other directors. Without quorum there are none: they may be stale.
	peers     []lvs.Report
	reader    lvs.Peers
	probation probation
	// sent and unfit were published last, at sentAt; pause is the least time until the next,
	// and due the end of a pause that has held one back.
	sent   lvs.Report
	unfit  map[string]string
	sentAt time.Time
	pause  time.Duration
	due    <-chan time.Time
}

const (
	// clusterLog is the log of the director that runs the services of the CIB.
	clusterLog = "/var/log/ldirectord.log"
	// firstNews bounds the wait for the CIB, and for the first checks after it.
	firstNews = 10 * time.Second
	// countEvery is how often changed connection counts are published.
	countEvery = 5 * time.Second
	// pausePerByte limits reports to 20 kB/s.
	pausePerByte = 50 * time.Microsecond
)

// managed reports whether the services come from the CIB rather than from a file.
func (d *Daemon) managed() bool { return d.Path == lvs.Source }

// loadCluster returns the services of the CIB.
func (d *Daemon) loadCluster(ctx context.Context) (*ldirectord.Config, error) {
	c := &d.cluster
	if c.state.root == nil {
		select {
		case c.state = <-c.news():
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(firstNews):
			return nil, errors.New("the cluster daemon of this node does not answer")
		}
	}
	c.setup = lvs.Stored(c.state.root) // compileSetup finds the same, service by service
	c.revision = c.setup.Revision()
	revealed, missing := withSecrets(c.setup)
	cfg, refused := compileSetup(revealed, d.cfg)
	c.revealed, c.refused = revealed, append(refused, missing...)
	return cfg, nil
}

// compileSetup makes a configuration of the definitions. A service whose definition is
// wrong stays as it is in old, and does not affect the others.
func compileSetup(setup lvs.Setup, old *ldirectord.Config) (cfg *ldirectord.Config, refused []string) {
	cfg = &ldirectord.Config{File: lvs.Source, LogFile: clusterLog}
	taken := map[string]bool{}
	for _, s := range setup.Services {
		v, err := s.Compile()
		if err != nil {
			refused = append(refused, "a definition is not in force: "+oneLine(err.Error()))
			if old == nil {
				continue
			}
			i := slices.IndexFunc(old.Virtuals, func(o ldirectord.Virtual) bool { return o.Name == s.Name })
			if i < 0 {
				continue
			}
			v = old.Virtuals[i]
		}
		ports := v.Spread(v.Service)
		if slices.ContainsFunc(ports, func(k ipvs.Service) bool { return taken[k.Key()] }) {
			refused = append(refused, fmt.Sprintf("virtual service %s is not in force: another has its address", s.Name))
			continue
		}
		for _, k := range ports {
			taken[k.Key()] = true
		}
		cfg.Virtuals = append(cfg.Virtuals, v)
	}
	return cfg, refused
}

func (c *membership) news() <-chan clusterState {
	if c.link == nil {
		return nil
	}
	return c.link.news
}

// follow takes a new state of the cluster. If the director resource is gone, the table
// stays until the cluster stops this daemon.
func (d *Daemon) follow(ctx context.Context, state clusterState) {
	before, now := lvs.Director(d.cluster.state.root), lvs.Director(state.root)
	d.cluster.state = state
	if d.managed() && now != nil && now != before {
		if setup := lvs.Stored(state.root); setup.Revision() != d.cluster.revision {
			d.reload(ctx)
		}
	}
	if d.meetPeers() {
		d.publish(time.Now())
	}
}

// meetPeers reads the other directors' reports, and tells whether any has changed.
func (d *Daemon) meetPeers() (changed bool) {
	c := &d.cluster
	if c.state.root == nil {
		return false
	}
	changed = c.readPeers(time.Now())
	d.ports.arrange(d.last.host.fronts, c.peers, time.Now())
	d.prober.targets.Store(d.ports.next())
	return changed
}

func (c *membership) readPeers(now time.Time) (changed bool) {
	had := c.quorum
	switch {
	case c.state.root.Get("have-quorum") == "1":
		c.quorum, c.lostAt = true, time.Time{}
		c.peers, changed = c.reader.Read(c.state.root, c.state.node, c.link.source, now)
	case c.lostAt.IsZero():
		c.lostAt = now
	case now.Sub(c.lostAt) >= lvs.RegroupTime:
		c.quorum, c.peers, c.reader = false, nil, lvs.Peers{}
	}
	return changed || c.quorum != had
}

// notReadyUnsaid reports whether the cluster has yet to learn that this director is not
// ready. Its start must not end before, or the address would come at once.
func (c *membership) notReadyUnsaid() bool {
	return c.quorum && (c.sentAt.IsZero() || c.sent.NotReady != "" && lvs.Attribute(c.state.root, c.state.node, pengine.NotReadyAttribute) == "")
}

// judge fills in what a report says of this director's fitness, and returns the attributes
// that give addresses up.
func (d *Daemon) judge(r *lvs.Report, now time.Time) (unfit map[string]string) {
	c, quorum := &d.cluster, d.cluster.quorum
	proven := d.ports.describe(r, quorum)
	var handicaps map[string]string
	switch {
	case !slices.ContainsFunc(r.Services, func(s lvs.ServiceReport) bool { return !s.Serves() }):
	case quorum:
		handicaps = lvs.Handicaps(*r, c.peers)
	default:
		handicaps = lvs.Shortcomings(*r)
	}
	if unfit = d.m.yield(r, handicaps, proven, now); !d.managed() {
		return unfit
	}
	unproven := ""
	if slices.ContainsFunc(r.Services, func(s lvs.ServiceReport) bool { return s.Pending() || handicaps[s.Key()] != "" && s.Yields == "" }) {
		unproven = "it has not reached the real servers yet"
	}
	for _, p := range d.ports {
		if !p.settled() {
			unproven = "it has not reached the clients' network yet"
		}
	}
	var expired bool
	if r.NotReady, expired = c.probation.judge(r, c.peers, quorum, unproven, now); expired {
		d.Log(fmt.Sprintf("This director takes addresses after %v, although %s; check that %s passes multicast", probationTime, c.sent.NotReady, cmp.Or(r.Sync, "the sync network")))
	}
	r.Sent = d.replayer.sent
	return unfit
}

// dialogue returns the parts of a report that other directors or a move wait for.
func dialogue(r lvs.Report) lvs.Report {
	return lvs.Report{Revision: r.Revision, Ports: r.Ports, NotReady: r.NotReady, Request: r.Request, Sent: r.Sent}
}

// publish tells the cluster what this director sees, after the table was applied.
func (d *Daemon) publish(now time.Time) {
	c, o := &d.cluster, d.last
	if c.state.root == nil || o.cfg != d.cfg || d.awaitsCount() {
		return
	}
	r := lvs.Report{Node: c.state.node, Source: c.link.source, Revision: c.revision, Backend: d.Kernel.Name(), Sync: o.host.sync,
		Problems: slices.Concat(c.refused, o.host.problems), Services: d.m.report(d.counter.last.table)}
	if d.failed != "" {
		r.Problems = append(r.Problems, "the kernel refuses the table: "+oneLine(d.failed))
	}
	for i, s := range d.m.services {
		r.Services[i].Fault, r.Services[i].Holder = o.host.faults[s.key], d.holds(s.Service.Addr.Addr())
		d.counter.last.stalls.mark(&r.Services[i])
	}
	unfit := d.judge(&r, now)
	d.announce(&r, now)
	wait := max(c.pause, countEvery-lookEvery)
	if slices.ContainsFunc(c.state.links, filepath.IsAbs) {
		wait = time.Minute // a serial line may have to carry it
	}
	switch {
	case !maps.Equal(unfit, c.unfit):
		wait = 0
		for _, s := range r.Services {
			if s.Yields != "" && c.unfit[s.UnfitAttribute()] == "" {
				d.Log(fmt.Sprintf("This director is unfit for the address of %s: %s", s.Name, s.Yields))
			}
		}
	case reflect.DeepEqual(r, c.sent):
		return
	case !reflect.DeepEqual(dialogue(r), dialogue(c.sent)):
		wait = 0
	case !reflect.DeepEqual(verdicts(r), verdicts(c.sent)):
		wait = c.pause
	}
	if left := wait - now.Sub(c.sentAt); left > 0 {
		c.due = time.After(left)
		return
	}
	c.sentAt = now
	c.send(r, unfit)
}

func (c *membership) send(r lvs.Report, unfit map[string]string) {
	attrs, value := map[string]string{}, r.Encode()
	maps.Copy(attrs, unfit)
	attrs[lvs.ReportPrefix+r.Source] = value
	if r.NotReady != "" {
		attrs[pengine.NotReadyAttribute] = r.NotReady
	}
	c.link.publish(attrs)
	c.sent, c.unfit, c.pause = r, unfit, time.Duration(len(value))*pausePerByte
}

// verdicts returns a report without the details that change all the time.
func verdicts(r lvs.Report) lvs.Report {
	r.Services = slices.Clone(r.Services)
	for i := range r.Services {
		list := slices.Clone(r.Services[i].Servers)
		for j := range list {
			if list[j].Reason, list[j].Inactive = "", 0; !list[j].Drained {
				list[j].Active = 0
			}
		}
		r.Services[i].Servers = list
	}
	return r
}
