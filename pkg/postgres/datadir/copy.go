package datadir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// Progress counts the bytes of a rewind or a copy.
type Progress struct {
	Copying     bool
	Done, Total int64
}

// Outcome tells what a rewind or a copy has done.
type Outcome struct {
	Copied, Rewound bool
	// NotRewound is why a copy was made in place of a rewind.
	NotRewound error
	// Kept are the directories that were set aside.
	Kept []string
}

func (o Outcome) String() string {
	text := "the data needed no change"
	switch {
	case o.NotRewound != nil:
		text = fmt.Sprintf("copied the primary, as a rewind was not possible (%v)", o.NotRewound)
	case o.Copied:
		text = "copied the primary"
	case o.Rewound:
		text = "rewound the data"
	}
	if len(o.Kept) > 0 {
		text += "; kept " + strings.Join(o.Kept, ", ")
	}
	return text
}

// Create makes a new database, which starts as a standby. It refuses a directory that is not empty.
func (d *Dir) Create(ctx context.Context) error {
	err := d.provide(d.Path)
	if err == nil {
		err = d.AsOwner(d.refuseUsed)
	}
	if err != nil {
		return err
	}
	l, done, err := d.prepare(nil)
	if err != nil {
		return err
	}
	defer done()
	// Every node has this locale, and its order does not change with the C library.
	args := append(l.targetFlags(), "--data-checksums", "--encoding=UTF8", "--locale=C.UTF-8", "--auth-local=peer", "--auth-host=scram-sha-256")
	if _, err := run(d.Command(ctx, "initdb", args...), nil); err != nil {
		return err
	}
	return d.AsOwner(func() error {
		if err := d.refuseUsed(); err != nil {
			return err
		}
		return d.replace(l, configuration{})
	})
}

func (d *Dir) refuseUsed() error {
	l, err := d.layout()
	if err != nil {
		return err
	}
	for _, place := range l.places() {
		found, err := names(place, func(name string) bool { return name == vacated || notOurs(name) && (name != "pg_wal" || l.wal == "") })
		if err != nil {
			return err
		} else if len(found) > 0 {
			return fmt.Errorf("%s is not empty, so no database is created there: move %s and the rest away, or name another directory", place, found[0])
		}
	}
	return nil
}

// targetFlags direct initdb and pg_basebackup to the side directories.
func (l layout) targetFlags() []string {
	flags := []string{"--pgdata=" + side(l.data, unfinished)}
	if l.wal != "" {
		flags = append(flags, "--waldir="+side(l.wal, unfinished))
	}
	return flags
}

// Copy replaces the data with a copy of the source's. The old data stays in place until the copy is complete, and is then set aside.
func (d *Dir) Copy(ctx context.Context, src Source, progress func(Progress)) (Outcome, error) {
	p, err := src.connect(ctx)
	if err != nil {
		return Outcome{}, err
	}
	defer p.close()
	if p.version != d.Version {
		return Outcome{}, fmt.Errorf("%s runs PostgreSQL %d, and this node %d", src.Node, p.version, d.Version)
	}
	spaces, err := p.tablespaces(ctx)
	if err != nil {
		return Outcome{}, err
	}
	l, done, err := d.prepare(locations(spaces))
	if err != nil {
		return Outcome{}, err
	}
	defer done()
	args := append(l.targetFlags(), "--wal-method=stream", "--slot="+SlotName(src.Self), "--checkpoint=fast", "--no-manifest", "--no-password")
	// The margins are for what is written during the copy.
	need := map[string]uint64{cmp.Or(l.wal, l.data): 4 * uint64(p.segment)}
	escape := strings.NewReplacer("=", `\=`).Replace
	for _, t := range spaces {
		var size uint64
		if err := p.QueryRowContext(ctx, "select pg_tablespace_size("+t.oid+"::oid)").Scan(&size); err != nil {
			return Outcome{}, err
		}
		place := cmp.Or(l.tablespaces[t.oid], l.data)
		if need[place] += size + size/20; place != l.data {
			args = append(args, "--tablespace-mapping="+escape(t.location)+"="+escape(side(place, unfinished)))
		}
	}
	if err := d.checkRoom("a copy", need); err != nil {
		return Outcome{}, err
	}
	outside, err := p.configuration(ctx, d)
	if err == nil {
		err = p.holdWAL(ctx, src.Self)
	}
	if err == nil { // a slot that is near its limit would be lost at the copy's checkpoint
		_, err = p.ExecContext(ctx, "select pg_replication_slot_advance('"+SlotName(src.Self)+"', pg_current_wal_flush_lsn())")
	}
	if err != nil {
		return Outcome{}, err
	}
	if _, err := run(d.tool(ctx, src, "pg_basebackup", "--dbname", args...), func(n, total int64) { progress(Progress{true, n, total}) }); err != nil {
		return Outcome{}, err
	}
	before := d.KeptAside()
	err = d.refuseRunning()
	if err == nil {
		err = d.AsOwner(func() error { return d.replace(l, outside) })
	}
	return Outcome{Copied: err == nil, Kept: d.keptSince(before)}, err
}

