package mon

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// play is a machine with a clock of its own. outcome is what the monitor of each
// service says: an exit code and an output.
type play struct {
	t       *testing.T
	m       *Machine
	now     time.Time
	outcome map[string]string
	// ran are the runs of monitors, called the alerts, as "SECOND WHAT".
	ran, called []string
}

var begin = time.Date(2026, 12, 18, 6, 0, 0, 0, time.UTC)

func config(t *testing.T, text string) *Config {
	t.Helper()
	c, remarks := Parse("mon.cf", text)
	if c == nil {
		t.Fatal(remarks)
	}
	return c
}

func newPlay(t *testing.T, text string) *play {
	t.Helper()
	return &play{t: t, m: New(config(t, text), nil, 1, begin), now: begin, outcome: map[string]string{}}
}

// run lets seconds pass; monitors end at once.
func (p *play) run(seconds int) {
	for range seconds {
		p.m.Tick(p.now)
		p.carry()
		p.now = p.now.Add(time.Second)
	}
}

func (p *play) carry() {
	for {
		r := p.m.Ready()
		at := int(p.now.Sub(begin) / time.Second)
		for _, a := range r.Alerts {
			word := strings.Split(a.Program, ".")[0]
			for _, e := range a.Env {
				if k, ok := strings.CutPrefix(e, "MON_ALERTTYPE="); ok {
					word += "/" + k
				}
			}
			p.called = append(p.called, fmt.Sprintf("%d %s", at, word))
		}
		if len(r.Monitors) == 0 {
			return
		}
		for _, x := range r.Monitors {
			p.ran = append(p.ran, fmt.Sprintf("%d %s %s", at, x.Program, strings.Join(x.Args, " ")))
			code, out := 0, p.outcome[x.Of.Service]
			if out != "" {
				code = 1
				_, _ = fmt.Sscanf(out, "exit=%d ", &code)
			}
			p.m.Result(x.Of, code, out, p.now)
		}
	}
}

// expect compares and forgets what has been called.
func (p *play) expect(want ...string) {
	p.t.Helper()
	if got := strings.Join(p.called, ", "); got != strings.Join(want, ", ") {
		p.t.Errorf("called were %q, want %q", got, strings.Join(want, ", "))
	}
	p.called = nil
}

const single = "watch h1\n service http\n  interval 6s\n  monitor http.monitor -p 80\n  period wd {Mon-Sun}\n"

// Without an interval a monitor runs when it is asked for, and not by itself.
func TestNoInterval(t *testing.T) {
	p := newPlay(t, "watch h1\n service http\n  monitor http.monitor\n")
	p.run(10000)
	if len(p.ran) != 0 {
		t.Errorf("ran %s", p.ran)
	}
	for _, ask := range []string{"test monitor h1 http", "set h1 http interval 5s"} {
		if said := p.m.Command(ask, p.now); !strings.Contains(said, "220 ") {
			t.Errorf("%s: %s", ask, said)
		}
		p.run(9)
	}
	if got := strings.Join(p.ran, ", "); got != "10000 http.monitor h1, 10014 http.monitor h1" {
		t.Errorf("ran %s", got)
	}
}

// The article's rules: an alert at the first failure, again after ten minutes or when the
// summary changes, an upalert at the return.
func TestArticleRules(t *testing.T) {
	p := newPlay(t, single+"   alert down.alert -h\n   upalert up.alert -h\n   alertevery 600s\n   alertafter 1\n")
	p.run(13)
	p.expect()
	if got := strings.Join(p.ran, ", "); got != "0 http.monitor -p 80 h1, 6 http.monitor -p 80 h1, 12 http.monitor -p 80 h1" {
		t.Errorf("ran %s", got)
	}
	p.outcome["http"] = "h1"
	p.run(620)
	p.expect("18 down/failure", "618 down/failure")
	p.outcome["http"] = "h1 h2"
	p.run(20)
	p.expect("636 down/failure")
	p.outcome["http"] = ""
	p.run(20)
	p.expect("654 up/up")
	p.outcome["http"] = "h1"
	p.run(6)
	p.expect("678 down/failure")
}

