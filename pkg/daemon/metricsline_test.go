package daemon

import (
	"net"
	"strings"
	"testing"
)

func TestNewMetricsAddressIsTried(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	taken := ln.Addr().String()
	port := taken[strings.LastIndex(taken, ":"):]
	for _, c := range []struct {
		address, present string
		works            bool
	}{
		{"", taken, true},
		{taken, "", false},
		{port, taken, true},
		{"192.0.2.77" + port, taken, false},
	} {
		if err := canServeMetrics(c.address, c.present); (err == nil) != c.works {
			t.Errorf("from %q to %q: %v", c.present, c.address, err)
		}
	}
}
