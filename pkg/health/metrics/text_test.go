package metrics

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/quorate/quorate/pkg/client"
	"github.com/quorate/quorate/pkg/health"
)

func manyResources(n int) *Sample {
	s := &Sample{Status: &client.Status{Node: "a\"\\\n", Observed: &client.Observed{}}, Report: &health.Report{}}
	for i := range n {
		s.Report.Resources = append(s.Report.Resources, health.Resource{ID: fmt.Sprint("r", i), State: health.Running,
			FailCounts: map[string]int{s.Status.Node: i * 1000000}, Failover: &health.Failover{Checked: true}})
	}
	return s
}

func TestTextEqualsTheLibrary(t *testing.T) {
	for _, n := range []int{0, 3} {
		own, library, r := httptest.NewRecorder(), httptest.NewRecorder(), httptest.NewRequest("GET", "/metrics", nil)
		serveMetrics(own, r, manyResources(n))
		registry := prometheus.NewRegistry()
		registry.MustRegister(collector{Sample: manyResources(n)})
		promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(library, r)
		if !slices.Equal(slices.Sorted(strings.Lines(own.Body.String())), slices.Sorted(strings.Lines(library.Body.String()))) {
			t.Errorf("got\n%s\nwant\n%s", own.Body, library.Body)
		}
	}
}

func BenchmarkScrape(b *testing.B) {
	sample := manyResources(1000)
	for _, accept := range []string{"text/plain", "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"} {
		b.Run(accept[:4], func(b *testing.B) {
			r := httptest.NewRequest("GET", "/metrics", nil)
			r.Header.Set("Accept", accept)
			for b.Loop() {
				serveMetrics(httptest.NewRecorder(), r, sample)
			}
		})
	}
}
