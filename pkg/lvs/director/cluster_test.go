package director

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/lvs"
	"github.com/quorate/quorate/pkg/probe"
)

func definitions(reals ...string) lvs.Setup {
	return lvs.Setup{Services: []lvs.Service{{Name: "web", Reals: reals,
		Settings: map[string]string{"address": "192.0.2.10:80", "fallback": "10.0.0.9", "on-failure": "remove", "failures": "1"}}}}
}

func TestDrainedServerStaysInTheTable(t *testing.T) {
	cfg, _ := compileSetup(definitions("10.0.0.1 check=none drained=yes weight=5"), nil)
	got := ""
	for _, d := range New(cfg, nil, time.Now()).Table()[0].Destinations {
		got += fmt.Sprintf("%s=%d ", d.Addr, d.Weight)
	}
	if got != "10.0.0.1:80=0 10.0.0.9:80=1 " {
		t.Error(got)
	}
}

func TestAdoptedServerServesUntilItsFirstCheck(t *testing.T) {
	other, _ := compileSetup(definitions("10.0.0.1 check=none"), nil)
	cfg, _ := compileSetup(definitions("10.0.0.1", "10.0.0.2"), nil)
	m := New(cfg, nil, time.Now())
	m.adopt(New(other, nil, time.Now()).Table())
	if got := m.Table()[0].Destinations; len(got) != 1 || got[0].Weight != 1 {
		t.Errorf("before the check: %v", got)
	}
	m.Result(cfg.Virtuals[0].Reals[0].Check, probe.Outcome{Err: errors.New("refused")}, time.Now())
	if got := m.Table()[0].Destinations; len(got) != 0 {
		t.Errorf("after it failed: %v", got)
	}
}

func TestWrongDefinitionKeepsTheService(t *testing.T) {
	good, _ := compileSetup(definitions("10.0.0.1"), nil)
	cfg, refused := compileSetup(definitions("10.0.0.1 wieght=2"), good)
	if len(refused) != 1 || len(cfg.Virtuals) != 1 || len(cfg.Virtuals[0].Reals) != 1 {
		t.Errorf("%+v, refused %q", cfg.Virtuals, refused)
	}
}

func TestYieldsOnlyToALastingAdvantage(t *testing.T) {
	cfg, _ := compileSetup(definitions("10.0.0.1"), nil)
	begin := time.Now()
	m, spec := New(cfg, nil, begin), cfg.Virtuals[0].Reals[0].Check
	m.Result(spec, probe.Outcome{}, begin)
	up := m.report(nil)
	m.Result(spec, probe.Outcome{Err: errors.New("refused")}, begin)
	down := m.report(nil)
	for _, step := range []struct {
		second int
		peer   []lvs.ServiceReport
		want   int
	}{{0, up, 0}, {4, up, 0}, {5, down, 0}, {60, up, 0}, {64, up, 0}, {65, up, 1}, {66, down, 0}} {
		own := lvs.Report{Node: "n1", Services: m.report(nil)}
		if got := m.yield(&own, lvs.Handicaps(own, []lvs.Report{{Node: "n2", Services: step.peer}}), nil, begin.Add(time.Duration(step.second)*time.Second)); len(got) != step.want {
			t.Errorf("at %d s: %v", step.second, got)
		}
	}
}

func TestNewServiceDoesNotWaitForASharedCheck(t *testing.T) {
	setup := definitions("10.0.0.1")
	cfg, _ := compileSetup(setup, nil)
	m, spec := New(cfg, nil, time.Now()), cfg.Virtuals[0].Reals[0].Check
	m.Result(spec, probe.Outcome{}, time.Now())
	setup.Services = append(setup.Services, lvs.Service{Name: "shop", Reals: []string{"10.0.0.1", "10.0.0.2"}, Settings: map[string]string{"address": "192.0.2.11:80"}})
	cfg, _ = compileSetup(setup, nil)
	if m.Reload(cfg, time.Now()); len(m.joined()) != 1 || m.joined()[0] != spec {
		t.Errorf("to be checked at once: %+v", m.joined())
	}
}

func TestFallbackServesBesideAServerOfWeightZero(t *testing.T) {
	cfg, _ := compileSetup(lvs.Setup{Services: []lvs.Service{{Name: "web", Reals: []string{"10.0.0.1"},
		Settings: map[string]string{"address": "192.0.2.10:80", "fallback": "10.0.0.9"}}}}, nil)
	for weight, want := range []bool{true, false} {
		cfg.Virtuals[0].Reals[0].Weight = weight
		m := New(cfg, nil, time.Now())
		m.Result(m.Jobs()[0].Spec, probe.Outcome{}, time.Now())
		if s := m.report(nil)[0]; s.Servers[0].State != lvs.Up || (s.Fallback != "") != want {
			t.Errorf("weight %d: %+v", weight, s)
		}
	}
}
