package daemon

import (
	"context"
	"log/slog"

	"github.com/quorate/quorate/agents"
	"github.com/quorate/quorate/ccm"
	"github.com/quorate/quorate/lrm"
	"github.com/quorate/quorate/lrm/lrmcore"
	"github.com/quorate/quorate/pengine"
	"github.com/quorate/quorate/pkg/config/hacf"
	"github.com/quorate/quorate/pkg/daemon/guard"
	"github.com/quorate/quorate/pkg/daemon/netwatch"
	"github.com/quorate/quorate/pkg/node/attrd"
)

// newNetwatch makes the watch of addresses and carriers, and hooks it into the executor.
func newNetwatch(executor *lrm.Config, lease *guard.Guard, managed func(resource string) bool, apart func() bool, media []hacf.Medium, restarted bool, log *slog.Logger) *netwatch.Watch {
	before, after, set := executor.Before, executor.After, executor.SetAttribute
	var heartbeats []string
	for _, m := range media {
		heartbeats = append(heartbeats, m.Iface)
	}
	w := netwatch.New(netwatch.Config{
		Self: executor.Self, Log: log.With("component", "netwatch"), Heartbeats: heartbeats, Restarted: restarted,
		Now: ccm.Boottime, LeaseBegan: lease.LeaseBegan, LeaseEnd: lease.FirstLeaseEnd, Lifetime: executor.Lifetime, Managed: managed, Apart: apart,
		Publish:   func(value string) { set(pengine.NoCarrierAttribute, value) },
		NoCarrier: func(resources []string) error { return agents.NoteNoCarrier(executor.RunDir, resources) },
	})
	executor.Before = func(op lrmcore.Op) { w.Before(op); before(op) }
	forcing := executor.Forcing
	executor.Forcing = func(op lrmcore.Op) { w.Before(op); forcing(op) }
	executor.After = func(r lrmcore.Result) { after(r); w.After(r) }
	return w
}

// startNetwatch runs in the owner goroutine, before that takes its first view.
func (d *Daemon) startNetwatch(life context.Context) {
	d.netwatch.First(func(value string) {
		d.node.SetAttribute(attrd.Update{Name: pengine.NoCarrierAttribute, Value: value, Delete: value == ""})
	})
	go d.netwatch.Run(life)
}

// configureNetwatch hands the watch the configuration, unless ha.cf turns it off.
func (d *Daemon) configureNetwatch() {
	if d.info.conf.Netwatch {
		d.netwatch.Configure(d.replica.Root())
	}
}
