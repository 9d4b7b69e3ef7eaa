package server

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/atomicfile"
	"github.com/quorate/quorate/pkg/sys/bounded"
)

func (i Instance) read(file string) (text string, err error) {
	err = i.AsOwner(func() error {
		b, err := bounded.ReadFile(file, bounded.Config)
		text = string(b)
		return err
	})
	return text, err
}

// replace edits or creates a file durably, and keeps its mode and the links that lead to it.
func replace(file string, edit func(old string) string) (changed bool, err error) {
	old, err := bounded.ReadFile(file, bounded.Config)
	if errors.Is(err, fs.ErrNotExist) {
		return true, atomicfile.Durable(file, []byte(edit("")), 0o600)
	} else if err != nil {
		return false, err
	}
	text := edit(string(old))
	if text == string(old) {
		return false, nil
	}
	if file, err = filepath.EvalSymlinks(file); err != nil {
		return false, err
	}
	info, err := os.Stat(file)
	if err != nil {
		return false, err
	}
	return true, atomicfile.Durable(file, []byte(text), info.Mode().Perm())
}

func removeFile(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// makeDir creates a directory for an owner, and leaves one that exists as it is.
func makeDir(dir string, mode fs.FileMode, uid, gid int) error {
	if err := os.Mkdir(dir, 0o700); errors.Is(err, fs.ErrExist) {
		return nil
	} else if err != nil {
		return err
	}
	f, err := os.OpenFile(dir, os.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	return errors.Join(f.Chown(uid, gid), f.Chmod(mode))
}

// packagedSocketDir is where the packages' servers put their sockets. Only systemd creates it at boot.
const packagedSocketDir = "/run/postgresql"

const supervisorLog = "supervisor.log"

func (i Instance) makeLogDir() error {
	return errors.Join(makeDir(filepath.Dir(i.LogDir), 0o755, 0, 0), makeDir(i.LogDir, 0o750, int(i.UID), int(i.GID)))
}

// Log adds a line to the supervisor's log, beside the server's.
func (i Instance) Log(format string, args ...any) {
	line := time.Now().Format("2006-01-02 15:04:05.000 MST ") + fmt.Sprintf(format, args...) + "\n"
	if i.makeLogDir() == nil { // a full disk must not stop the work
		_ = i.AsOwner(func() error { return bounded.AppendLog(filepath.Join(i.LogDir, supervisorLog), []byte(line)) })
	}
}

// openStartLog makes the directories that a server needs, and returns the file for what it says before it has a log.
func (i Instance) openStartLog() (f *os.File, err error) {
	if err := errors.Join(i.makeLogDir(), makeDir(packagedSocketDir, 0o775, int(i.UID), int(i.GID))); err != nil {
		return nil, err
	}
	err = i.AsOwner(func() error {
		f, err = os.OpenFile(filepath.Join(i.LogDir, "start.log"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC|os.O_APPEND|unix.O_NONBLOCK, 0o600)
		return err
	})
	return f, err
}

// LastWords returns the last fatal message that the server has logged since some time, or else where its log is.
func (i Instance) LastWords(since time.Time) string {
	const tail = 8 << 10
	words := "see the log in " + i.LogDir
	_ = i.AsOwner(func() error {
		logs, err := os.ReadDir(i.LogDir)
		for _, entry := range logs {
			info, err := entry.Info()
			if err != nil || strings.HasPrefix(entry.Name(), supervisorLog) || info.ModTime().Before(since.Add(-time.Second)) {
				continue
			}
			f, err := bounded.Open(filepath.Join(i.LogDir, entry.Name()))
			if err != nil {
				continue
			}
			text, _ := io.ReadAll(io.NewSectionReader(f, max(0, info.Size()-tail), tail)) // a part is better than nothing
			f.Close()
			for line := range strings.Lines(string(text)) {
				for _, severity := range []string{"FATAL:", "PANIC:"} {
					if _, message, found := strings.Cut(line, severity); found {
						words = strings.TrimSpace(message) + "; see " + f.Name()
					}
				}
			}
		}
		return err
	})
	return words
}