func (d *Dir) keptSince(before []string) []string {
	return slices.DeleteFunc(d.KeptAside(), func(dir string) bool { return slices.Contains(before, dir) })
}

// localAccess lets the server's user in, and nobody else.
const localAccess = "local all all peer\n"

// replace sets any data aside and puts the unfinished data in its place. It runs as the owner.
func (d *Dir) replace(l layout, outside configuration) error {
	old := l.freshName(keptData)
	out, err1 := d.vacate(l, old)
	if len(l.entries) > 0 {
		// With these, the old data starts on its own, and reaches no other server.
		out = append(out, step{Path: side(l.data, old, "postgresql.conf"), Text: "listen_addresses = ''\nport = 5499\n"},
			step{Path: side(l.data, old, "pg_hba.conf"), Text: localAccess})
	}
	err2 := outside.complete(side(l.data, unfinished))
	files, err3 := moves(side(l.data, unfinished), l.data, func(name string) bool {
		return !isData(name) && notOurs(name) && !slices.Contains([]string{"log", "pg_log", "recovery.signal"}, name)
	})
	in, err4 := d.occupy(l, unfinished)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	if info, err := os.Stat(l.data); err == nil && info.Mode().Perm() != 0o750 {
		if err := os.Chmod(l.data, 0o700); err != nil {
			return err
		}
	}
	return d.commit(l, slices.Concat(out, files, in))
}

type tablespace struct{ oid, location string }

// tablespaces includes those in the data directory, which have no absolute location.
func (p *primary) tablespaces(ctx context.Context) ([]tablespace, error) {
	return rows(ctx, p, "select oid, pg_tablespace_location(oid) from pg_tablespace", func(t *tablespace) []any { return []any{&t.oid, &t.location} })
}

func locations(spaces []tablespace) map[string]string {
	byOID := map[string]string{}
	for _, t := range spaces {
		if filepath.IsAbs(t.location) {
			byOID[t.oid] = t.location
		}
	}
	return byOID
}

// checkRoom adds up what each file system must take, given the bytes for each place.
func (d *Dir) checkRoom(work string, need map[string]uint64) error {
	onDevice := map[uint64]uint64{}
	disks := map[uint64]string{}
	for place, size := range need {
		var st unix.Stat_t
		if err := unix.Stat(place, &st); err != nil {
			return fmt.Errorf("%s: %w", place, err)
		}
		onDevice[uint64(st.Dev)] += size
		disks[uint64(st.Dev)] = max(disks[uint64(st.Dev)], place)
	}
	for device, place := range disks {
		var disk unix.Statfs_t
		if err := unix.Statfs(place, &disk); err != nil {
			return fmt.Errorf("%s: %w", place, err)
		}
		if size, free := onDevice[device], disk.Bavail*uint64(disk.Bsize); free < size {
			remedy := "make room"
			if kept := d.KeptAside(); len(kept) > 0 {
				remedy += ", or remove what you no longer need of " + strings.Join(kept, ", ")
			}
			return fmt.Errorf("%s needs %d MB on the disk of %s, and %d MB are missing: %s", work, size>>20, place, (size-free)>>20+1, remedy)
		}
	}
	return nil
}
