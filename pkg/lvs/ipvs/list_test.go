package ipvs

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
)

const article = `-A -t 192.168.71.205:80 -s rr
-a -t 192.168.71.205:80 -r 192.168.71.220:80 -m -w 1
-a -t 192.168.71.205:80 -r 192.168.71.221:80 -m -w 0
-A -u [fd00::1]:53 -s wlc -p 360
-a -u [fd00::1]:53 -r [fd00::2]:53 -g -w 1
-A -f 3 -s sh
`

// The table of the article on LVS, as its commands write it and ipvsadm prints it.
func TestRulesAndText(t *testing.T) {
	table, err := ParseRules(article)
	if err != nil {
		t.Fatal(err)
	}
	if got := table.Rules(); got != article {
		t.Errorf("rules:\n%s", got)
	}
	want := `IP Virtual Server version 1.2.1 (size=4096)
Prot LocalAddress:Port Scheduler Flags
  -> RemoteAddress:Port           Forward Weight ActiveConn InActConn
TCP  192.168.71.205:80 rr
  -> 192.168.71.220:80            Masq    1      0          0         
  -> 192.168.71.221:80            Masq    0      0          0         
UDP  [fd00::1]:53 wlc persistent 360
  -> [fd00::2]:53                 Route   1      0          0         
FWM  3 sh
`
	if got := table.Text(); got != want {
		t.Errorf("text:\n%s", got)
	}
}

func TestBadRulesAreRefused(t *testing.T) {
	for text, said := range map[string]string{
		"-A -t 10.0.0.1 -s rr":                                 `line 1, "-A -t 10.0.0.1 -s rr": Zero port`,
		"-A -t 10.0.0.1:80 -s best":                            `no scheduler "best"`,
		"-A -t 10.0.0.1:80\n-A -t 10.0.0.1:80":                 "already exists",
		"-A -t 10.0.0.1:0":                                     "Zero port",
		"-a -t 10.0.0.1:80 -r 10.0.0.2:80":                     "no such service",
		"-A -t 10.0.0.1:80\n-a -t 10.0.0.1:80 -r fd00::1":      "Different address family",
		"-A -t 10.0.0.1:80\n-a -t 10.0.0.1:80 -r 1.1.1.1 -w x": "illegal weight",
		"-A -t":                             "-t: missing argument",
		"-C":                                "neither -A nor -a",
		"-A -f 0":                           "invalid fwmark",
		"-A -t 10.0.0.1:80 --magic":         "--magic: unknown option",
		"-A -t 10.0.0.1:80 -p -M 255.0.1.0": "illegal virtual server persistent mask",
	} {
		_, err := ParseRules(text)
		if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), said) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestSlotsAreInProportion(t *testing.T) {
	for _, c := range []struct {
		weights [3]int
		want    string
	}{{[3]int{1, 1, 1}, "123"}, {[3]int{2, 4, 6}, "321323"}, {[3]int{0, 3, 3}, "23"}, {[3]int{}, ""}, {[3]int{5, 1, 1}, "1121311"}} {
		s := Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.0.0.9:80"), Scheduler: "wrr"}
		for i, w := range c.weights {
			s.Destinations = append(s.Destinations, dest([]string{"10.0.0.1:80", "10.0.0.2:80", "10.0.0.3:80"}[i], Masq, w))
		}
		got := ""
		for _, a := range s.slots() {
			got += a.Addr().String()[len("10.0.0."):]
		}
		if got != c.want {
			t.Errorf("weights %v: %s, want %s", c.weights, got, c.want)
		}
	}
	s := Service{Protocol: TCP, Addr: netip.MustParseAddrPort("10.0.0.9:80"), Scheduler: "wrr",
		Destinations: []Destination{dest("10.0.0.1:80", Masq, 65535), dest("10.0.0.2:80", Masq, 65534), dest("10.0.0.3:80", Masq, 1)}}
	if n := len(s.slots()); n > maxSlots || n < maxSlots-3 {
		t.Errorf("%d slots", n)
	}
}

func FuzzParseRules(f *testing.F) {
	f.Add(article)
	f.Add("-A -t 1.2.3.4:0 -p\n-a -t 1.2.3.4:0 -r 1.1.1.1 -i")
	f.Fuzz(func(t *testing.T, text string) {
		table, err := ParseRules(text)
		if err != nil {
			return
		}
		again, err := ParseRules(table.Rules())
		if err != nil || again.Rules() != table.Rules() {
			t.Errorf("%q becomes %q: %v", text, table.Rules(), err)
		}
		for _, v6 := range []bool{false, true} {
			if o := table.objects(v6); len(o) > 0 {
				if kept, err := o.table(); err != nil || len(Diff(kept, table, nil)) > 0 && !mixed(table) {
					t.Errorf("%q is kept as %q: %v", text, kept.Rules(), err)
				}
			}
		}
	})
}

// mixed tells tables with services of both families: each is kept by itself.
func mixed(t Table) bool {
	for i := range t {
		if t[i].is6() != t[0].is6() {
			return true
		}
	}
	return false
}

// Text is the table as "ipvsadm -L -n" prints it.
func (t Table) Text() string {
	return "IP Virtual Server version 1.2.1 (size=4096)\n" + t.Print(Connections, Names{})
}
