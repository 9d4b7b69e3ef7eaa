package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
)

// journal is the file in the data's side directory that has the steps under way. All of this file runs as the owner.
const journal = "moves.json"

// step gives Path what one of the other fields says. A list of steps may be repeated from its start at any point.
type step struct {
	Path string `json:"path"`
	// From is renamed to Path, unless that exists.
	From string `json:"from,omitempty"`
	// Link is the target of a symbolic link.
	Link string `json:"link,omitempty"`
	// Text is the content of a file.
	Text   string `json:"text,omitempty"`
	Remove bool   `json:"remove,omitempty"`
}

func (s step) take() (err error) {
	changed := []string{filepath.Dir(s.Path)}
	if !s.Remove {
		if err := os.MkdirAll(changed[0], 0o700); err != nil {
			return err
		}
	}
	switch {
	case s.Remove:
		err = os.RemoveAll(s.Path)
	case s.From != "" && !exists(s.Path):
		// The new name must not be in a directory that a power cut can still take away.
		if err = syncPaths(filepath.Dir(changed[0])); err == nil {
			err, changed = os.Rename(s.From, s.Path), append(changed, filepath.Dir(s.From))
		}
	case s.Link != "":
		_ = os.Remove(s.Path) // if it stays, the link fails
		err = os.Symlink(s.Link, s.Path)
	case s.From == "":
		return atomicfile.Durable(s.Path, []byte(s.Text), 0o600)
	}
	if err != nil {
		return err
	}
	return syncPaths(changed...)
}

// syncPaths flushes files and directories. The parent of a place may be one that its owner can only pass through.
func syncPaths(paths ...string) error {
	for _, path := range paths {
		f, err := os.Open(path)
		if errors.Is(err, fs.ErrPermission) {
			continue
		} else if err != nil {
			return err
		}
		if err := errors.Join(f.Sync(), f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// commit stores the steps and takes them.
func (d *Dir) commit(l layout, steps []step) error {
	text, err := json.Marshal(steps)
	if err != nil {
		return err
	}
	if err := atomicfile.Durable(side(l.data, journal), text, 0o600); err != nil {
		return err
	}
	return d.resume()
}

// lock excludes other changes of the data, by any process, until the function is called.
func (d *Dir) lock(flags int) (unlock func(), err error) {
	f, err := os.OpenFile(d.Path, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	unlock = func() {
		_ = unix.Flock(int(f.Fd()), unix.LOCK_UN) // a child that is just being started shares the descriptor
		f.Close()
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|flags); err != nil {
		f.Close()
		return nil, fmt.Errorf("locking %s: %w", d.Path, err)
	}
	return unlock, nil
}

// tidy finishes the stored steps and removes an unfinished copy, unless those are still under way.
func (d *Dir) tidy() error {
	unlock, err := d.lock(unix.LOCK_NB)
	if err != nil {
		return nil // or there is no directory
	}
	defer unlock()
	if err := d.resume(); err != nil {
		return err
	}
	if l, err := d.layout(); err == nil {
		l.discard()
	}
	return nil
}

// discard frees the room of an attempt that has failed. What stays is removed before the next.
func (l layout) discard() {
	for _, place := range l.places() {
		if !exists(side(l.data, journal)) {
			_ = os.RemoveAll(side(place, unfinished))
		}
	}
}

// resume takes the stored steps, if there are any.
func (d *Dir) resume() error {
	data, err := resolve(d.Path)
	file := side(data, journal)
	if err != nil || !exists(file) {
		return nil
	}
	var steps []step
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &steps)
	}
	for _, s := range append(steps, step{Path: file, Remove: true}) {
		if err == nil {
			err = s.take()
		}
	}
	if err != nil {
		return fmt.Errorf("the replacement of the data, listed in %s, cannot be finished: %w", file, err)
	}
	return nil
}

// freshName returns a name with the time that no side directory has.
func (l layout) freshName(kind string) string {
	for at := time.Now().UTC(); ; at = at.Add(time.Second) {
		name := kind + at.Format("-20060102-150405")
		if !slices.ContainsFunc(l.places(), func(place string) bool { return exists(side(place, name)) }) {
			return name
		}
	}
}

// moves returns the steps that take the selected entries of one directory to another.
func moves(from, to string, test func(name string) bool) (steps []step, err error) {
	found, err := names(from, test)
	for _, name := range found {
		steps = append(steps, step{Path: filepath.Join(to, name), From: filepath.Join(from, name)})
	}
	return steps, err
}

// vacate returns the steps that move all data to a name in the side directories.
// Its links then lead to its own WAL and tablespaces, so that a server started there cannot harm the new data.
func (d *Dir) vacate(l layout, name string) ([]step, error) {
	list, err := json.Marshal(l.tablespaces)
	steps := []step{{Path: filepath.Join(l.data, vacated), Text: string(list)}}
	// PG_VERSION sorts first, and no server starts without it.
	for _, entry := range l.entries {
		steps = append(steps, step{Path: side(l.data, name, entry), From: filepath.Join(l.data, entry)})
	}
	if l.wal != "" {
		wal, failure := moves(l.wal, side(l.wal, name), notOurs)
		if steps, err = append(steps, wal...), errors.Join(err, failure); len(l.entries) > 0 {
			steps = append(steps, step{Path: side(l.data, name, "pg_wal"), Link: side(l.wal, name)})
		}
	}
	for _, location := range l.locations() {
		tables, failure := moves(location, side(location, name), d.inTablespace)
		steps, err = append(steps, tables...), errors.Join(err, failure)
	}
	for oid, location := range l.tablespaces {
		if _, err := os.Readlink(filepath.Join(l.data, "pg_tblspc", oid)); err == nil {
			steps = append(steps, step{Path: side(l.data, name, "pg_tblspc", oid), Link: side(location, name)})
		}
	}
	return steps, err
}

// occupy returns the steps that move the data of a name in the side directories to the vacated places, as a standby's.
func (d *Dir) occupy(l layout, name string) (steps []step, err error) {
	steps, err = moves(side(l.data, name), l.data, func(entry string) bool {
		return isData(entry) && entry != "PG_VERSION" && (entry != "pg_wal" || l.wal == "")
	})
	if l.wal != "" {
		wal, failure := moves(side(l.wal, name), l.wal, notOurs)
		steps, err = append(steps, wal...), errors.Join(err, failure)
	}
	for _, location := range l.locations() {
		tables, failure := moves(side(location, name), location, d.inTablespace)
		steps, err = append(steps, tables...), errors.Join(err, failure)
	}
	for oid, location := range l.tablespaces {
		if exists(side(l.data, name, "pg_tblspc", oid)) {
			steps = append(steps, step{Path: filepath.Join(l.data, "pg_tblspc", oid), Link: location})
		}
	}
	steps = append(steps, step{Path: filepath.Join(l.data, standbySignal)},
		step{Path: filepath.Join(l.data, "PG_VERSION"), From: side(l.data, name, "PG_VERSION")},
		step{Path: filepath.Join(l.data, vacated), Remove: true})
	// What is left are the source's own files.
	for _, place := range l.places() {
		steps = append(steps, step{Path: side(place, name), Remove: true})
	}
	return steps, err
}
