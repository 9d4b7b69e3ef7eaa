package lrm

import "testing"

func TestSearchAfterAStartIsRepeated(t *testing.T) {
	for _, c := range []struct {
		op            string
		misses, found int
	}{{"start", 0, 1}, {"migrate_from", 2, 1}, {"start", 100, 0}, {"monitor", 1, 0}} {
		searches := 0
		found := launchedBy(&Op{Name: c.op}, true, func(string) []procStat {
			if searches++; searches <= c.misses {
				return nil
			}
			return []procStat{{pid: 7}}
		})
		if len(found) != c.found {
			t.Errorf("%+v: found %v", c, found)
		}
	}
}
