// Package metrics serves the health model to Prometheus and to HTTP health checks.
package metrics

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health"
	"github.com/quorate/quorate/pkg/lvs"
)

// patience is how long a request waits for the daemon; Prometheus gives up after 10 s.
const patience = 8 * time.Second

// Sample is the state of one node at one time.
type Sample struct {
	Time   time.Time
	Status *client.Status
	Report *health.Report
	// Failovers is how often this node has taken over since its daemon started.
	Failovers uint64
	// Services are the counters of this node's directors.
	Services []lvs.ServiceCounters
}

// Locate tells what a resource does on this node, and whether there is such a resource.
type Locate func(id string) (p health.Presence, known bool, err error)

// Handler serves /metrics, /healthz and the URLs of resources. However many ask, one sample is taken at a time,
// with a pause after each, because the daemon runs at real-time priority.
func Handler(take func() (*Sample, error), locate Locate) http.Handler {
	s := &sampler{take: take, turn: make(chan struct{}, 1)}
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", s.handle(serveMetrics))
	mux.Handle("GET /healthz", s.handle(func(w http.ResponseWriter, _ *http.Request, sample *Sample) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		if sample.Report.State == finding.Down {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		fmt.Fprintln(w, sample.Report.State) // no findings: agents' messages are not for everybody
	}))
	for _, method := range []string{"GET", "OPTIONS"} { // HAProxy checks with OPTIONS unless told otherwise
		mux.Handle(method+" /active/{id}", locate.answer("active", func(p health.Presence) bool { return p.Active }))
		mux.Handle(method+" /promoted/{id}", locate.answer("promoted", func(p health.Presence) bool { return p.Promoted }))
	}
	return http.TimeoutHandler(mux, patience, "the cluster daemon does not answer\n")
}

func serveMetrics(w http.ResponseWriter, r *http.Request, sample *Sample) {
	// The library answers in text unless it is asked for protocol buffers.
	c := collector{sample, !strings.Contains(r.Header.Get("Accept"), "protobuf")}
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	promhttp.HandlerFor(registry, promhttp.HandlerOpts{DisableCompression: true, ErrorHandling: promhttp.ContinueOnError}).ServeHTTP(w, r)
	if c.asText {
		out := make(text, 0, bytesPerResource*len(sample.Report.Resources))
		c.resources(&out)
		_, _ = w.Write(out) // the client may have gone
	}
}

// answer does not wait for the sampler: a slow scrape must not take a node out of a load balancer.
func (locate Locate) answer(word string, holds func(health.Presence) bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		switch p, known, err := locate(r.PathValue("id")); {
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case !known:
			http.Error(w, "no such resource; quorate resource list shows them", http.StatusNotFound)
		case !holds(p):
			http.Error(w, "not "+word+" here", http.StatusServiceUnavailable)
		default:
			fmt.Fprintln(w, word)
		}
	}
}

type sampler struct {
	take func() (*Sample, error)
	// turn is held while a request is served, and guards next.
	turn chan struct{}
	next time.Time
}

func (s *sampler) handle(serve func(http.ResponseWriter, *http.Request, *Sample)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !s.wait(r.Context()) {
			return
		}
		defer func(begun time.Time) {
			s.next = time.Now().Add(min(9*time.Since(begun), patience/2))
			<-s.turn
		}(time.Now())
		sample, err := s.take()
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		serve(w, r, sample) // into the TimeoutHandler's buffer, so a slow reader holds nobody up
	}
}

func (s *sampler) wait(ctx context.Context) bool {
	select {
	case s.turn <- struct{}{}:
		time.Sleep(time.Until(s.next))
		return true
	case <-ctx.Done():
		return false
	}
}
