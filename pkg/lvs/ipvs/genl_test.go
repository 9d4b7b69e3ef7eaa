package ipvs

import (
	"encoding/hex"
	"os"
	"reflect"
	"strings"
	"testing"
)

// full uses everything a table can say.
const full = `-A -t 192.168.71.205:80 -s rr
-a -t 192.168.71.205:80 -r 192.168.71.220:80 -m -w 1
-a -t 192.168.71.205:80 -r 192.168.71.221:8080 -m -w 0 -x 100 -y 50
-a -t 192.168.71.205:80 -r 192.168.71.222:80 -g -w 65536
-a -t 192.168.71.205:80 -r 192.168.71.223:80 -i -w 1 --tun-type ipip
-a -t 192.168.71.205:80 -r 192.168.71.224:80 -i -w 1 --tun-type gue --tun-port 6080 --tun-remcsum
-a -t 192.168.71.205:80 -r 192.168.71.225:80 -i -w 1 --tun-type gre --tun-csum
-A -t 192.168.71.205:0 -s wlc -p 300 -M 255.255.255.0
-A -u 192.168.71.205:5060 -s sh -p 60 --pe sip -o -b sh-fallback,sh-port
-A --sctp-service 192.168.71.205:80 -s mh -b mh-port
-A -t [fd00::1]:80 -s lblcr -p 50 -M 64
-a -t [fd00::1]:80 -r [fd00::2]:80 -m -w 1
-a -t [fd00::1]:80 -r 10.0.0.2:80 -i -w 1 --tun-type ipip
-A -f 3 -s sh
-a -f 3 -r 10.0.0.2:0 -g -w 1
-A -f 3 -6 -s wrr -b flag-3
-a -f 3 -6 -r [fd00::2]:0 -g -w 1
`

// What is written for the kernel, byte by byte, is testdata/genl.hex: messages that a
// kernel has taken. With QUORATE_REWRITE=1 the file is written anew.
func TestMessagesAreAsRecorded(t *testing.T) {
	table, err := ParseRules(full)
	if err != nil {
		t.Fatal(err)
	}
	if got := table.Rules(); got != full {
		t.Fatalf("rules:\n%s", got)
	}
	var got strings.Builder
	for _, c := range Diff(nil, table, nil) {
		cmd, data := c.encode()
		got.WriteString(c.String() + "\n" + hex.EncodeToString(append([]byte{cmd}, data...)) + "\n")
	}
	const file = "testdata/genl.hex"
	if os.Getenv("QUORATE_REWRITE") == "1" {
		if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got.String() != string(want) {
		t.Errorf("messages:\n%s", got.String())
	}
}

// What is written can be read again, and changes nothing then.
func TestMessagesAreReadAgain(t *testing.T) {
	table, err := ParseRules(full)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range Diff(nil, table, nil) {
		_, data := c.encode()
		if c.Do == AddService {
			s, err := decodeService(data)
			if err != nil || s.differs(&c.Service) || s.Key() != c.Service.Key() {
				t.Errorf("%s: %+v: %v", c, s, err)
			}
			continue
		}
		d, err := decodeDestination(data, family(c.Service.is6()))
		if err != nil || !reflect.DeepEqual(d, c.Destination) {
			t.Errorf("%s: %+v: %v", c, d, err)
		}
	}
}

// Nothing a kernel could answer makes the reader fail otherwise than with an error.
func FuzzDecode(f *testing.F) {
	table, err := ParseRules(full)
	if err != nil {
		f.Fatal(err)
	}
	for _, c := range Diff(nil, table, nil) {
		_, data := c.encode()
		f.Add(data)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		s, err := decodeService(data)
		if err == nil {
			var again attrs
			again.nest(attrService, func() { s.encode(&again) })
			if o, err := decodeService(again); err != nil || o.Key() != s.Key() || o.differs(&s) {
				t.Errorf("%+v became %+v: %v", s, o, err)
			}
		}
		_, _ = decodeDestination(data, 2)
		_, _ = decodeSyncDaemon(data)
		o := objects{}
		_, _ = decodeElements(data, setDefined, o, map[place]count{}), decodeRule(data, o, map[place]count{})
	})
}
