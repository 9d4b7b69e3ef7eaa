package lrm

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
)

// unitContainers are the podman containers of a unit: their IDs, and their topmost processes as PID@START.
type unitContainers []string

// containerRecord is a directory with an empty file for each of the [unitContainers]. The daemon, its successor
// and the guard add to it, and force must know at once what an operation under way has found.
func (l *LRM) containerRecord(op *Op) string {
	return filepath.Join(l.cfg.RunDir, ".containers-"+l.serviceTag(op.Resource+" "+bootID()))
}

// containersOf returns the recorded containers of a resource.
func (l *LRM) containersOf(op *Op) (known unitContainers) {
	entries, _ := os.ReadDir(l.containerRecord(op)) // most have none
	for _, e := range entries {
		known = append(known, e.Name())
	}
	return known
}

// forgetContainers removes the record of a resource if nothing of it runs.
func (l *LRM) forgetContainers(op *Op) {
	if known := l.containersOf(op); len(known) > 0 && len(known.running()) == 0 {
		l.containers.Delete(l.containerRecord(op))
		_ = os.RemoveAll(l.containerRecord(op)) // one that stays names containers that have ended
	}
}

func (l *LRM) recordContainers(op *Op, before, now unitContainers) error {
	l.containers.Store(l.containerRecord(op), now)
	return writeContainers(l.containerRecord(op), before, now)
}

// restoreContainers writes the records again that somebody has removed.
func (l *LRM) restoreContainers() {
	for dir, known := range l.containers.Range {
		if _, err := os.Stat(dir.(string)); err != nil {
			_ = writeContainers(dir.(string), nil, known.(unitContainers)) // it is tried again, and the next monitor reports it
		}
	}
}

func writeContainers(dir string, before, now unitContainers) (err error) {
	_ = os.Mkdir(dir, 0o700) // if it is missing afterwards, the files fail too
	for _, name := range now {
		if !slices.Contains(before, name) {
			err = cmp.Or(err, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
		}
	}
	for _, name := range before {
		if !slices.Contains(now, name) {
			_ = os.Remove(filepath.Join(dir, name)) // one that stays names a container that has ended
		}
	}
	return err
}
