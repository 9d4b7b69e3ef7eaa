package ipvs

import (
	"strings"
	"testing"
	"time"
)

// A connection, what ties its client to the real server, and a client of a service by mark.
const inProc = `Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData
TCP 0A000009 CBB2 0A000001 0050 0A010003 0050 ESTABLISHED     892
TCP 0A000009 0000 0A000001 0050 0A010003 0050 ASSURED          43
UDP 0A000009 13C4 0A000001 13C4 0A010003 13C4 UDP             299 sip 123@10.0.0.9
TCP fd00:0000:0000:0000:0000:0000:0000:0009 CBB2 fd00:0000:0000:0000:0000:0000:0000:0001 0050 fd00:0000:0000:0000:0000:0000:0000:0003 1F90 TIME_WAIT 118
IP  0A000009 0000 00000003 0000 0A010003 0000 NONE             43
`

func TestConnections(t *testing.T) {
	list, err := parseConnections(strings.NewReader(inProc))
	if err != nil {
		t.Fatal(err)
	}
	if len(list) != 5 || list[0].Expires != 892*time.Second {
		t.Errorf("%+v", list)
	}
	want := `IPVS connection entries
pro expire state       source             virtual            destination        pe name          pe_data
TCP 14:52  ESTABLISHED 10.0.0.9:52146     10.0.0.1:80        10.1.0.3:80
TCP 00:43  ASSURED     10.0.0.9:0         10.0.0.1:80        10.1.0.3:80
UDP 04:59  UDP         10.0.0.9:5060      10.0.0.1:5060      10.1.0.3:5060      sip              123@10.0.0.9
TCP 01:58  TIME_WAIT   [fd00::9]:52146    [fd00::1]:80       [fd00::3]:8080
IP  00:43  NONE        10.0.0.9:0         3                  10.1.0.3:0
`
	if got := PrintConnections(list, Names{}, true); got != want {
		t.Errorf("got\n%s", got)
	}
	for _, bad := range []string{"TCP 0A", "TCP 0A000009 CBB2 0A000001 0050 0A010003 0050 X y", "TCP 0A0009 CBB2 0A000001 0050 0A010003 0050 X 1"} {
		if _, err := parseConnections(strings.NewReader(bad)); err == nil || !strings.Contains(err.Error(), bad) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}
