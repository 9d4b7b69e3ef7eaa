package oracle_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Parts of which the command lines of iso8601 are made. What Pacemaker reads by
// mistake (years without four digits, a blank before the date) is not among them.
var (
	someDates = strings.Split("2020-01-01|2020-02-29|2019-02-29|2020-1-1|20200101|2020-001|2020-366|2019-366|2020-W01-1|2020-W53-7|2019-W53-1|2020W011|2020-01-01 00:00|"+
		"2020-01-01T12:30|2020-01-01 12:30:15Z|2020-01-01 12:30:15+01:00|2020-01-01 12:30:15 +01:00|2020-01-01 12:30:15 -0130|2020-01-01T25:00|"+
		"2020-13-01|2020-00-01|2020-01-00|2020-03-00|20190400|2020-04-31|abc||2020|2020-01|epoch|2020-01-01 12:60|2020-01-01x|99999-01-01|1900-03-01|2100-02-29|2016-W01-1", "|")
	someSpans = strings.Split("P1Y|P1M|P1W|P1D|PT1H|PT1M|PT1S|P1Y2M3DT4H5M6S|PT90S|PT3600S|PT3661S|P|PT|1D|P1|P1X|P1S|P0D|P-1D|P1.5D|P2W3D|P14M|P400D|PT86400S|P00021015|P99999999999D|P 1D|PT4000H", "|")
)

func one[T any](rng *rand.Rand, of []T) T { return of[rng.IntN(len(of))] }

// isoLine makes a command line of iso8601.
func isoLine(rng *rand.Rand) []string {
	words := []string{"iso8601"}
	switch rng.IntN(4) {
	case 0:
		words = append(words, "-d", one(rng, someDates))
	case 1:
		words = append(words, "-D", one(rng, someSpans))
	case 2:
		words = append(words, "-d", one(rng, someDates), "-D", one(rng, someSpans))
	default:
		ends := []string{one(rng, someDates), one(rng, someDates)}
		if i := rng.IntN(4); i < 2 {
			ends[i] = one(rng, someSpans[:12])
		}
		words = append(words, "-p", strings.Join(ends, "/"))
	}
	for _, o := range []string{"-s", "-S", "-L", "-O", "-W"} {
		if rng.IntN(6) == 0 {
			words = append(words, o)
		}
	}
	return words
}

// dateExpression makes one for crm_rule.
func dateExpression(rng *rand.Rand, id int) string {
	var attrs, inner string
	if rng.IntN(3) == 0 {
		for _, unit := range []string{"years", "months", "monthdays", "hours", "yeardays", "weekyears", "weeks", "weekdays", "moon"} {
			if unit == "years" || rng.IntN(8) == 0 {
				attrs += fmt.Sprintf(" %s=%q", unit, one(rng, []string{"2020", "2026", "2030", "2020-", "-2020", "2020-2030", "1-6", "7-", "x", ""}))
			}
		}
		return fmt.Sprintf(`<date_expression id="d%d" operation="date_spec"><date_spec id="s%d"%s/></date_expression>`, id, id, attrs)
	}
	for _, end := range []string{"start", "end"} {
		if rng.IntN(3) > 0 {
			attrs += fmt.Sprintf(" %s=%q", end, one(rng, []string{"2020-01-01", "2021-06-01 12:00:00Z", "2030-01-01", "foo"}))
		}
	}
	if rng.IntN(3) == 0 {
		inner = fmt.Sprintf(`<duration id="u%d" %s="%d"/>`, id, one(rng, []string{"years", "months", "weeks", "days", "hours"}), 1+rng.IntN(40))
	}
	return fmt.Sprintf(`<date_expression id="d%d" operation=%q%s>%s</date_expression>`, id, one(rng, []string{"gt", "lt", "in_range", "bogus"}), attrs, inner)
}

// TestTimesEqualDebians compares iso8601 and crm_rule on random input: as many
// command lines as QUORATE_LINES says, 60 by default. QUORATE_SEED replays a run.
func TestTimesEqualDebians(t *testing.T) {
	if _, err := os.Stat("/usr/sbin/crm_rule"); err != nil {
		t.Skip("SKIPPED: /usr/sbin/crm_rule is absent (Debian: pacemaker-cli-utils)")
	}
	seed, count := seedOf(t), linesOf(t, 60)
	rng := rand.New(rand.NewPCG(seed, 2))
	t.Setenv("LC_ALL", "C")
	t.Setenv("TZ", "UTC")
	file := filepath.Join(t.TempDir(), "cib.xml")
	t.Setenv("CIB_file", file)
	for i := range count {
		words := isoLine(rng)
		var text string
		if i%2 == 0 {
			expressions := ""
			for k := range 1 + rng.IntN(8)/7 {
				expressions += dateExpression(rng, k)
			}
			text = strings.Replace(small, "<constraints/>", `<constraints><rsc_location id="l" rsc="a"><rule id="r" score="5">`+expressions+`</rule></rsc_location></constraints>`, 1)
			text = strings.Replace(text, "pacemaker-3.9", "none", 1)
			words = []string{"crm_rule", "-c", "-r", one(rng, []string{"r", "r", "r", "r", "r", "q"}), "-d", one(rng, []string{"2020-06-15", "2026-12-31 23:00:00Z", "2031-01-01"})}
		}
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if a, b := ours(words), theirs(words); a != b {
			t.Errorf("%q: %s\n%s", words, firstDifference(a, b), text)
		}
	}
}
