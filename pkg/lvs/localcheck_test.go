package lvs

import (
	"fmt"
	"strings"
	"testing"
)

var localChecks = map[string]string{
	"process:haproxy": `process invalid AddrPort "haproxy" 2s 3s 2`,
	"tcp port=81 interval=500ms timeout=1 failures=5": `connect 127.0.0.1:81 "" 500ms 1s 5`,
	`HTTPS:/a expect="it's up" address=::1`:           `https [::1]:443 "/ait's up"`,
	`shell:"test -e '/a b'"`:                          `external 127.0.0.1:0 "test -e '/a b'"`,
	"tcp":                                             "add port=NUMBER",
	"process:":                                        "write process:NAME",
	"process:/usr/sbin/haproxy":                       "write process:NAME",
	"process:a port=1":                                "write process:NAME",
	"none":                                            "--check ''",
	"http every=2":                                    "is not an option",
	"http interval=1ms":                               "at least 100ms",
	"htp":                                             "no kind",
}

func TestParseLocalCheck(t *testing.T) {
	for text, want := range localChecks {
		c, err := ParseLocalCheck(text)
		got := fmt.Sprintf("%s %s %q %s %s %d", c.Kind, c.Addr, c.Request+c.Command+c.Receive, c.Interval, c.Timeout, c.Failures)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func FuzzParseLocalCheck(f *testing.F) {
	for text := range localChecks {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseLocalCheck(text)
		if again, _ := ParseLocalCheck(text); err == nil && (again != c || c.Kind == "" || c.Interval < minCheckTime || c.Timeout < minCheckTime || c.Failures < 1) {
			t.Errorf("%q is %+v, and then %+v", text, c, again)
		}
	})
}