// Every keyword that decides on alerts.
func TestRules(t *testing.T) {
	for keys, want := range map[string]string{
		"alertafter 3":                                  "12 a/failure 18 a/failure 24 a/failure 30 u/up",
		"alertafter 3 7s":                               "",
		"alertafter 2 7s\nalertevery 1h":                "6 a/failure 30 u/up",
		"alertafter 15s":                                "18 a/failure 24 a/failure 30 u/up",
		"numalerts 2":                                   "0 a/failure 6 a/failure 30 u/up",
		"alertevery 12s":                                "0 a/failure 12 a/failure 24 a/failure 30 u/up",
		"upalertafter 31s":                              "0 a/failure 6 a/failure 12 a/failure 18 a/failure 24 a/failure",
		"alertafter 9\nno_comp_alerts":                  "30 u/up",
		"alertafter 9":                                  "",
		"alert exit=2-3 b.alert\nalertevery 1h":         "0 a/failure 30 u/up",
		"alert exit=1 b.alert\nalertevery 1h strict":    "0 a/failure 0 b/failure 30 u/up",
		"startupalert s.alert\nalertevery 1h":           "0 s/startup 0 a/failure 30 u/up",
		"alertevery 1h\nperiod none\nalert never.alert": "0 a/failure 30 u/up",
	} {
		p := newPlay(t, single+"   alert a.alert\n   upalert u.alert\n   "+keys+"\n")
		p.outcome["http"] = "h1"
		p.run(30)
		p.outcome["http"] = ""
		p.run(10)
		if got := strings.Join(p.called, " "); got != want {
			t.Errorf("%q: %q, want %q", keys, got, want)
		}
	}
}

