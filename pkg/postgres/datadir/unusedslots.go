package datadir

import (
	"context"
	"database/sql"
)

// UnusedSlots returns the users' slots of a primary that no client uses: those that hold more WAL than
// max_wal_size, and those whose WAL has been removed.
func UnusedSlots(ctx context.Context, db *sql.DB) (holding, invalid []string, err error) {
	slots, err := rows(ctx, db, `select slot_name, wal_status = 'lost' from pg_replication_slots
		where not active and wal_status <> 'reserved' and not starts_with(slot_name, '`+slotPrefix+`') order by 1`,
		func(s *slot) []any { return []any{&s.name, &s.lost} })
	for _, s := range slots {
		if s.lost {
			invalid = append(invalid, s.name)
		} else {
			holding = append(holding, s.name)
		}
	}
	return holding, invalid, err
}
