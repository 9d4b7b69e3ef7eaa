package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/quorate/quorate/pkg/finding"
	"github.com/quorate/quorate/pkg/health/events"
)

func TestEachOutageIsToldOnceAndAtOnce(t *testing.T) {
	kinds := map[rune]finding.List{
		's': {finding.PathSilent.New("vip", "n1", "A", "80")},
		'm': {finding.PathSilent.New("vip", "n2", "A", "80")},
		'r': {finding.PathRefused.New("vip", "n1", "A", "80")},
		'l': {finding.RealServerStalls.New("web", "B")},
	}
	// A letter is the health during five seconds. The log sees all of them, and the watch no capital ones.
	for story, want := range map[string]string{
		".s....":     ".D..H.",
		".rrr....":   ".D....H.",
		".l....":     ".D..H.",
		".s.mm....":  ".D.....H.",
		".SS.....":   "...O..H.",
		".sS.....":   ".D...H..",
		".s...S....": ".D..H.O..H",
		"SS.....":    ".......",
	} {
		var (
			w    Watch
			told Health
			log  []events.Entry
			got  string
		)
		for i, c := range story {
			now, lower := time.Unix(int64(5*i), 0), []rune(strings.ToLower(string(c)))[0]
			for _, e := range events.Faults("n1", log, kinds[lower], now) {
				if e.Unfinished {
					log = append(log, e)
				} else {
					log[len(log)-1] = e
				}
			}
			var m *Message
			if now = now.Add(time.Second); c == lower {
				m, told = w.Observe("c", told, w.WithMissed(kinds[c], log, now), now)
			}
			switch {
			case m == nil:
				got += "."
			case m.State == finding.Down && strings.Contains(m.Subject, "(over after "):
				got += "O"
			default:
				got += strings.ToUpper(string(m.State[:1]))
			}
		}
		if got != want {
			t.Errorf("%s: told %s, want %s", story, got, want)
		}
	}
}
