package guard

import (
	"bytes"
	"errors"
	"io"
	"os"

	"golang.org/x/sys/unix"

	"github.com/quorate/quorate/pkg/sys/bounded"
)

// The instructions must change on a full file system too, or maintenance could neither begin nor end.
// So they have two files with room set aside: the spare one is overwritten and then exchanged with the
// current one. A shorter text is padded with spaces, because truncating would give the room away.

// spareSuffix ends the name of the spare file.
const spareSuffix = ".spare"

// writeKeep replaces the text of the file. If that fails, the old text stays.
func writeKeep(path string, text []byte) error {
	if old, err := readKeep(path); err != nil || !bytes.Equal(old, text) {
		if err := overwriteSpare(path+spareSuffix, text); err != nil {
			return err
		}
		// The first file has none to be exchanged with, and not every file system can do that.
		if unix.Renameat2(unix.AT_FDCWD, path+spareSuffix, unix.AT_FDCWD, path, unix.RENAME_EXCHANGE) != nil {
			if err := os.Rename(path+spareSuffix, path); err != nil {
				return err
			}
		}
	}
	reserve(path, len(text))
	reserve(path+spareSuffix, len(text))
	return nil
}

// reserve sets aside enough room for a text in which every resource has become unmanaged.
func reserve(path string, size int) {
	if f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600); err == nil {
		_ = unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_KEEP_SIZE, 0, int64(3*size+16<<10)) // the next write reports a lack of room
		f.Close()
	}
}

func overwriteSpare(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()
	if errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) { // a guard still reads it
		if err := os.Remove(path); err != nil {
			return err
		}
		return os.WriteFile(path, text, 0o600)
	}
	defer unlock(f)
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(text, 0); err == nil {
		_, err = f.WriteAt(bytes.Repeat([]byte{' '}, max(0, int(size)-len(text))), int64(len(text)))
	}
	return err
}

// unlock is needed beside closing, because a child that is being started shares the file until it executes its program.
func unlock(f *os.File) { _ = unix.Flock(int(f.Fd()), unix.LOCK_UN) }

// readKeep returns the text of the file. It never waits for the daemon.
func readKeep(path string) ([]byte, error) {
	for tries := 100; ; tries-- { // only a foreign lock would use them up
		f, err := bounded.Open(path)
		if err != nil {
			return nil, err
		}
		if lockIfCurrent(f, path) || tries == 0 {
			text, err := io.ReadAll(bounded.Reader(f, path, bounded.State))
			unlock(f)
			f.Close()
			return bytes.TrimRight(text, " "), err
		}
		f.Close()
	}
}

// lockIfCurrent locks an open file and reports whether it still has its name. The daemon
// overwrites only the spare one, and only while nobody has locked it.
func lockIfCurrent(f *os.File, path string) bool {
	if errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK) {
		return false
	}
	open, err1 := f.Stat()
	named, err2 := os.Stat(path)
	return err1 != nil || err2 != nil || os.SameFile(open, named)
}
