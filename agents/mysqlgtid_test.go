package agents

import "testing"

func TestMySQLChoosesTheNewerHistory(t *testing.T) {
	primary := func(position, history string) mysqlState { return mysqlState{position: position, history: history} }
	for name, c := range map[string]struct{ older, newer mysqlState }{
		"behind":                           {primary("0-1-9", "0-1-9"), primary("0-1-10", "0-1-10")},
		"missed a switchover":              {primary("0-1-10", "0-1-10"), primary("0-2-20", "0-1-10,0-2-20")},
		"missed a failback":                {primary("0-2-50", "0-1-10,0-2-50"), primary("0-1-80", "0-2-60,0-1-80")},
		"crashed with more commits":        {primary("0-1-410", "0-1-410"), primary("0-2-210", "0-1-10,0-2-210")},
		"and both had been primary":        {primary("0-1-410", "0-2-5,0-1-410"), primary("0-2-210", "0-1-10,0-2-210")},
		"a replica's own do not count":     {mysqlState{primary: "a", position: "0-3-11", applied: "0-1-10", history: "0-1-10,0-3-11"}, primary("0-1-40", "0-1-40")},
		"received but has yet to apply it": {primary("0-2-50", "0-1-10,0-2-50"), mysqlState{primary: "a", applies: "Yes", applied: "0-2-40", received: "0-1-80", history: "0-1-10,0-2-40"}},
	} {
		if !c.older.olderThan(&c.newer) || c.newer.olderThan(&c.older) {
			t.Errorf("%s: %+v is not chosen over %+v", name, c.newer, c.older)
		}
	}
}

func FuzzGTIDs(f *testing.F) {
	f.Add("0-1-2,1-1-5", "0-2-102")
	f.Fuzz(func(t *testing.T, position, logged string) {
		if len(gtids(logged)) == 1 && len(gtids(position)) == 0 && lacks(latest(position, logged), logged) {
			t.Errorf("%q and %q give %q", position, logged, latest(position, logged))
		}
	})
}
