package datadir

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/quorate/quorate/pkg/postgres"
)

// needsCopy is a reason against a rewind that will not pass by itself.
type needsCopy struct{ error }

// Rewind takes back the records that the source lacks, after it has saved their WAL. Where that cannot be done it makes a copy.
// The server must have stopped in order. After an error the data is either as it was or, for [Dir.Inspect], gone.
func (d *Dir) Rewind(ctx context.Context, src Source, progress func(Progress)) (o Outcome, err error) {
	before := d.KeptAside()
	o.Rewound, err = d.rewind(ctx, src, progress)
	if why, ok := errors.AsType[needsCopy](err); ok {
		if o, err = d.Copy(ctx, src, progress); err != nil {
			err = fmt.Errorf("%w (a rewind was not possible: %v)", err, why)
		} else {
			o.NotRewound = why
		}
	}
	o.Kept = d.keptSince(before)
	return o, err
}

func (d *Dir) rewind(ctx context.Context, src Source, progress func(Progress)) (rewound bool, err error) {
	p, err := src.connect(ctx)
	if err != nil {
		return false, err
	}
	defer p.close()
	fork, err := d.findFork(ctx, p)
	if err != nil || fork == 0 {
		return false, err
	}
	spaces, err := p.tablespaces(ctx)
	if err != nil {
		return false, err
	}
	l, done, err := d.prepare(locations(spaces))
	if err != nil {
		return false, err
	}
	defer done()
	if err := cmp.Or(p.holdWAL(ctx, src.Self), p.checkpoint(ctx)); err != nil {
		return false, err
	}
	saved, err := d.saveWAL(ctx, l, p, fork)
	if err != nil {
		return false, err
	}
	name := l.freshName(keptRewind)
	move := func(plan func(layout, string) ([]step, error)) error {
		return d.AsOwner(func() error {
			steps, err := plan(l, name)
			if err != nil {
				return err
			}
			return d.commit(l, steps)
		})
	}
	if err := move(d.vacate); err != nil {
		return false, err
	}
	untouched := d.fingerprint(l, name)
	_, err = run(d.tool(ctx, src, "pg_rewind", "--source-server", "--target-pgdata="+side(l.data, name), "--no-ensure-shutdown"),
		func(n, total int64) { progress(Progress{false, n, total}) })
	if d.fingerprint(l, name) == untouched {
		if err := cmp.Or(move(d.occupy), d.AsOwner(func() error { return os.RemoveAll(saved) })); err != nil {
			return false, err
		}
		// pg_rewind does not tell a refusal from a failed connection, so an ordinary connection is tried as well.
		if lost := cmp.Or(p.identify(ctx), src.admits(ctx)); lost != nil {
			return false, fmt.Errorf("%s was lost before the rewind began: %w", src.Node, lost)
		}
		return false, needsCopy{cmp.Or(err, errors.New("pg_rewind found nothing to take back"))}
	}
	if err == nil {
		err = d.completeRewind(ctx, side(l.data, name), p, fork)
	}
	if err != nil {
		return false, needsCopy{err}
	}
	return true, move(d.occupy)
}

// findFork returns where the data has left the primary's way, or zero if it has not.
// That is so if all it had beyond the fork was part of a record.
func (d *Dir) findFork(ctx context.Context, p *primary) (postgres.LSN, error) {
	c, err := d.Inspect(ctx)
	switch {
	case err != nil:
		return 0, err
	case c.Empty:
		return 0, needsCopy{errors.New("an earlier rewind was interrupted")}
	case !c.Clean:
		return 0, errors.New("the server must be stopped in order before a rewind")
	case c.System != p.system || c.Position.Timeline >= p.lineage.end().Timeline:
		return 0, fmt.Errorf("the primary's timeline %d does not supersede the data in %s", p.lineage.end().Timeline, d.Path)
	}
	local, err := d.lineage(d.Path, c.Position)
	if err != nil {
		return 0, err
	}
	fork := local.fork(p.lineage).LSN
	same, err1 := d.sameWAL(ctx, local, p, fork)
	has, err2 := p.hasWAL(ctx, fork)
	switch err := cmp.Or(err1, err2); {
	case err != nil:
		return 0, err
	case !same:
		return 0, needsCopy{errors.New("two servers were promoted to the same timeline")}
	case local.leadsTo(p.lineage):
		return 0, nil
	case !has:
		return 0, needsCopy{fmt.Errorf("the primary no longer has the WAL after %v", fork)}
	case d.Version < 16 && c.checkpointTimeline != c.Position.Timeline:
		// This pg_rewind would look for the changes in the WAL of the checkpoint's timeline.
		return 0, needsCopy{fmt.Errorf("the server completed no checkpoint on timeline %d", c.Position.Timeline)}
	}
	return fork, nil
}

// checkpoint makes the primary's control file show its timeline. Otherwise pg_rewind finds nothing to do.
func (p *primary) checkpoint(ctx context.Context) error {
	var timeline uint32
	err := p.QueryRowContext(ctx, "select timeline_id from pg_control_checkpoint()").Scan(&timeline)
	if err != nil || timeline == p.lineage.end().Timeline {
		return err
	}
	command := "checkpoint"
	if p.version < 15 { // only superusers have that command; the backup ends with the session
		command = "select pg_start_backup('quorate', true, false)"
	}
	_, err = p.ExecContext(ctx, command)
	return err
}

// holdsWAL reports whether a file has the WAL that its name promises. One that waits to be used again has older WAL.
func holdsWAL(file string, start postgres.LSN) bool {
	f, err := os.Open(file)
	if err != nil {
		return false
	}
	defer f.Close()
	var header [16]byte
	_, err = io.ReadFull(f, header[:])
	return err == nil && binary.NativeEndian.Uint64(header[8:]) == uint64(start)
}

