package datadir

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/quorate/quorate/pkg/postgres"
)

// Contents is what a data directory holds.
type Contents struct {
	// Empty means that there is no database, also because an interrupted rewind has taken it away.
	Empty  bool
	System string
	// Position is how far the data files have come at least. The WAL may reach further.
	Position postgres.Position
	// Writable means that there is no standby.signal.
	Writable bool
	// Clean means that the server has written its last checkpoint or restartpoint.
	Clean bool
	// Limits are the settings, by name, that may not be lower on a standby.
	Limits map[string]int

	checkpointTimeline uint32
}

// Inspect makes the data fit to start, as after an interrupted replacement, and tells what is there. It must precede each start.
// A directory that holds anything but a database of this version is an error.
func (d *Dir) Inspect(ctx context.Context) (Contents, error) {
	if err := d.AsOwner(d.tidy); err != nil {
		return Contents{}, err
	}
	l, err := ownerGets(d, d.layout)
	if err != nil {
		// A new mount point belongs to root, and its user may be unable to look.
		if d.provide(d.Path) != nil {
			return Contents{}, err
		}
		if l, err = ownerGets(d, d.layout); err != nil {
			return Contents{}, err
		}
	}
	if len(l.entries) == 0 {
		return Contents{Empty: true}, l.refuseOtherFiles()
	}
	for _, place := range l.places() {
		d.openLostAndFound(place)
	}
	text, err := d.read(filepath.Join(d.Path, "PG_VERSION"))
	if err != nil {
		return Contents{}, fmt.Errorf("%s is not a whole database: %w", d.Path, err)
	}
	if version := strings.TrimSpace(string(text)); version != strconv.Itoa(d.Version) {
		return Contents{}, fmt.Errorf("%s holds a database of PostgreSQL %.8s, not of %d: move it away, or name another directory", d.Path, version, d.Version)
	}
	c, err := d.Control(ctx)
	if err != nil || d.refuseRunning() != nil {
		return c, err
	}
	return c, d.hideForeignHistories(c.Position)
}

// hideForeignHistories renames the history files of the latest timelines, if the data cannot reach them. A diverged
// standby gets such a file by merely connecting, and would then not start, so it could neither be compared nor elect.
func (d *Dir) hideForeignHistories(at postgres.Position) error {
	local, err := d.lineage(d.Path, at)
	if err != nil {
		return nil // nothing is known to be foreign
	}
	latest := at.Timeline
	for exists(filepath.Join(d.Path, historyFile(latest+1))) {
		latest++
	}
	for ; latest > at.Timeline; latest-- {
		if later, err := d.lineage(d.Path, postgres.Position{Timeline: latest}); err == nil && local.leadsTo(later) {
			break
		}
		file := filepath.Join(d.Path, historyFile(latest))
		if err := d.AsOwner(func() error { return os.Rename(file, file+".foreign") }); err != nil {
			return err
		}
	}
	return nil
}

// Control reads the control file of a database. It changes nothing, so the server may be running.
func (d *Dir) Control(ctx context.Context) (Contents, error) { return d.control(ctx, d.Path) }

func (d *Dir) control(ctx context.Context, dir string) (Contents, error) {
	text, err := run(d.Command(ctx, "pg_controldata", dir), nil)
	if err != nil {
		return Contents{}, err
	}
	c, err := parseControl(text)
	if err != nil {
		return Contents{}, fmt.Errorf("the control file of %s: %w", dir, err)
	}
	c.Writable = !exists(filepath.Join(dir, standbySignal))
	return c, nil
}

// parseControl reads the output of pg_controldata in the C locale.
func parseControl(text string) (Contents, error) {
	field := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(line, ":")
		field[name] = strings.TrimSpace(value)
	}
	checkpoint, err1 := parsePosition(field["Latest checkpoint's TimeLineID"], field["Latest checkpoint location"])
	recovered, err2 := parsePosition(field["Min recovery ending loc's timeline"], field["Minimum recovery ending location"])
	err := errors.Join(err1, err2)
	checkpoint.LSN++ // this is where the record begins, so the data reaches beyond it
	state := field["Database cluster state"]
	c := Contents{System: field["Database system identifier"], Position: checkpoint, checkpointTimeline: checkpoint.Timeline, Limits: map[string]int{},
		Clean: state == "shut down" || state == "shut down in recovery"}
	if recovered.LSN >= checkpoint.LSN {
		c.Position = recovered
	}
	for setting, name := range map[string]string{"max_connections": "max_connections", "max_worker_processes": "max_worker_processes",
		"max_wal_senders": "max_wal_senders", "max_prepared_transactions": "max_prepared_xacts", "max_locks_per_transaction": "max_locks_per_xact"} {
		if err == nil {
			c.Limits[setting], err = strconv.Atoi(field[name+" setting"])
		}
	}
	return c, err
}

func (d *Dir) read(file string) ([]byte, error) {
	return ownerGets(d, func() ([]byte, error) { return os.ReadFile(file) })
}

func (d *Dir) lineage(dir string, at postgres.Position) (lineage, error) {
	return readLineage(at, func(path string) ([]byte, error) { return d.read(filepath.Join(dir, path)) })
}

// refuseRunning fails if a server uses the directory. Its pid file alone may be from before a reboot.
func (d *Dir) refuseRunning() error {
	text, _ := d.read(filepath.Join(d.Path, "postmaster.pid")) // there is none after an orderly stop
	first, _, _ := strings.Cut(string(text), "\n")
	pid, _ := strconv.Atoi(first)
	if name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); string(name) != "postgres\n" && string(name) != "postmaster\n" {
		return nil
	}
	cwd, err := os.Stat(fmt.Sprintf("/proc/%d/cwd", pid))
	if data, _ := os.Stat(d.Path); os.IsPermission(err) || os.SameFile(cwd, data) {
		return fmt.Errorf("a server (process %d) runs in %s: stop it first", pid, d.Path)
	}
	return nil
}
