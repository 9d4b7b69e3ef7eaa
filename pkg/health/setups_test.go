package health

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/finding"
)

func TestSetups(t *testing.T) {
	type files = map[string][]string
	active := finding.Setup{Resource: "r", Active: true, Basis: "k", Access: "1", Files: files{"/a": {"1", "2"}, "/b": {"3"}}, Owners: map[string]string{"db": "1:1"}, Version: []int{10, 11}, Open: []uint16{80}, Binds: []uint16{80}, Listening: []uint16{80, 443},
		Settings: files{"port": {"1"}, "dir": {"2"}, "save": {"3"}}, Usable: []string{"root"}}
	for name, c := range map[string]struct {
		standby finding.Setup
		says    string
	}{
		"alike":            {finding.Setup{Basis: "k", Files: files{"/a": {"9", "2"}, "/b": {}}, Owners: active.Owners, Version: []int{11, 4}, Blocked: map[uint16]string{81: "x"}}, ""},
		"another key":      {finding.Setup{Basis: "x"}, ""},
		"files":            {finding.Setup{Basis: "k", Files: files{"/a": {"9"}, "/c": {"3"}}}, "b is not set up for r as a is: its configuration differs (other content: /a; missing: /b; only there: /c)"},
		"settings":         {finding.Setup{Basis: "k", Files: files{"/a": {"9"}, "/b": {"3"}}, Settings: files{"port": {"7"}, "dir": {"2"}, "requirepass": {"4"}}}, "differs in port, requirepass, save (other content: /a)"},
		"unreadable path":  {finding.Setup{Unusable: map[string]finding.Obstacle{"root": {Cause: finding.Permissions, Text: "denied"}}}, "b could not take over r: denied"},
		"missing path":     {finding.Setup{Unusable: map[string]finding.Obstacle{"root": {Cause: finding.ContentMissing, Text: "gone"}}}, "as a is: gone"},
		"unusable on both": {finding.Setup{Unusable: map[string]finding.Obstacle{"other": {Cause: finding.Permissions, Text: "denied"}}}, ""},
		"uid":              {finding.Setup{Owners: map[string]string{"db": "2:1"}}, "uid:gid 2:1, but 1:1 on a"},
		"older":            {finding.Setup{Version: []int{10, 5}}, "version 10.5, which may not read the data of version 10.11"},
		"a port less":      {finding.Setup{Running: true, Listening: []uint16{80}}, "would not listen on TCP port 443"},
		"only loopback":    {finding.Setup{LocalOnly: true}, "b could not take over r: its server would not listen on TCP port 80"},
		"own address":      {finding.Setup{BindsKnown: true}, "b could not take over r: its server would not listen on TCP port 80"},
		"a port more":      {finding.Setup{BindsKnown: true, Binds: []uint16{80, 81}}, ""},
		"trusted only":     {finding.Setup{Restricted: []uint16{80}}, "drops TCP port 80, which is open on a, except"},
		"rewritten":        {finding.Setup{Basis: "k", Files: files{"/a": {}, "/b": {}}, Access: "2"}, "requirepass differs"},
		"asynchronous":     {finding.Setup{Unusable: map[string]finding.Obstacle{"root": {Cause: finding.ConfigDiffers, Text: "no wait"}}}, "as a is: no wait"},
		"firewall drops":   {finding.Setup{Blocked: map[uint16]string{80: "the rule"}}, "TCP port 80, which is open on a: the rule"},
	} {
		in := scene{resources: primitive("r"), constraints: location("l", "r", "a", "100")}.input(t)
		c.standby.Resource = "r"
		in.Local.Observed.Readiness.Setups, in.Members[0].Observed.Readiness.Setups = []finding.Setup{active}, []finding.Setup{c.standby}
		var texts []string
		for _, f := range assess(t, in).Findings {
			if f.Is(finding.Unfit) {
				texts = append(texts, f.Text)
				unfit := slices.Contains([]string{"unreadable path", "a port less", "only loopback", "own address", "rewritten", "firewall drops"}, name)
				if f.IsFault() != unfit {
					t.Errorf("%s: the level is %s", name, f.Level)
				}
			}
		}
		if got := strings.Join(texts, "\n"); !strings.Contains(got, c.says) || c.says == "" && got != "" || len(texts) > 1 {
			t.Errorf("%s: got %q, want %q", name, got, c.says)
		}
	}
}

func TestDatabaseOfAnotherUIDCannotTakeOver(t *testing.T) {
	for numbers, want := range map[string]finding.Level{"2:1": finding.Degraded, "1:2": finding.Healthy} {
		in := scene{resources: primitive("r"), constraints: location("l", "r", "a", "100")}.input(t)
		in.Local.Observed.Readiness.Setups = []finding.Setup{{Resource: "r", Active: true, Owners: map[string]string{"db": "1:1"}}}
		for _, m := range in.Members {
			m.Observed.Readiness.Setups = []finding.Setup{{Resource: "r", DataShared: true, Owners: map[string]string{"db": numbers}}}
		}
		if r := assess(t, in); r.State != want {
			t.Errorf("%s: %s: %v", numbers, r.State, r.Findings)
		}
	}
}

func assess(t *testing.T, in Input) *Report {
	r, err := Assess(in)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestDifferencesShowWithoutQuotes(t *testing.T) {
	all := finding.Readiness{Setups: []finding.Setup{{Basis: "k", Access: "1", LocalOnly: true}, {Basis: "k", Access: "2"}}}.WithoutQuotes().Setups
	if !all[0].LocalOnly || len(differences(all[0], all[1], "a")) != 1 {
		t.Errorf("an unprivileged account sees %+v", all)
	}
}

func TestBackendsAreCompared(t *testing.T) {
	silent := finding.Setup{Unusable: map[string]finding.Obstacle{"app": {Cause: finding.BackendMissing, Text: "nothing listens"}}}
	for name, c := range map[string]struct {
		active, standby finding.Setup
		says            string
	}{
		"backend on the owner":   {finding.Setup{Usable: []string{"app"}}, silent, "b is not set up for r as a is: nothing listens"},
		"backend on neither one": {finding.Setup{}, silent, ""},
	} {
		in := scene{resources: primitive("r"), constraints: location("l", "r", "a", "100")}.input(t)
		c.active.Resource, c.active.Active, c.standby.Resource = "r", true, "r"
		in.Local.Observed.Readiness.Setups, in.Members[0].Observed.Readiness.Setups = []finding.Setup{c.active}, []finding.Setup{c.standby}
		got := ""
		for _, f := range assess(t, in).Findings {
			if f.Cause == finding.BackendMissing {
				got += f.Text
			}
		}
		if !strings.Contains(got, c.says) || c.says == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, c.says)
		}
	}
}
