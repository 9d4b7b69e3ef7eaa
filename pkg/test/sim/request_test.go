package sim

import (
	"os"
	"strings"
	"testing"
)

// The DC accepts a request and dies before its device has acted.
func TestFenceRequestOutlivesItsDC(t *testing.T) {
	sc, err := Parse([]byte(`nodes 5
steady
services fencing device policy stop release-timeout 0s
at 59s expect dc n1
at 60s fence n5 through n2
at 60.2s crash n1 for 2m
settle at 4m
`), "request", os.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	reboots := 0
	r, err := Run(sc, Options{Seed: 1, Trace: func(line string) { reboots += strings.Count(line, " reboot of n5 by power") }})
	if err != nil || r.Violation != nil || reboots != 1 {
		t.Errorf("n5 was rebooted %d times; %v, %v", reboots, err, r)
	}
}
