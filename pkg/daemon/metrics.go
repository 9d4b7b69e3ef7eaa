package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/health/metrics"
	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/node/nodecore"
	"github.com/quorate/quorate/pkg/sys/crowd"
)

const (
	metricsConnections = 32
	metricsPerPlace    = 8
	metricsRetry       = 2 * time.Second
)

// serveMetrics serves the address of the metrics line. An address that cannot be opened
// is a problem in the status, and never keeps the node out of the cluster.
func (o *observer) serveMetrics(address string) {
	d := o.d
	server := &http.Server{Handler: metrics.Handler(o.sample, (&locator{d: d}).locate), ReadTimeout: 10 * time.Second, WriteTimeout: 20 * time.Second,
		IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 8 << 10, ErrorLog: slog.NewLogLogger(d.log.Handler(), slog.LevelDebug)}
	context.AfterFunc(o.life, func() { server.Close() })
	for {
		ln, err := net.Listen("tcp", address)
		if err == nil {
			d.call(func() { o.metricsErr = nil })
			err = server.Serve(crowd.New(metricsConnections, metricsPerPlace).Listener(ln))
		}
		d.call(func() {
			o.metricsErr = fmt.Errorf("%s cannot serve metrics: %w; free the port or correct the metrics line in ha.cf", d.opts.Self, err)
			if d.sayOnce(o.metricsErr.Error()) {
				d.log.Error(o.metricsErr.Error())
			}
		})
		select {
		case <-o.life.Done():
			return
		case <-time.After(metricsRetry):
		}
	}
}

// canServeMetrics tries a new address of the metrics line. If it has the present port, only its host can be tried.
func canServeMetrics(address, present string) error {
	if address == "" || address == present {
		return nil
	}
	host, port, _ := net.SplitHostPort(address) // the reader of ha.cf has checked both
	if _, used, _ := net.SplitHostPort(present); port == used {
		port = "0"
	}
	ln, err := net.Listen("tcp", net.JoinHostPort(host, port))
	if err != nil {
		return fmt.Errorf("metrics %s: %w; choose a free port, with an address that every node has or with none", address, err)
	}
	return ln.Close()
}

func (o *observer) sample() (*metrics.Sample, error) {
	in, report, err := o.assess(o.life)
	if err != nil {
		return nil, err
	}
	s := &metrics.Sample{Time: in.Now, Status: in.Local, Report: report, Failovers: o.events.failovers.Load()}
	for _, director := range report.Directors {
		if director.Node == o.d.opts.Self {
			services, _ := lvs.ReadCounters(lvs.CountersFile(o.d.opts.RunDir, director.Source)) // it has not counted yet, or is of an earlier release
			s.Services = append(s.Services, services...)
		}
	}
	return s, nil
}

// locator tells load balancers what runs here. They ask often, so it reads a document only once.
type locator struct {
	d *Daemon

	mu    sync.Mutex
	news  <-chan struct{} // identifies the document of found, whose root is composed anew for each reader
	found map[string]health.Presence
}

func (l *locator) locate(id string) (p health.Presence, known bool, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	root, news := l.d.current()
	if root == nil {
		return p, false, errors.New("the daemon is shutting down")
	}
	if l.news != news {
		if err := compute(root, func() (err error) {
			l.found, err = health.Presences(root, l.d.opts.Self, time.Now())
			return err
		}); err != nil {
			l.news = nil
			return p, false, err
		}
		l.news = news
	}
	p, known = l.found[id]
	// Without a lease the node is giving everything up, whatever its document still says.
	if lease, _ := l.d.cluster.Lease(); !lease.Valid && !nodecore.KeepsResources(nodecore.Policy(root)) {
		p = health.Presence{}
	}
	return p, known, nil
}
