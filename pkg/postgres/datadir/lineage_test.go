package datadir

import (
	"testing"

	"github.com/quorate/quorate/pkg/postgres"
)

func at(timeline uint32, lsn postgres.LSN) postgres.Position {
	return postgres.Position{Timeline: timeline, LSN: lsn}
}

func TestFork(t *testing.T) {
	primary := lineage{at(1, 100), at(2, 200), at(4, 300)}
	for name, c := range map[string]struct {
		local   lineage
		fork    postgres.Position
		follows bool
	}{
		"lagging":                      {lineage{at(1, 100), at(2, 200), at(4, 250)}, at(4, 250), true},
		"ended two promotions ago":     {lineage{at(1, 100)}, at(1, 100), true},
		"beyond the fork":              {lineage{at(1, 101)}, at(1, 100), false},
		"on an abandoned timeline":     {lineage{at(1, 100), at(2, 200), at(3, 210)}, at(2, 200), false},
		"on a namesake of an ancestor": {lineage{at(1, 90), at(2, 110)}, at(1, 90), false},
		"on a namesake":                {lineage{at(1, 100), at(2, 190), at(4, 250)}, at(2, 190), false},
		"ahead":                        {lineage{at(1, 100), at(2, 200), at(4, 301)}, at(4, 300), false},
		"on a later timeline":          {lineage{at(1, 100), at(2, 200), at(4, 300), at(5, 310)}, at(4, 300), false},
	} {
		if fork := c.local.fork(primary); fork != c.fork || c.local.leadsTo(primary) != c.follows {
			t.Errorf("%s: the fork is %v, want %v; follows: want %t", name, fork, c.fork, c.follows)
		}
	}
}

func TestWALFiles(t *testing.T) {
	const size = segmentSize(16 << 20)
	l := lineage{at(1, 0x2000000), at(2, 0x3000100), at(3, 0x105000000)}
	for lsn, want := range map[postgres.LSN]string{0x1FFFFFF: "000000010000000000000001", 0x2000000: "000000020000000000000002",
		0x3000000: "000000030000000000000003", 0x105000000: "000000030000000100000005"} {
		if start, ok := size.parse(want); size.file(l, lsn) != want || !ok || start != size.start(lsn) {
			t.Errorf("%v is in %s, want %s, which begins at %v", lsn, size.file(l, lsn), want, start)
		}
	}
}

func FuzzTexts(f *testing.F) {
	f.Add("1\t0/5000A0\tno recovery target specified\n\n# a note\n2\t1/0\tno recovery target specified\n")
	f.Add("Database cluster state: shut down\nLatest checkpoint location: 1/28\nLatest checkpoint's TimeLineID: 2\n")
	f.Add("000000020000000100000003")
	f.Fuzz(func(t *testing.T, text string) {
		_, _ = parseControl(text)
		_, _ = segmentSize(1 << 20).parse(text)
		if l, err := readLineage(at(3, 1), func(string) ([]byte, error) { return []byte(text), nil }); err == nil && !l.leadsTo(l) {
			t.Errorf("%v does not lead to itself", l)
		}
	})
}