// Clients stop alerts, hosts, watches and the scheduler; the answers are those that
// clients know.
func TestCommands(t *testing.T) {
	p := newPlay(t, "hostgroup g h1 h2\n\nwatch g\n service a\n  interval 5s\n  monitor m\n  period\n   alert a.alert\n   alertevery 1h\n")
	say := func(line, want string) {
		t.Helper()
		if got := p.m.Command(line, p.now); !strings.Contains(got, want) {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
	say("disable host h2", "220 disable host completed\n")
	say("disable host h9", "520 disable host failed, host(s) h9 do not exist\n")
	say("disable service g a", "220 disable service completed\n")
	say("list disabled", "group g: h2\nwatch g service a\n220 list disabled completed\n")
	p.outcome["a"] = "h1"
	p.run(6)
	p.expect()
	if p.ran[0] != "0 m h1" {
		t.Errorf("%q", p.ran)
	}
	say("enable service g a", "220 enable completed\n")
	say("ack g a on\\20my\\20way", "220 ack completed\n")
	say("list failures", `ackcomment=on\20my\20way`)
	p.run(10)
	p.expect()
	p.outcome["a"] = ""
	p.run(5)
	p.outcome["a"] = "h1"
	p.run(5)
	p.expect("25 a/failure")
	p.ran = nil
	say("stop", "220 stop completed\n")
	say("list state", "scheduler stopped since 1797573626\n")
	p.run(20)
	say("start", "220 start completed\n")
	say("disable watch g", "220 disable watch completed\n")
	p.run(20)
	if len(p.ran) > 0 {
		t.Errorf("ran although stopped and disabled: %q", p.ran)
	}
	say("bogus", "520 invalid command\n")
	say("list bogus", "520 unknown list command\n")
	say("get g a interval", "g a interval='5'\n220 get completed\n")
	say("set g a interval 9", "g a interval='9'\n220 set completed\n")
	say("test alert g a 4 nothing", "520 period not defined\n")
}

// Dependencies suppress alerts, monitors or hosts.
func TestDependencies(t *testing.T) {
	text := "hostgroup g h1 h2\n\nwatch g\n service ping\n  interval 5s\n  monitor p\n service web\n  interval 5s\n  monitor w\n  %s SELF:ping\n  period\n   alert a.alert\n   alertevery 1h\n"
	for word, want := range map[string]string{
		"alertdepend":   "0 p h1 h2 0 w h1 h2 5 p h1 h2 5 w h1 h2 | ",
		"monitordepend": "0 p h1 h2 0 w h1 h2 5 p h1 h2 | 0 a/failure",
		"hostdepend":    "0 p h1 h2 0 w h1 h2 5 p h1 h2 5 w h2 | 0 a/failure",
	} {
		p := newPlay(t, fmt.Sprintf(text, word))
		p.outcome = map[string]string{"ping": "h1", "web": "h1"}
		p.run(6)
		if got := strings.Join(p.ran, " ") + " | " + strings.Join(p.called, " "); got != want {
			t.Errorf("%s: %s, want %s", word, got, want)
		}
	}
}

// A server that returns after a restart gets its upalert; after a boot the failure is
// told anew.
func TestStateSurvives(t *testing.T) {
	text := single + "   alert a.alert\n   upalert u.alert\n   alertevery 1h\n"
	p := newPlay(t, text)
	p.outcome["http"] = "h1"
	p.run(10)
	p.expect("0 a/failure")
	file := filepath.Join(t.TempDir(), stateFile)
	if err := writeState(file, p.m.State("boot1")); err != nil {
		t.Fatal(err)
	}
	again := func(boot, outcome string, want ...string) {
		t.Helper()
		st, err := readState(file, boot)
		if err != nil {
			t.Fatal(err)
		}
		n := newPlay(t, text)
		n.m, n.outcome["http"] = New(config(t, text), st, 1, begin), outcome
		n.run(10)
		n.expect(want...)
	}
	again("boot1", "h1")
	again("boot1", "", "0 u/up")
	again("boot2", "h1", "0 a/failure")
	again("boot2", "")
}

// A monitor that cannot run says nothing of its service.
func TestUnknown(t *testing.T) {
	p := newPlay(t, single+"   alert a.alert\n   upalert u.alert\n")
	p.m.Tick(p.now)
	r := p.m.Ready()
	p.m.Unknown(r.Monitors[0].Of, errors.New("there is no program http.monitor"), p.now)
	p.carry()
	p.expect()
	if got := p.m.Command("list opstatus", p.now); !strings.Contains(got, "opstatus=5 ") || !strings.Contains(got, `unknown:\20there`) {
		t.Error(got)
	}
}

// Traps set the state of services without a monitor; one that does not come is a failure.
func TestTraps(t *testing.T) {
	p := newPlay(t, "watch g\n service disks\n  traptimeout 10s\n  trapduration 4s\n  period\n   alert a.alert\n   upalert u.alert\n   alertevery 1h\nwatch default\n service default\n  period\n   alert d.alert\n")
	get := func(text string) trap {
		t.Helper()
		x, err := parseTrap(text)
		if err != nil {
			t.Fatal(err)
		}
		return x
	}
	ill := get("pro='0.3807'\nusr='u1'\npas='p1'\nspc='0'\nseq='0'\ntyp='trap'\ngrp='g'\nsvc='disks'\nsta='1'\nspc='0'\ntsp='1797576508'\nsum='hosta\\20hostb'\ndtl='line'\n")
	if ill.summary != "hosta hostb" || ill.user != "u1" {
		t.Errorf("%+v", ill)
	}
	p.run(3)
	p.m.trap(ill, p.now)
	p.run(9)
	p.expect("3 a/trap", "7 u/up")
	p.run(2)
	p.expect("13 a/traptimeout")
	ill.of.Service = "other"
	p.m.trap(ill, p.now)
	p.carry()
	p.expect("14 d/trap")
	if _, err := parseTrap("typ='trap'\nsta='x'"); err == nil {
		t.Error("nonsense is a trap")
	}
}
