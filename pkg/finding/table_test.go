package finding

import (
	"cmp"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/quorate/quorate/pkg/test/generated"
)

func TestNew(t *testing.T) {
	for _, c := range []struct{ got, want Finding }{
		{Standby.New("$node"), Finding{Level: Warning, Code: "standby", Subject: "$node", Text: "$node is in standby and takes over nothing", Remedy: "quorate node online $node",
			Operations: []Operation{{Do: Online, Node: "$node"}}}},
		{ResourceNowhere.New("db", "stopped"), Finding{Level: Down, Code: "resource-down", Subject: "db", Text: "db is stopped", Remedy: "quorate why db"}},
		{UnfitToRestart.Because("of-a-later-version").New("db", "a", "why", "fix"),
			Finding{Level: Warning, Code: "unfit", Cause: "of-a-later-version", Subject: "db", Object: "a", Text: "a could not start db again: why", Remedy: "fix"}},
		{NoQuorum.Because("older-version").New("a", "why"), Finding{Level: Down, Code: "no-quorum", Cause: "older-version", Subject: "a", Text: "a has no quorum: why"}},
		{NoQuorum.Because("older-version").Mild(true).New("a", "why"), Finding{Level: Degraded, Code: "no-quorum", Cause: "older-version", Subject: "a", Text: "a has no quorum: why"}},
		{Config.Mild(true).New("db", "text"), Finding{Level: Degraded, Code: "problem", Cause: "config", Object: "db", Text: "text"}},
	} {
		if !reflect.DeepEqual(c.got, c.want) {
			t.Errorf("got %+v, want %+v", c.got, c.want)
		}
	}
	if f := PeerFull.New("a"); !f.Is(Problem) || !f.Is(Config, DiskFull) || f.Is(Config, NoRoomToStart) {
		t.Errorf("%+v is taken for the wrong kinds", f)
	}
}

func TestDeclarationsAreComplete(t *testing.T) {
	described := map[[2]string]int{}
	for _, k := range table {
		key := [2]string{k.code, string(k.cause)}
		described[key] += min(len(k.meaning+k.summary), 1)
		if k.text == "" {
			continue
		}
		if k.code == "" || k.level == "" || k.mild != "" && k.mild.rank() >= k.level.rank() {
			t.Errorf("%q has the code %q and the levels %q and %q", k.text, k.code, k.level, k.mild)
		}
		os.Expand(fmt.Sprint(k.text, " ", k.remedy, " ", k.does), func(name string) string {
			if !slices.Contains(strings.Fields(k.args), name) {
				t.Errorf("%s: %q has no argument %q", k.code, k.text, name)
			}
			return ""
		})
	}
	for key, n := range described {
		withCauses := slices.ContainsFunc(table, func(k *Kind) bool { return k.code == key[0] && k.cause != "" })
		if n > 1 || n == 0 && (key[1] != "" || !withCauses) {
			t.Errorf("%q has %d meanings, want one", key, n)
		}
	}
}

// levelsOf lists the levels that a code has with a cause.
func levelsOf(row *Kind) string {
	var names []string
	for _, l := range []Level{Down, Degraded, Warning} {
		if slices.ContainsFunc(table, func(k *Kind) bool { return k.code == row.code && k.cause == row.cause && (k.level == l || k.mild == l) }) {
			names = append(names, string(l))
		}
	}
	return strings.Join(names, ", ")
}

// pageTable has a row for each code and cause of a section. A cause does not repeat what the
// first row of its code says.
func pageTable(s section) generated.Table {
	kinds := slices.DeleteFunc(slices.Clone(table), func(k *Kind) bool { return k.section != s || k.meaning+k.summary == "" })
	slices.SortFunc(kinds, func(a, b *Kind) int { return cmp.Or(cmp.Compare(a.code, b.code), cmp.Compare(a.cause, b.cause)) })
	rows := generated.Table{{"Code", "Cause", "Level", "Meaning", "Fix"}}
	var first []string
	for _, k := range kinds {
		firstStep, _, _ := strings.Cut(k.remedy, "; ")
		row := []string{generated.Code(k.code), generated.Code(string(k.cause)), levelsOf(k), cmp.Or(k.meaning, k.summary), os.Expand(firstStep, func(name string) string {
			if name == "fix" || name == "otherwise" { // words that only the finding has
				return ""
			}
			return strings.ToUpper(name)
		})}
		if k.traits&public != 0 {
			row[1] += "†"
		}
		if first == nil || first[0] != row[0] {
			first = slices.Clone(row)
		} else if row[0] = ""; row[4] == first[4] {
			row[4] = ""
		}
		rows = append(rows, row)
	}
	return rows
}

func TestPage(t *testing.T) {
	tables := map[string]generated.Table{}
	for _, k := range table {
		tables[string(k.section)] = pageTable(k.section)
	}
	generated.Tables(t, "../../docs/findings.md", tables)
}
