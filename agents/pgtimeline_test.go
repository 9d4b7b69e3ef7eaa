package agents

import (
	"fmt"
	"strings"
	"testing"
)

func TestSuperseded(t *testing.T) {
	at := func(timeline, lsn uint64, history ...walPosition) pgLineage {
		return pgLineage{"7", walPosition{timeline, lsn}, history}
	}
	fork, otherFork := walPosition{1, 100}, walPosition{1, 90}
	const follows, copied, refused = "follows", "copied", "refused"
	for _, c := range []struct {
		name           string
		local, primary pgLineage
		oldestWAL      uint64
		want           string
	}{
		{"lagging", at(1, 50), at(1, 200), 50, follows},
		{"ended at the fork", at(1, 100), at(2, 200, fork), 0, follows},
		{"two promotions ago", at(1, 100), at(3, 300, fork, walPosition{2, 200}), 0, follows},
		{"beyond the fork", at(1, 101), at(2, 200, fork), 0, copied},
		{"on an abandoned timeline", at(2, 110, fork), at(3, 200, fork), 0, copied},
		{"on a namesake of an ancestor", at(2, 110, otherFork), at(3, 300, fork, walPosition{2, 200}), 0, copied},
		{"behind the primary's WAL", at(1, 49), at(1, 200), 50, copied},
		{"ahead on the same timeline", at(1, 201), at(1, 200), 0, refused},
		{"on a namesake of the primary's timeline", at(2, 110, otherFork), at(2, 200, fork), 150, refused},
		{"on a later timeline", at(2, 110, fork), at(1, 200), 150, refused},
		{"another database", pgLineage{"8", walPosition{1, 101}, nil}, at(2, 200, fork), 150, refused},
	} {
		got := follows
		if why, err := superseded(c.local, pgPrimary{c.primary, c.oldestWAL}); err != nil {
			got = refused
		} else if why != "" {
			got = copied
		}
		if got != c.want {
			t.Errorf("%s: %s, want %s", c.name, got, c.want)
		}
	}
}

func controlData(state, recovered string, timeline int) string {
	return fmt.Sprintf(`Database system identifier:           7
Database cluster state:               %s
Latest checkpoint location:           1/28
Latest checkpoint's TimeLineID:       2
Minimum recovery ending location:     %s
Min recovery ending loc's timeline:   %d
`, state, recovered, timeline)
}

func TestParseControlData(t *testing.T) {
	for text, want := range map[string]string{
		controlData("in production", "0/0", 0):          "1/29 on timeline 2, crashed true, primary true",
		controlData("in production", "1/F0", 3):         "1/F0 on timeline 3, crashed true, primary true",
		controlData("shut down", "0/0", 0):              "1/29 on timeline 2, crashed false, primary true",
		controlData("in archive recovery", "1/A0", 2):   "1/A0 on timeline 2, crashed true, primary false",
		controlData("shut down in recovery", "1/A0", 2): "1/A0 on timeline 2, crashed false, primary false",
	} {
		s, err := parseControlData(text)
		if got := fmt.Sprintf("%v, crashed %t, primary %t", s.at, s.crashed, s.wasPrimary); err != nil || got != want {
			t.Errorf("%s: %s, %v; want %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", controlData("starting up", "0/0", 0), controlData("shut down", "?", 0)} {
		if _, err := parseControlData(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestPgsqlmsRefusesParameters(t *testing.T) {
	for _, bad := range []string{"pgdata=/a/$(b)", `pgdata=/a"b`, "pgdata=/", "pgdata=data", "bindir=/a;b", "maxlag=1 or 1", "start_opts=-c a=b", "max_rate=1"} {
		params := map[string]string{"bindir": "/usr/lib/postgresql/15/bin", "pgdata": "/var/lib/postgresql/ha"}
		must(t, CheckParams(newPgsqlms(), params))
		name, value, _ := strings.Cut(bad, "=")
		params[name] = value
		if err := CheckParams(newPgsqlms(), params); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}

func FuzzPostgreSQLTexts(f *testing.F) {
	f.Add("1\t0/5000A0\tno recovery target specified\n\n# a note\n2\t1/0\tno recovery target specified\n")
	f.Add(controlData("in production", "0/0", 0))
	f.Add("000000020000000100000003")
	f.Add(nodesWith("3@7"))
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = parseControlData(text)
		_, _ = parseSegmentName(text, 16<<20)
		_, _ = parseReservations(text, "timeline-pg", "7")
		h, err := parseHistory(2, text)
		if l := (pgLineage{"7", walPosition{2, 1}, h}); err == nil && (len(h) == 0 || !l.leadsTo(l)) {
			t.Errorf("the history %v does not lead to itself", h)
		}
	})
}
