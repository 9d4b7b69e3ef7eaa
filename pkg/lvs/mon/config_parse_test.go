package mon

import (
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/config/diag"
	"github.com/quorate/quorate/pkg/test/seedrow"
)

const article = "../../../../shared/seeds/003_6e572dc9cfb0c729.txt"

// Listings 6 and 7 of the article as published: no blank line between watches, a
// remark behind a host, and an alert and an upalert in one line.
func TestArticle(t *testing.T) {
	seedrow.Shows(t, "003-057", "003-058", "003-059", "003-061", "003-062")
	b, err := os.ReadFile(article)
	if err != nil {
		t.Skipf("SKIPPED: the article is not here: %v", err)
	}
	text := string(b)
	from := strings.Index(text, " #\n # global options")
	end := strings.Index(text[from:], "\n\n") + from
	if i := strings.Index(text[from:], "\n清单 7 告知"); i > 0 {
		end = from + i
	}
	c, remarks := Parse("mon.cf", text[from:end])
	if c == nil {
		t.Fatal(remarks)
	}
	if len(c.Watches) != 6 || len(c.Groups) != 6 || c.Groups["litstat1"][0] != "192.168.71.220" {
		t.Errorf("%d watches, groups %v", len(c.Watches), c.Groups)
	}
	for _, w := range c.Watches {
		s := w.Services[0]
		r := s.Rules[0]
		got := fmt.Sprint(s.Name, s.Interval, s.Monitor, s.AllowEmpty, r.Label, r.Alerts, r.UpAlerts, r.Every, r.After)
		if want := "http6s [http.monitor -p 80 -u /index.html] truewd {Mon-Sun}[{dowem.down.alert [-h] [0 0]}] [{dowem.up.alert [-h] [0 0]}] 10m0s 1"; got != want {
			t.Errorf("%s: %s, want %s", w.Group, got, want)
		}
	}
	line := strings.Count(text[from:from+strings.Index(text[from:], "-hupalert")], "\n") + 1
	want := fmt.Sprintf(`mon.cf:%d: warning: alert and upalert stand in one line; it is read as "alert dowem.down.alert -h" and "upalert dowem.up.alert -h" (write upalert on a line of its own)`, line)
	if len(remarks) != 1 || remarks[0].String() != want {
		t.Errorf("%v, want %s", remarks, want)
	}
	if c.HistoricFile != "/var/log/mon_history.log" || c.AlertDirs[0] != "/usr/lib64/mon/alert.d" || c.RandStart != time.Minute || c.DowntimeLog != "" {
		t.Errorf("%+v", c)
	}
	c, _ = Parse("mon.cf", " hostgroup litstat1 192.168.71.220 # realserver 1\n\n hostgroup litstat2 192.168.71.150\n  more\n")
	if want := map[string][]string{"litstat1": {"192.168.71.220"}, "litstat2": {"192.168.71.150", "more"}}; !reflect.DeepEqual(c.Groups, want) {
		t.Errorf("%v, want %v", c.Groups, want)
	}
}

// Debian's own file, with its examples switched on.
func TestDebianFile(t *testing.T) {
	b, err := os.ReadFile("/etc/mon/mon.cf")
	if err != nil {
		t.Skipf("SKIPPED: the package mon is not installed: %v", err)
	}
	text := regexp.MustCompile(`(?m)^#(\t+[a-z])`).ReplaceAllString(string(b), "$1")
	c, remarks := Parse("mon.cf", text)
	if c == nil || len(c.Watches) != 1 || len(c.Watches[0].Services) != 7 {
		t.Fatalf("%v", remarks)
	}
	if s := c.Watches[0].Services[6]; s.Name != "telnet" || s.Rules[0].After != 2 || s.Rules[0].AfterWithin != 30*time.Minute {
		t.Errorf("%+v", s)
	}
}

