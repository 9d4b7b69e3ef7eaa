package director

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/quorate/quorate/pkg/health/clientpath"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/lvs/ipvs"
	"github.com/quorate/quorate/pkg/lvs/ldirectord"
	"github.com/quorate/quorate/pkg/sys/cputime"
)

// counter counts connections beside the work on the table. With nftables a count reads
// every flow that the kernel tracks, and no repair may wait for that.
type counter struct {
	done chan count
	busy bool
	last count
}

// count is the kernel's table with its connections, read while cfg was in force.
type count struct {
	table  ipvs.Table
	stalls stalls
	cfg    *ldirectord.Config
	at     time.Time
	took   time.Duration
}

func (m *Machine) draining() bool {
	return slices.ContainsFunc(m.services, func(s *service) bool {
		return slices.ContainsFunc(s.servers, func(r *server) bool { return r.drained })
	})
}

// awaitsCount reports whether the last count is older than a drain. It would let a server
// that has connections pass for idle.
func (d *Daemon) awaitsCount() bool { return d.counter.last.cfg != d.cfg && d.m.draining() }

// countIfDue starts a count. Counting takes a twentieth of a processor at most.
func (d *Daemon) countIfDue(ctx context.Context, now time.Time) {
	c, pause := &d.counter, countEvery
	if d.m.draining() || d.cluster.sent.Request != "" {
		pause = lookEvery / 2
	} else if c.last.stalls.suspects() {
		pause = hangsAfter
	}
	if c.busy || d.last.cfg == nil || d.cluster.state.root == nil || now.Sub(c.last.at) < max(pause, share*c.last.took) && !d.awaitsCount() {
		return
	}
	c.busy = true
	cfg, before, root := d.last.cfg, c.last.stalls, d.cluster.state.root
	holds := slices.ContainsFunc(d.cluster.sent.Services, func(s lvs.ServiceReport) bool { return s.Holder })
	go func() {
		out := count{cfg: cfg}
		out.took = cputime.Of(func() {
			out.table, _ = d.Kernel.Read(ctx) // without it the counts are 0
			var list []ipvs.Connection
			var nodes []netip.Addr
			if holds && worthListing(out.table) {
				list, _ = d.Kernel.Connections(ctx) // without them no server is blamed
				nodes = clientpath.Read(root).Askers()
			}
			first := firstPortsOf(cfg)
			first.fold(out.table)
			first.foldConnections(list)
			out.stalls = before.next(out.table, list, nodes)
		})
		out.at = time.Now()
		c.done <- out
	}()
}

// present returns the kernel's table without the cost of counting its connections.
func present(ctx context.Context, kernel ipvs.Backend) ipvs.Table {
	read := kernel.Read
	if n, ok := kernel.(*ipvs.NFT); ok {
		read = n.Services
	}
	t, _ := read(ctx) // callers take what cannot be read for absent
	return t
}
