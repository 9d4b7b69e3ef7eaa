package agents

import (
	"fmt"
	"os"
	osuser "os/user"
	"path/filepath"
	"slices"
	"testing"
)

func nodesWith(values ...string) string {
	text := "<nodes>"
	for i, v := range values {
		text += fmt.Sprintf(`<node id="%d"><instance_attributes><nvpair name="master-pg" value="1000"/><nvpair name="timeline-pg" value=%q/></instance_attributes></node>`, i, v)
	}
	return text + "</nodes>"
}

func TestParseReservations(t *testing.T) {
	got, err := parseReservations(nodesWith(reservation("7", 3), reservation("8", 9), reservation("7", 2)), "timeline-pg", "7")
	if err != nil || !slices.Equal(got, []uint64{3, 2}) {
		t.Errorf("%v, %v; want the numbers 3 and 2 of this database", got, err)
	}
	for _, bad := range []string{"", nodesWith("3"), nodesWith("-3@7"), nodesWith("4294967296@7")} {
		if got, err := parseReservations(bad, "timeline-pg", "7"); err == nil {
			t.Errorf("%q gives %v", bad, got)
		}
	}
}

func TestHistoryWithPlaceholders(t *testing.T) {
	me, err := osuser.Current()
	must(t, err)
	s := pgServer{&request{Env: &Env{Params: map[string]string{"pgdata": t.TempDir(), "system_user": me.Username}}, agent: newPgsqlms()}}
	must(t, os.Mkdir(s.data("pg_wal"), 0o700))
	for timeline, text := range map[uint64]string{
		2: placeholder, 3: "1\t0/10\n", 4: placeholder, 5: "1\t0/50\n2\t0/60\n", 6: "1\t0/10\n3\t0/20\n", 7: placeholder,
	} {
		must(t, os.WriteFile(historyFile(s.data(), timeline), []byte(text), 0o600))
	}
	if h, err := s.history(s.data(), 2); err != nil || !slices.Equal(h, timelineHistory{{1, 0x50}}) {
		t.Errorf("the history of timeline 2 is %v, %v; want what timeline 5 says of it", h, err)
	}
	if h, err := s.history(s.data(), 4); err == nil {
		t.Errorf("a timeline without descendants has the history %v", h)
	}
	foreign := s.foreignHistories(pgStored{pgLineage: pgLineage{at: walPosition{1, 0x40}}})
	if want := []string{historyFile(s.data(), 6), historyFile(s.data(), 7)}; !slices.Equal(foreign, want) {
		t.Fatalf("%v would be hidden, want %v: the server must find its way to timeline 5", foreign, want)
	}
	for _, file := range foreign {
		must(t, hide(file))
	}
	must(t, s.unhide())
	if left, _ := filepath.Glob(s.data("pg_wal", "0000000[67]*")); !slices.Equal(left, foreign[:1]) {
		t.Errorf("%v are left, want only the real history", left)
	}
}

func TestOthersCanElect(t *testing.T) {
	for _, c := range []struct {
		active, stop, start, promote string
		want                         bool
	}{
		{"n1 n2 n3", "", "", "n2", true},
		{"n1 n2 n3", "n2", "n2", "n3", true},
		{"n1 n2 n3", "", "", "n1", false},
		{"n1 n2 n3", "n3", "", "n2", false},
		{"n1 n2", "", "", "n2", false},
		{"n1 n2", "", "n2", "n2", false},
	} {
		if got := othersCanElect(map[string]string{"CRM_meta_on_node": "n1", "CRM_meta_clone_max": "3",
			"CRM_meta_notify_active_uname": c.active, "CRM_meta_notify_stop_uname": c.stop,
			"CRM_meta_notify_start_uname": c.start, "CRM_meta_notify_promote_uname": c.promote}); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}
