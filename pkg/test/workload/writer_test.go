package workload

import (
	"os"
	"testing"
	"time"
)

func TestOverlapFromRecords(t *testing.T) {
	const first = "db a 0 0 running\ndb a 0 50000 stopping\n"
	for name, tc := range map[string]struct {
		records string
		want    time.Duration
	}{
		"handover":          {"db b 60000 90000 running\n", 0},
		"early takeover":    {"db b 30000 90000 running\n", 20 * time.Millisecond},
		"late write":        {"db b 60000 90000 running\ndb a 0 70000 stopped\n", 10 * time.Millisecond},
		"single write":      {"db b 30000 30000 running\n", time.Millisecond},
		"same node":         {"db a 30000 90000 running\n", 0},
		"another service":   {"web b 30000 90000 running\n", 0},
		"incomplete record": {"db b 3", 0},
	} {
		t.Run(name, func(t *testing.T) {
			d, err := NewDisk(t.TempDir())
			if err != nil {
				t.Fatal(err)
			}
			defer d.Close()
			if err := os.WriteFile(d.Path(), []byte(first+tc.records), 0o600); err != nil {
				t.Fatal(err)
			}
			runs, err := d.Runs("db")
			if got := Overlap(runs); err != nil || got != tc.want {
				t.Errorf("overlap of %v is %v (%v), want %v", runs, got, err, tc.want)
			}
		})
	}
}
