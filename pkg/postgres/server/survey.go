package server

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lib/pq"

	"github.com/quorate/quorate/pkg/postgres"
	"github.com/quorate/quorate/pkg/postgres/definition"
)

// Survey is what is too costly to observe all the time.
type Survey struct {
	Version string
	// PendingRestart and Limits are as in [definition.Status].
	PendingRestart []string
	Limits         map[string]int
	// Mistake is in the configuration files, and would keep the server from starting.
	Mistake string
	// RestoreCommand is the one in the administrator's files, which applies while there is an upstream.
	RestoreCommand string
	// Writing is a primary's flush position while a process waits for the disk of the WAL, and otherwise zero.
	Writing postgres.LSN
}

// Reading pg_file_settings marks what is pending a restart, which it lists as errors too.
const surveyQuery = `select split_part(current_setting('server_version'), ' ', 1),
	array(select name from pg_settings where pending_restart or source = 'command line' and name = any($1) order by 1),
	(select json_object_agg(name, current_setting(name)::int) from unnest($1::text[]) name),
	coalesce((select concat(sourcefile, ':', sourceline, ': ', name || ': ', error) from pg_file_settings f where error is not null and
			not exists (select from pg_settings s where pending_restart and lower(s.name) = lower(f.name)) limit 1),
		(select concat(current_setting('hba_file'), ':', line_number, ': ', error) from pg_hba_file_rules where error is not null limit 1), ''),
	coalesce((select setting from pg_file_settings where name = 'restore_command' and setting <> '' order by seqno desc limit 1), ''),
	case when not pg_is_in_recovery() and exists (select from pg_stat_activity where lower(wait_event) in ('walwrite', 'walsync'))
		then pg_current_wal_flush_lsn() - '0/0' else 0 end`

// HangTime is how long slow requests wait for a server.
const HangTime = 20 * time.Second

// Survey uses a new connection, and so also finds a postmaster that hangs: the error is then [ErrSilent].
// The connection lasts until ctx ends.
func (i Instance) Survey(ctx context.Context) (v Survey, db *sql.DB, err error) {
	ctx, cancel := context.WithCancel(ctx)
	limit := time.AfterFunc(HangTime, cancel)
	defer func() {
		if !limit.Stop() {
			err = ErrSilent
		}
	}()
	if db, err = i.connect(ctx, false); err != nil {
		return v, nil, err
	}
	var limits []byte
	if _, err := db.Exec("select count(*) from pg_file_settings"); err != nil {
		return v, nil, err
	}
	if err := db.QueryRow(surveyQuery, pq.Array(definition.StandbyLimits)).Scan(&v.Version, pq.Array(&v.PendingRestart), &limits, &v.Mistake, &v.RestoreCommand, &v.Writing); err != nil {
		return v, nil, err
	}
	return v, db, json.Unmarshal(limits, &v.Limits)
}

// CheckRestart returns why the running server could not start again.
func (i Instance) CheckRestart(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	libraries, err := i.configured(ctx, "shared_preload_libraries")
	if err != nil {
		return err
	}
	v, db, err := i.Survey(ctx)
	if err != nil {
		return nil // a restart may be the remedy
	} else if v.Mistake != "" {
		return errors.New("the configuration has a mistake: " + v.Mistake)
	}
	for library := range strings.SplitSeq(libraries, ",") {
		file := strings.TrimPrefix(strings.Trim(library, ` "`), "$libdir/")
		if file == "" {
			continue
		}
		if !filepath.IsAbs(file) {
			var dir string
			if db.QueryRow("select setting from pg_config where name = 'PKGLIBDIR' and current_setting('dynamic_library_path') = '$libdir'").Scan(&dir) != nil {
				continue
			}
			file = filepath.Join(dir, file)
		}
		if _, err := os.Stat(strings.TrimSuffix(file, ".so") + ".so"); err != nil {
			return fmt.Errorf("shared_preload_libraries names %s, which is not installed", strings.TrimSpace(library))
		}
	}
	return nil
}
