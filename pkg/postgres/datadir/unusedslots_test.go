package datadir

import (
	"fmt"
	"testing"
)

func TestUnusedSlots(t *testing.T) {
	t.Parallel()
	a := newServer(t, "a")
	a.flags = []string{"wal_keep_size=0", "min_wal_size=32MB", "max_wal_size=32MB", "max_slot_wal_keep_size=96MB"}
	a.found()
	a.sql("select pg_create_physical_replication_slot('backup', true)::text", "select pg_create_physical_replication_slot('quorate_z', true)::text")
	for _, want := range []string{"[] [] <nil>", "[backup] [] <nil>", "[] [backup] <nil>"} {
		if got := fmt.Sprint(UnusedSlots(t.Context(), a.db)); got != want {
			t.Errorf("holding and invalid slots: %s, want %s", got, want)
		}
		for range 4 {
			a.sql("insert into t values ('later')", "select pg_switch_wal()")
		}
		a.sql("checkpoint")
	}
}