// saveWAL copies the WAL from the fork on to a new directory, if there is room for it and for the primary's WAL, which pg_rewind fetches.
func (d *Dir) saveWAL(ctx context.Context, l layout, p *primary, fork postgres.LSN) (saved string, err error) {
	wal := filepath.Join(l.data, "pg_wal")
	var theirs uint64
	files, err := ownerGets(d, func() ([]string, error) {
		return names(wal, func(name string) bool {
			start, ok := p.segment.parse(name)
			return len(name) == 16 && strings.HasSuffix(name, ".history") || ok && start >= p.segment.start(fork) && holdsWAL(filepath.Join(wal, name), start)
		})
	})
	// Of the files for one segment, that of the latest timeline has all that counts.
	slices.SortFunc(files, func(a, b string) int { return cmp.Or(strings.Compare(a[8:], b[8:]), strings.Compare(b, a)) })
	files = slices.CompactFunc(files, func(a, b string) bool { return len(a) == 24 && a[8:] == b[8:] })
	if err := cmp.Or(err, p.QueryRowContext(ctx, "select sum(size) from pg_ls_waldir()").Scan(&theirs)); err != nil {
		return "", err
	}
	need := map[string]uint64{l.data: uint64(len(files)) * uint64(p.segment)}
	// pg_rewind removes the old files last.
	need[cmp.Or(l.wal, l.data)] += theirs
	if err := d.checkRoom("a rewind", need); err != nil {
		return "", needsCopy{err}
	}
	saved = side(l.data, l.freshName(keptWAL))
	return saved, d.AsOwner(func() error {
		err := os.Mkdir(side(l.data, unfinished), 0o700)
		for _, name := range files {
			if err = cmp.Or(err, ctx.Err()); err == nil {
				err = copyFile(filepath.Join(wal, name), side(l.data, unfinished, name))
			}
		}
		if err := cmp.Or(err, syncPaths(side(l.data, unfinished))); err != nil {
			return err
		}
		return step{Path: saved, From: side(l.data, unfinished)}.take()
	})
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	return writeFile(to, func(out *os.File) error {
		_, err := io.Copy(out, in)
		return err
	})
}

func writeFile(path string, fill func(*os.File) error) error {
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	return errors.Join(fill(out), out.Sync(), out.Close())
}

// fingerprint changes with any file under a name in the side directories.
func (d *Dir) fingerprint(l layout, name string) uint64 {
	sum := fnv.New64a()
	note := func(path string, entry fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = entry.Info()
		}
		if err == nil {
			fmt.Fprintln(sum, path, info.Size(), info.ModTime().UnixNano())
		} else if !errors.Is(err, fs.ErrNotExist) {
			fmt.Fprintln(sum, time.Now()) // what cannot be seen may have changed
		}
		return nil
	}
	_ = d.AsOwner(func() error {
		for _, place := range l.places() {
			_ = filepath.WalkDir(side(place, name), note)
		}
		return nil
	})
	return sum.Sum64()
}

// completeRewind checks the result of pg_rewind, and adds the WAL that the server needs to accept connections without an upstream.
// pg_rewind copies the WAL as it was at its start, but demands replay up to its end.
func (d *Dir) completeRewind(ctx context.Context, dir string, p *primary, fork postgres.LSN) error {
	complete := p.segment.start(p.lineage.end().LSN)
	if err := p.flush(ctx); err != nil {
		return err
	}
	c, err := d.control(ctx, dir)
	if err != nil {
		return err
	}
	local, err := d.lineage(dir, c.Position)
	if err != nil {
		return err
	}
	var redo string
	label, _ := d.read(filepath.Join(dir, "backup_label")) // without it, the position is not found
	_, _ = fmt.Sscanf(string(label), "START WAL LOCATION: %s", &redo)
	from, err := parseLSN(redo)
	end := p.lineage.end()
	if err != nil || from > fork || c.Position.Timeline != end.Timeline || !local.leadsTo(p.lineage) {
		return errors.New("pg_rewind has not brought the data to the primary's timeline")
	}
	return d.AsOwner(func() error {
		for start := p.segment.start(from); start < end.LSN; start += postgres.LSN(p.segment) {
			if file := filepath.Join(dir, "pg_wal", p.segment.file(p.lineage, start)); start >= complete || !holdsWAL(file, start) {
				if err := writeFile(file, func(out *os.File) error { return p.fetch(ctx, start, out) }); err != nil {
					return err
				}
			}
		}
		return syncPaths(filepath.Join(dir, "pg_wal"))
	})
}

// flush has the primary write one more record, and waits until that is on its disk.
func (p *primary) flush(ctx context.Context) error {
	var written postgres.LSN
	err := p.QueryRowContext(ctx, "select pg_current_wal_insert_lsn() - '0/0' from pg_current_xact_id()").Scan(&written)
	for ; err == nil; time.Sleep(10 * time.Millisecond) {
		if err = p.identify(ctx); err == nil && p.lineage.end().LSN > written {
			return nil
		}
	}
	return err
}

// fetch writes one WAL file, with zeros for what the primary has not flushed and could still lose.
func (p *primary) fetch(ctx context.Context, start postgres.LSN, out *os.File) error {
	const piece = 1 << 20
	for at, end := start, min(start+postgres.LSN(p.segment), p.lineage.end().LSN); at < end; at += piece {
		wal, err := p.wal(ctx, at, min(at+piece, end))
		if err == nil && len(wal) == 0 {
			err = fmt.Errorf("the primary no longer has the WAL after %v", at)
		}
		if err == nil {
			_, err = out.Write(wal)
		}
		if err != nil {
			return err
		}
	}
	return out.Truncate(int64(p.segment))
}