// The example of the package, with a service that has no interval: mon takes it, too.
func TestDebianExample(t *testing.T) {
	f, err := os.Open("/usr/share/doc/mon/examples/example.cf.gz")
	if err != nil {
		t.Skipf("SKIPPED: the package mon is not installed: %v", err)
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(z)
	if err != nil {
		t.Fatal(err)
	}
	c, remarks := Parse("x.cf", string(text))
	want := "[x.cf:169: warning: service telnet of wwwservers has no interval: its monitor never runs by itself (add a line such as interval 1m)]"
	if c == nil || len(c.Watches) != 12 || fmt.Sprint(remarks) != want {
		t.Error(remarks)
	}
}

const whole = `maxprocs = 3
dep_behavior = m
watch g
  service a
    interval 1.5h
    failure_interval 10s
    randskew 1s
    HOME=/x y
    monitor "x y.monitor" -a 'b c' d\ e ;;
    depend SELF:b && !(g:c || g:b)
    exclude_period hr {2am-3am}
    exclude_hosts h1 h2
    period night: hr {10pm-5am}
      alert exit=10-20 mail.alert "A B" \
         root
      alertevery 1h strict
      alertafter 3 30m
      numalerts 4
      no_comp_alerts
    period
      startupalert s.alert
      upalertafter 5m
      alertafter 2m
  service b
    traptimeout 5m
  service c
`

func TestEverything(t *testing.T) {
	c, remarks := Parse("mon.cf", whole)
	if c == nil || len(remarks) > 0 {
		t.Fatal(remarks)
	}
	s := c.Watches[0].Services[0]
	got := fmt.Sprintf("%v %v %v %q %q %v %v", s.Interval, s.FailureInterval, s.Skew, s.Env, s.Monitor, s.NoHosts, s.ExcludeHosts)
	if want := `1h30m0s 10s 1s ["HOME=/x y"] ["x y.monitor" "-a" "b c" "d e"] true [h1 h2]`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	r := s.Rules[0]
	got = fmt.Sprintf("%s %v %v %v %v %v %v %v", r.Label, r.Alerts, r.Every, r.Strict, r.After, r.AfterWithin, r.Most, r.Always)
	if want := `night [{mail.alert [A B root] [10 20]}] 1h0m0s true 3 30m0s 4 true`; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	for ok, want := range map[string]bool{"": false, "b": false, "b c": false} {
		if got := s.Depend[SuppressMonitors].Holds(func(r Ref) bool { return strings.Contains(ok, r.Service) }); got != want {
			t.Errorf("with %q: %v", ok, got)
		}
	}
}

func TestRefusals(t *testing.T) {
	for text, want := range map[string]string{
		"watch g\n interval 3s":                      "x.cf:2: error: interval stands in watch g, but in no service",
		"watch g\n service a\n  alert x":             "x.cf:3: error: alert stands in no period (begin a period first)",
		"watch g\n service a\n  intervall":           `x.cf:3: error: service a: there is no keyword "intervall"`,
		"watch g\n service a\n  interval 3x":         `x.cf:3: error: interval 3x: "3x" is no time`,
		"watch g\n service a\n  period wd {Mon-Fry}": ``,
		"watch g\n service a\n  period hr {25}":      `"25" is no value of scale hr`,
		"watch g\n service a\n  period day {1}":      `there is no scale "day"`,
		"watch g\n service a\n  period\n  period":    "this period stands in line 3 already; give it a label",
		"watch g\n service a\n  interval 0s":         "x.cf:3: error: interval 0s: it must be more than 0",
		"watch g\n service a\n  unack_summary some":  "it is neither yes nor no",
		"watch g\n service a\n  depend (g:a":         "a parenthesis is open",
		"watch g\n service a\n  depend system('x')":  `condition "system('x')": "system('x')"`,
		"frobs = 1":                          "x.cf:1: error: frobs = 1: there is no such variable",
		"service a":                          "x.cf:1: error: service belongs to no watch",
		"hello world":                        `x.cf:1: error: "hello world" is no definition`,
		"watch g\n service a\n  monitor \"x": "a quote is open",
		"watch g\n service a\n service a":    "service a is there twice in watch g",
		"watch g\n service a\n  period\n   alertafter x y z":                     "write a number of failures",
		"watch g\n service a\n  interval 1s\n\n  monitor x\nwatch g\n service b": "watch g stands in line 1 already",
	} {
		c, remarks := Parse("x.cf", text)
		err := diag.Refusal(remarks)
		if want == "" {
			if err != nil {
				t.Errorf("%q: %v", text, err)
			}
		} else if c != nil || err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, remarks, want)
		}
	}
}

// What mon takes is taken, with a word where it is odd.
func TestOddButTaken(t *testing.T) {
	c, remarks := Parse("x.cf", "hostgroup g a\n\nhostgroup g b\n\nwatch g\n service a\n  interval 5M\n  depend g:x\n  unack_summary no\n  period\n   alertafter 0\n   alert x\n")
	want := "[x.cf:3: warning: hostgroup g is there twice; this one counts (give it another name) " +
		`x.cf:6: warning: condition "g:x": there is no service g:x; it counts as one that works]`
	if c == nil || fmt.Sprint(remarks) != want {
		t.Fatalf("%v", remarks)
	}
	if s := c.Watches[0].Services[0]; s.Interval != 5*time.Minute || s.UnackSummary || s.Rules[0].After != 0 || fmt.Sprint(c.Groups["g"]) != "[b]" {
		t.Errorf("%+v %v", s, c.Groups)
	}
}

func TestPeriods(t *testing.T) {
	at := func(s string) time.Time {
		m, err := time.Parse("Mon 2006-01-02 15:04:05", s)
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	fri := at("Fri 2026-12-18 16:59:59")
	for text, want := range map[string]bool{
		"": true, "none": false, "wd {Mon-Fri} hr {9am-4pm}": true, "wd{Mon-Fri} hr {9am-3pm}": false, "wd {Sat-Mon}": false, "wd {Thu-Mon}": true,
		"hr {5pm-8am}": false, "hr {12noon-5pm}": true, "wd {Mon-Sun}": true, "mo {Nov-Feb}": true, "mo {jan feb} mo {Dec}": true, "md {18}": true, "yd {352}": true,
		"wk {3}": true, "wk {1 2 4-6}": false, "yr {26}": true, "yr {2027-2030}": false, "min {59} sec {59}": true, "wd {Sat}, hour { 16 - 17 }": true, "WDAY {Friday}": true,
	} {
		p, err := ParsePeriod(text)
		if err != nil || p.Has(fri) != want {
			t.Errorf("%q: %v, %v", text, p.Has(fri), err)
		}
	}
	// Monday to Sunday wraps around the end of the scale: every day is in it.
	p, _ := ParsePeriod("wd {Mon-Sun}")
	for d := range 7 {
		if !p.Has(fri.AddDate(0, 0, d)) {
			t.Errorf("%s is not in it", fri.AddDate(0, 0, d).Weekday())
		}
	}
}
