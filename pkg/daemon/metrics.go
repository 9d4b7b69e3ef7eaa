package daemon

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/quorate/quorate/pkg/internal/crowd"
	"github.com/quorate/quorate/pkg/internal/metrics"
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
	server := &http.Server{Handler: metrics.Handler(o.sample), ReadTimeout: 10 * time.Second, WriteTimeout: 20 * time.Second,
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

func (o *observer) sample() (*metrics.Sample, error) {
	in, report, err := o.assess(o.life)
	return &metrics.Sample{Time: in.Now, Status: in.Local, Report: report}, err
}
