package controller

import (
	"strings"
	"testing"
	"time"
)

func TestOrphanKeepsItsTimeout(t *testing.T) {
	db := strings.Replace(rivalDB, `/>`, `><operations><op id="s" name="stop" interval="0" timeout="300s"/><op id="d" name="demote" interval="0" timeout="300s"/></operations></primitive>`, 1)
	clone := func(meta ...string) string { return `<clone id="c">` + metaSet("m", meta...) + db + `</clone>` }
	for _, tc := range []struct{ name, from, to, key string }{
		{"removed", db, "", "db_stop_0"},
		{"renamed", db, strings.Replace(db, `"db"`, `"db2"`, 1), "db_stop_0"},
		{"made unique", clone("clone-max", "1"), clone("clone-max", "1", "globally-unique", "true"), "db_stop_0"},
		{"surplus", clone("clone-max", "1", "globally-unique", "true"), clone("clone-max", "0", "globally-unique", "true"), "db:0_stop_0"},
		{"promoted", clone("clone-max", "1", "promotable", "true"), "", "db_demote_0"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			w := twoAddresses(t)
			w.nodes["n1"].m.Attribute(w.now, "master-db", new("10"))
			w.edit(`</resources>`, tc.from+`</resources>`, `</constraints>`, `<rsc_location id="ld" rsc-pattern="^(c|db)$" node="n1" score="500"/></constraints>`)
			w.edit(tc.from, tc.to)
			if got := w.nodes["n1"].ops[tc.key].Timeout; got != 300*time.Second {
				t.Errorf("%s has the timeout %v", tc.key, got)
			}
		})
	}
}
